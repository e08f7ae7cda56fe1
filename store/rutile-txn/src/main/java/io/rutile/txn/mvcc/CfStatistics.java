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

  /** The number of cursor operations and lookups. */
  public long totalOperations() {
    return get + seek + seekForPrev + next + prev;
  }

  /** The number of entries returned. */
  public long processedKeys() {
    return processedKeys;
  }

  /** The size of the keys and values returned. */
  public long processedBytes() {
    return processedBytes;
  }

  /** The size of all keys and values read. */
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

  public void countNext(int steps) {
    next += steps;
  }

  public void countPrev() {
    prev++;
  }

  public void countFlow(long bytes) {
    flowBytes += bytes;
  }

  public void countProcessed(long bytes) {
    processedKeys++;
    processedBytes += bytes;
  }

  public void countProcessed(int entries, long bytes) {
    processedKeys += entries;
    processedBytes += bytes;
  }
}
