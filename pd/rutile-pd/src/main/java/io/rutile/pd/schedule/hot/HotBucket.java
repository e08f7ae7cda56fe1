package io.rutile.pd.schedule.hot;

/**
 * A part of a region, with its traffic per second.
 *
 * @param endKey empty for the end of all keys
 * @param degree grows while the part is hot and falls, below zero too, while it is not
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

  /** Whether there is as much traffic as makes a peer hot. Requests do not count. */
  boolean isBusy() {
    Load read = HotKind.READ.threshold();
    Load write = HotKind.WRITE.threshold();
    return readBytes > read.bytes()
        || readKeys > read.keys()
        || writeBytes > write.bytes()
        || writeKeys > write.keys();
  }
}
