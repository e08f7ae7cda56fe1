package io.rutile.store.disk;

import io.rutile.engine.api.EngineException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the store's writers wait while the disk is full. Thread-safe.
 *
 * <p>The reserved space should keep the disk from filling up, but another process can fill it
 * quickly. By then the store's pending writes are committed or promised to other peers, so they
 * cannot be dropped, and none is acknowledged before it is written. The writer therefore waits and
 * retries. Meanwhile the disk counts as already full, whatever the file system reports: new writes
 * fail immediately with disk_full unless they are allowed on a full disk, and leader reads
 * continue. Once space is freed, everything resumes.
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

  /** Whether the failure is only a lack of disk space. */
  public static boolean isFull(EngineException failure) {
    return failure.kind() == EngineException.Kind.NO_SPACE;
  }

  /**
   * Runs a write, retrying while the disk is full.
   *
   * @param write must be safe to repeat after a failure
   * @throws EngineException if it fails for another reason, or the store closes meanwhile
   */
  public void writeWithRetry(Runnable write) {
    try {
      write.run();
    } catch (EngineException e) {
      if (!isFull(e)) {
        throw e;
      }
      retryUntilWritten(write, e);
    }
  }

  private void retryUntilWritten(Runnable write, EngineException firstFailure) {
    if (waiting.getAndIncrement() == 0) {
      LOG.error(
          "disk is full: writes are blocked until space is freed, reads are still served",
          firstFailure);
    }
    try {
      EngineException failure = firstFailure;
      while (!awaitClose()) {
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

  private boolean awaitClose() {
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

  /** Aborts the waiting writes, none of which has been acknowledged. */
  @Override
  public void close() {
    closed.countDown();
  }
}
