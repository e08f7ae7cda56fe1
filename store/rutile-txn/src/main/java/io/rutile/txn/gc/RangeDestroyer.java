package io.rutile.txn.gc;

import io.rutile.base.codec.KeyCodec;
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
 * Destroys key ranges on this store only, without replication: whole files first, then what is
 * left. Repeating it does no harm. Work is queued to one background thread.
 */
public final class RangeDestroyer {
  /** How many tasks may wait; beyond, requests are answered "gc worker is busy". */
  public static final int MAX_QUEUED = 4096;

  private final KvEngine engine;
  private final TaskPool worker;
  private volatile BiConsumer<byte[], byte[]> listener = (start, end) -> {};

  public RangeDestroyer(KvEngine engine, TaskPool worker) {
    this.engine = engine;
    this.worker = worker;
  }

  /** Who hears of every range that was destroyed, on the background thread. */
  public void onDestroyed(BiConsumer<byte[], byte[]> newListener) {
    listener = newListener;
  }

  /**
   * Destroys [start, end) of encoded keys, both given. The stage fails with a region error while
   * too much work waits.
   */
  public CompletionStage<Void> destroy(byte[] start, byte[] end) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    boolean taken =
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
    if (!taken) {
      done.completeExceptionally(RegionErrors.serverIsBusy("gc worker is busy"));
    }
    return done;
  }

  /**
   * Files of the lock family stay: the deletion of a lock may lie in one that is dropped while the
   * lock lies in an older one that is not, and whoever met it then, before the second step or after
   * a crash between the two, would roll a committed transaction back.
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
