package io.rutile.store.disk;

import io.rutile.engine.api.EngineException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The disk as the store's writers find it. Safe for use by any thread.
 *
 * <p>The reserve should keep it from ever being really full, but others may fill it, and quickly.
 * What the store writes by then was promised to other peers or is committed: it can be neither
 * dropped nor taken back, and nothing of it is acknowledged before it is written. So the writer
 * waits and tries again. While one waits, the disk counts as already full, whatever the file system
 * says: new writes are refused at once with disk_full, and the leaders' reads, which need no write,
 * go on. Once there is room again, everything continues where it stood.
 */
public final class StoreDisk implements DiskSpace, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StoreDisk.class);
  private static final long RETRY_MILLIS = 500;

  private final DiskSpace space;
  private final AtomicInteger waiting = new AtomicInteger();
  private final CountDownLatch closed = new CountDownLatch(1);

  public StoreDisk(DiskSpace space) {
    this.space = space;
  }

  /** Whether the exception says that there is no room, and nothing worse. */
  public static boolean isFull(EngineException failure) {
    return failure.kind() == EngineException.Kind.NO_SPACE;
  }

  /**
   * Does a write, as often as it takes until the disk has room for it.
   *
   * @param write may be done again after it has failed
   * @throws EngineException when it fails for another reason, or the store closes meanwhile
   */
  public void persist(Runnable write) {
    try {
      write.run();
    } catch (EngineException e) {
      if (!isFull(e)) {
        throw e;
      }
      persistLater(write, e);
    }
  }

  private void persistLater(Runnable write, EngineException full) {
    if (waiting.getAndIncrement() == 0) {
      LOG.error(
          "disk is full: writes are blocked until space is freed, reads are still served", full);
    }
    try {
      EngineException failure = full;
      while (!closesMeanwhile()) {
        try {
          write.run();
          return;
        } catch (EngineException e) {
          if (!isFull(e)) {
            throw e;
          }
          failure = e;
        }
      }
      throw failure;
    } finally {
      if (waiting.decrementAndGet() == 0) {
        LOG.info("writes are no longer blocked on disk space");
      }
    }
  }

  private boolean closesMeanwhile() {
    try {
      return closed.await(RETRY_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  @Override
  public long capacityBytes() {
    return space.capacityBytes();
  }

  @Override
  public long availableBytes() {
    return waiting.get() > 0 ? 0 : space.availableBytes();
  }

  @Override
  public long reservedBytes() {
    return space.reservedBytes();
  }

  @Override
  public long usedBytes() {
    return space.usedBytes();
  }

  @Override
  public Usage usage() {
    return waiting.get() > 0 ? Usage.ALREADY_FULL : space.usage();
  }

  /** Ends the waiting: the store closes, and what was not written was not acknowledged. */
  @Override
  public void close() {
    closed.countDown();
  }
}
