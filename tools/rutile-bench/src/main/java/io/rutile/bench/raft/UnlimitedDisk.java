package io.rutile.bench.raft;

import io.rutile.store.disk.DiskSpace;

/** A disk that never fills, so that the benchmark does not depend on the machine's free space. */
final class UnlimitedDisk implements DiskSpace {
  @Override
  public long capacityBytes() {
    return 1L << 40;
  }

  @Override
  public long availableBytes() {
    return capacityBytes();
  }

  @Override
  public long usedBytes() {
    return 0;
  }

  @Override
  public Usage usage() {
    return Usage.NORMAL;
  }
}
