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
 * The usage of the file system that holds the data directory. Callers get a cached value, so they
 * never wait for the disk.
 *
 * <p>Thread-safe. If a refresh fails, the last value stays.
 */
final class FileDiskSpace implements DiskSpace {
  private static final Logger LOG = LoggerFactory.getLogger(FileDiskSpace.class);
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The store's own disk usage.
   *
   * @param usedBytes the size of its files
   * @param unflushedBytes the space needed to flush its in-memory data: a flush that runs out of
   *     space stops all writes, including deletes
   */
  record StoreUsage(long usedBytes, long unflushedBytes) {}

  private record Reading(long capacity, long available, long used, Usage usage) {}

  /** Not a {@code FileStore}, because that has to find the mount point, which a chroot hides. */
  private final File directory;

  private final long configuredCapacity;
  private final long reservedBytes;
  private final Supplier<StoreUsage> storeUsage;
  private volatile Reading reading;

  /**
   * @param configuredCapacity how much of the disk the store may use; 0 for all of it
   * @param reservedBytes space kept free: below it the disk counts as almost full, below half of it
   *     as full
   */
  FileDiskSpace(
      Path dataDirectory,
      long configuredCapacity,
      long reservedBytes,
      Supplier<StoreUsage> storeUsage)
      throws IOException {
    this.directory = dataDirectory.toFile();
    this.configuredCapacity = configuredCapacity;
    this.reservedBytes = reservedBytes;
    this.storeUsage = storeUsage;
    this.reading = measure();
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

  /** Refreshes the usage every second, on timers whose thread may block on the disk. */
  void refreshPeriodically(Timers timers) {
    timers.after(REFRESH_NANOS, () -> refresh(timers));
  }

  private void refresh(Timers timers) {
    refreshPeriodically(timers);
    try {
      reading = measure();
    } catch (IOException | EngineException e) {
      LOG.warn("failed to get disk usage", e);
    }
  }

  private Reading measure() throws IOException {
    long total = directory.getTotalSpace();
    long free = directory.getUsableSpace();
    if (total == 0) {
      throw new IOException("the file system does not report its capacity");
    }
    StoreUsage current = storeUsage.get();
    long used = current.usedBytes;
    long capacity = configuredCapacity == 0 ? total : Math.min(configuredCapacity, total);
    long available = Math.max(0, Math.min(free - current.unflushedBytes, capacity - used));
    return new Reading(capacity, available, used, Usage.of(available, reservedBytes));
  }
}
