package io.rutile.txn.scheduler;

import com.google.protobuf.Message;
import io.rutile.base.error.RutileException;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.command.WriteResult;
import io.rutile.txn.command.WriteResult.LockWait;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.request.Dispatcher;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * What the scheduler runs: a transactional command, or a raw write that is atomic or versioned.
 *
 * @param <R> the response message
 */
public interface Work<R extends Message> {
  /** The name that metrics use. */
  String tag();

  Context context();

  /** Encoded keys to latch. */
  List<byte[]> latchKeys();

  /** Approximate bytes that this adds to the pending writes. */
  long writeBytes();

  /** Whether it is expected to be short enough to {@linkplain Dispatcher run inline}. */
  default boolean isShort() {
    return false;
  }

  /**
   * Whether this is system work, which finishes other work. It runs at high priority and is exempt
   * from admission control.
   */
  boolean isSystem();

  /** Whether the work resolves or maintains a transaction's locks, and returns no values. */
  default boolean isLockMaintenance() {
    return false;
  }

  /** Whether the write is allowed on an almost full disk. */
  boolean isAllowedOnAlmostFullDisk();

  /** Whether this is a flashback step, the only work that a region in flashback accepts. */
  boolean isFlashback();

  /**
   * A stage that {@link #process} must wait for, once the latches are held and the snapshot is
   * taken; null for none. A failed stage fails the work.
   */
  @Nullable CompletionStage<?> prepare(RegionSnapshot snapshot);

  /**
   * Computes what to write, under the latches, and throws to fail the request. Short work may be
   * abandoned at any read, and is then processed again.
   *
   * @param statistics read statistics, which it adds to
   * @param memory the memory account, which is released when the work ends
   */
  WriteResult<R> process(RegionSnapshot snapshot, ReadStatistics statistics, MemoryAccount memory);

  /**
   * Takes over a request that has to wait for a lock. It must eventually complete {@code reply}, or
   * run {@code retry} to process the work again. Called under the latches, so no release of that
   * lock can be missed.
   */
  void waitForLock(LockWait wait, CompletableFuture<R> reply, Runnable retry);

  /** The response for a region error. */
  R regionError(Error error);

  /** The response for a rejected request. May rethrow an error that is not the request's fault. */
  R errorResponse(RutileException cause);
}
