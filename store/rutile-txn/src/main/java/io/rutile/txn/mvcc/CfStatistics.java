package io.rutile.txn.mvcc;

/** Counts of operations on one column family. Owned by the thread that reads. */
public final class CfStatistics {
  long get;
  long seek;
  long seekForPrev;
  long next;
  long prev;
  long processedKeys;
  long processedBytes;
  long flowBytes;

  /** Entries touched, whether they were of use or not. */
  public long totalOperations() {
    return get + seek + seekForPrev + next + prev;
  }

  /** Entries that made a result. */
  public long processedKeys() {
    return processedKeys;
  }

  /** Bytes of keys and values that made a result. */
  public long processedBytes() {
    return processedBytes;
  }

  /** Bytes of everything touched. */
  public long flowBytes() {
    return flowBytes;
  }

  public long gets() {
    return get;
  }

  public long seeks() {
    return seek + seekForPrev;
  }

  public long steps() {
    return next + prev;
  }

  /** A key was looked up. */
  public void countGet() {
    get++;
  }

  public void countSeek() {
    seek++;
  }

  public void countSeekForPrev() {
    seekForPrev++;
  }

  public void countNext() {
    next++;
  }

  /** So many steps at once. */
  public void countNext(int steps) {
    next += steps;
  }

  public void countPrev() {
    prev++;
  }

  /** Bytes of a key or value were looked at. */
  public void countFlow(long bytes) {
    flowBytes += bytes;
  }

  /** An entry of so many bytes made a result. */
  public void countProcessed(long bytes) {
    processedKeys++;
    processedBytes += bytes;
  }

  /** So many entries made a result, of so many bytes together. */
  public void countProcessed(int entries, long bytes) {
    processedKeys += entries;
    processedBytes += bytes;
  }
}
