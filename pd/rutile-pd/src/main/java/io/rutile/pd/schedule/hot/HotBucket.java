package io.rutile.pd.schedule.hot;

/**
 * A bucket of a region, with its traffic per second.
 *
 * @param endKey the end key, or empty if unbounded
 * @param degree the hot degree, which rises while the bucket is hot, and falls, even below zero,
 *     while it is not
 */
public record HotBucket(
    long regionId,
    byte[] startKey,
    byte[] endKey,
    int degree,
    long readBytes,
    long readKeys,
    long writeBytes,
    long writeKeys) {

  HotBucket withRange(byte[] from, byte[] to) {
    return new HotBucket(regionId, from, to, degree, readBytes, readKeys, writeBytes, writeKeys);
  }

  HotBucket withDegree(int changed) {
    return new HotBucket(
        regionId, startKey, endKey, changed, readBytes, readKeys, writeBytes, writeKeys);
  }

  /** Whether the byte or key rates exceed the hot peer thresholds. Query rates are ignored. */
  boolean isHot() {
    Load read = HotKind.READ.threshold();
    Load write = HotKind.WRITE.threshold();
    return readBytes > read.bytes()
        || readKeys > read.keys()
        || writeBytes > write.bytes()
        || writeKeys > write.keys();
  }
}
