package io.rutile.store.disk;

/** How full the store's disk is. Safe for use by any thread; cheap. */
public interface DiskSpace {
  /** Size of the disk, or the configured capacity when that is smaller. */
  long capacityBytes();

  /** Bytes that may still be written. */
  long availableBytes();

  /** Of the available bytes, those that are kept free: below this the disk is almost full. */
  default long reservedBytes() {
    return 0;
  }

  /** Bytes that this store uses. */
  long usedBytes();

  /** How near to full. */
  Usage usage();

  /** As in TiKV's disk usage: writes are limited from ALMOST_FULL on. */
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
