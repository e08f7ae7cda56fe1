package io.rutile.server.node;

import io.rutile.base.clock.Timers;
import io.rutile.engine.api.EngineException;
import io.rutile.store.disk.DiskSpace;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How full the disk below the data directory is. Callers get the answer of the last refresh, so
 * they never wait for the disk.
 *
 * <p>Safe for use by any thread. A file system that cannot be asked keeps its last answer.
 */
final class FileDiskSpace implements DiskSpace {
  private static final Logger LOG = LoggerFactory.getLogger(FileDiskSpace.class);
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * What the store takes of the disk.
   *
   * @param usedBytes its files
   * @param promisedBytes free space that it needs for data which it has in memory: a flush that
   *     finds no room stops all writes, deletes among them
   */
  record Use(long usedBytes, long promisedBytes) {}

  /** One answer of the file system. */
  private record Reading(long capacity, long available, long used, Usage usage) {}

  /** A {@code FileStore} would have to find the mount point, of which a chroot hides the name. */
  private final File directory;

  private final long configuredCapacity;
  private final long reservedBytes;
  private final Supplier<Use> use;
  private volatile Reading reading;

  /**
   * @param configuredCapacity what the store may use of the disk, 0 for all of it
   * @param reservedBytes space kept free: below it the disk counts as almost full, below half of it
   *     as full
   */
  FileDiskSpace(Path dataDirectory, long configuredCapacity, long reservedBytes, Supplier<Use> use)
      throws IOException {
    this.directory = dataDirectory.toFile();
    this.configuredCapacity = configuredCapacity;
    this.reservedBytes = reservedBytes;
    this.use = use;
    this.reading = take();
  }

  @Override
  public long capacityBytes() {
    return reading.capacity;
  }

  @Override
  public long availableBytes() {
    return reading.available;
  }

  @Override
  public long reservedBytes() {
    return reservedBytes;
  }

  @Override
  public long usedBytes() {
    return reading.used;
  }

  @Override
  public Usage usage() {
    return reading.usage;
  }

  /**
   * Asks the file system again every second.
   *
   * @param timers whose thread may wait for the disk
   */
  void keepFresh(Timers timers) {
    timers.after(REFRESH_NANOS, () -> refresh(timers));
  }

  private void refresh(Timers timers) {
    keepFresh(timers);
    try {
      reading = take();
    } catch (IOException | EngineException e) {
      LOG.warn("failed to get disk usage", e);
    }
  }

  private Reading take() throws IOException {
    long total = directory.getTotalSpace();
    long free = directory.getUsableSpace();
    if (total == 0) {
      throw new IOException("the file system does not report its capacity");
    }
    Use taken = use.get();
    long used = taken.usedBytes;
    long capacity = configuredCapacity == 0 ? total : Math.min(configuredCapacity, total);
    long available = Math.max(0, Math.min(free - taken.promisedBytes, capacity - used));
    return new Reading(capacity, available, used, Usage.of(available, reservedBytes));
  }
}
