package io.rutile.store.testing;

import io.rutile.store.disk.DiskSpace;

/** The disk space of a simulated store. The disk is half empty unless a test changes it. */
public final class SimDisk implements DiskSpace {
  private static final long CAPACITY = 1L << 40;

  private volatile Usage usage = Usage.NORMAL;
  private volatile long availableBytes = CAPACITY / 2;

  /** Sets the available space that is reported while the usage is normal. */
  public void setAvailable(long bytes) {
    availableBytes = bytes;
  }

  public void setUsage(Usage newUsage) {
    usage = newUsage;
  }

  @Override
  public long capacityBytes() {
    return CAPACITY;
  }

  @Override
  public long availableBytes() {
    return usage == Usage.NORMAL ? availableBytes : 0;
  }

  @Override
  public long usedBytes() {
    return CAPACITY - availableBytes();
  }

  @Override
  public Usage usage() {
    return usage;
  }
}
