package io.rutile.store.disk;

/** Reports the store's disk usage. Thread-safe and cheap. */
public interface DiskSpace {
  /** Size of the disk, or the configured capacity when that is smaller. */
  long capacityBytes();

  /** Bytes that may still be written. */
  long availableBytes();

  /** The available bytes to keep free. Below this, the disk is almost full. */
  default long reservedBytes() {
    return 0;
  }

  /** Bytes that this store uses. */
  long usedBytes();

  Usage usage();

  /** TiKV's disk usage levels. Writes are restricted from ALMOST_FULL on. */
  enum Usage {
    NORMAL,
    ALMOST_FULL,
    ALREADY_FULL;

    public static Usage of(long availableBytes, long reservedBytes) {
      if (availableBytes <= reservedBytes / 2) {
        return ALREADY_FULL;
      }
      return availableBytes <= reservedBytes ? ALMOST_FULL : NORMAL;
    }
  }
}
