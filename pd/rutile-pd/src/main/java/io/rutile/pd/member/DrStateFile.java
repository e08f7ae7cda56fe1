package io.rutile.pd.member;

import io.rutile.base.file.AtomicFile;
import io.rutile.meta.MetaKv;
import io.rutile.pd.meta.MetaPaths;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mirrors the DR auto-sync state to the file {@code DR_STATE} in this member's data directory. If
 * only the DR data center survives, an administrator can tell from the file whether its data is
 * complete, without a running PD. Every member polls the replicated state once a second, on a
 * virtual thread.
 */
public final class DrStateFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DrStateFile.class);

  public static final String NAME = "DR_STATE";

  private static final long PERIOD_MILLIS = 1_000;

  private final MetaKv meta;
  private final LongSupplier clusterId;
  private final Path file;
  private final Semaphore closed = new Semaphore(0);
  private final Thread thread;
  private byte @Nullable [] written;

  /** {@code clusterId} supplies 0 until the ID is known. */
  public DrStateFile(MetaKv meta, LongSupplier clusterId, Path directory) {
    this.meta = meta;
    this.clusterId = clusterId;
    this.file = directory.resolve(NAME);
    this.thread = Thread.ofVirtual().name("pd-dr-state").unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  private void run() {
    try {
      do {
        try {
          syncFile();
        } catch (IOException e) {
          LOG.atWarn()
              .addKeyValue("path", file)
              .setCause(e)
              .log("failed to write the DR state file; retrying");
        } catch (RuntimeException e) {
          LOG.warn("failed to read the replication mode state; retrying", e);
        }
      } while (!closed.tryAcquire(PERIOD_MILLIS, TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void syncFile() throws IOException {
    long id = clusterId.getAsLong();
    byte[] stored = id == 0 ? null : meta.get(new MetaPaths(id).replicationMode());
    if (stored == null || Arrays.equals(stored, written)) {
      return;
    }
    replace(stored);
    written = stored;
  }

  /** Overwrites the file, until the replicated state next changes. Thread-safe. */
  public synchronized void replace(byte[] state) throws IOException {
    AtomicFile.replace(file, state);
  }

  @Override
  public void close() {
    closed.release();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
