package io.rutile.txn.gc;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.region.RegionErrors;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/**
 * Destroys key ranges on this store only, without replication: whole SST files first, then the
 * remaining keys. Idempotent. Work is queued to one background thread.
 */
public final class RangeDestroyer {
  /** The queue limit, beyond which requests fail with "gc worker is busy". */
  public static final int MAX_QUEUED = 4096;

  private final KvEngine engine;
  private final TaskPool worker;
  private volatile BiConsumer<byte[], byte[]> listener = (start, end) -> {};

  public RangeDestroyer(KvEngine engine, TaskPool worker) {
    this.engine = engine;
    this.worker = worker;
  }

  /** Sets the listener for destroyed ranges, which runs on the background thread. */
  public void onDestroyed(BiConsumer<byte[], byte[]> newListener) {
    listener = newListener;
  }

  /**
   * Destroys the encoded range [start, end), which must be bounded. Fails with a region error if
   * the queue is full.
   */
  public CompletionStage<Void> destroy(byte[] start, byte[] end) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    boolean accepted =
        worker.offer(
            Priority.NORMAL,
            () -> {
              try {
                destroyNow(KeyCodec.dataKey(start), KeyCodec.dataKey(end));
                listener.accept(start, end);
                done.complete(null);
              } catch (RuntimeException e) {
                done.completeExceptionally(e);
              }
            });
    if (!accepted) {
      done.completeExceptionally(RegionErrors.serverIsBusy("gc worker is busy"));
    }
    return done;
  }

  /**
   * Drops whole SST files, and then deletes the remaining keys. Files of the lock CF are not
   * dropped, because a lock's tombstone could be in a dropped file while the lock is in an older
   * file that stays. A reader that found this lock before the range deletion, or after a crash
   * between the two steps, would roll back a committed transaction.
   */
  private void destroyNow(byte[] start, byte[] end) {
    engine.deleteFilesInRange(Cf.WRITE, start, end);
    engine.deleteFilesInRange(Cf.DEFAULT, start, end);
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (Cf cf : Cf.data()) {
        batch.deleteRange(cf, start, end);
      }
      engine.write(batch, true);
    }
  }
}
