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
 * What the scheduler runs: a transactional command or an atomic raw write.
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

  /** System work finishes other work: high priority, never refused for pressure. */
  boolean isSystem();

  /** Whether it settles or maintains a transaction's locks, and returns no values. */
  default boolean settlesLocks() {
    return false;
  }

  /** Whether an almost full disk must take the write. */
  boolean allowedOnAlmostFullDisk();

  /** Whether this is a step of a flashback, the only work that its region does meanwhile. */
  boolean isFlashback();

  /**
   * What {@link #process} has to wait for, once the latches are held and the snapshot is taken;
   * null for nothing. A failed stage refuses the work.
   */
  @Nullable CompletionStage<?> ready(RegionSnapshot snapshot);

  /**
   * Computes what to write; under the latches. Refuses by throwing. Short work may be abandoned at
   * any read, and is then processed again.
   *
   * @param statistics counts of what was read, added to
   * @param memory is released when the work ends
   */
  WriteResult<R> process(RegionSnapshot snapshot, ReadStatistics statistics, MemoryAccount memory);

  /**
   * Takes over a request that has to wait for a lock: it must complete {@code reply} in the end, or
   * run {@code again}, which processes the work anew. Called under the latches, so no release of
   * that lock can be missed.
   */
  void waitForLock(LockWait wait, CompletableFuture<R> reply, Runnable again);

  /** The response to a request that the region did not take. */
  R regionError(Error error);

  /** The response to a request that was refused; may rethrow what is not the request's fault. */
  R refused(RutileException refusal);
}
