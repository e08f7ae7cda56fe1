package io.rutile.txn.scheduler;

import com.google.protobuf.Message;
import io.rutile.base.error.RutileException;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.command.Command;
import io.rutile.txn.command.CommandEnv;
import io.rutile.txn.command.TxnStatusView;
import io.rutile.txn.command.WriteResult;
import io.rutile.txn.command.WriteResult.LockWait;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.ReadStatistics;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a transactional command to {@link Work}.
 *
 * @param needsOldValues whether to record old values, by region ID
 * @param waits handles a request that must wait for a lock; {@link LockWaits#never} for commands
 *     that never wait
 */
public record CommandWork<R extends Message>(
    Command<R> command,
    ConcurrencyManager concurrency,
    TxnStatusView statuses,
    LongPredicate needsOldValues,
    LockWaits<R> waits)
    implements Work<R> {

  /** Takes over requests that have to wait for a lock; see {@link Work#waitForLock}. */
  @FunctionalInterface
  public interface LockWaits<R extends Message> {
    void waitForLock(LockWait wait, CompletableFuture<R> reply, Runnable retry);

    /** For commands that never ask to wait. */
    static <R extends Message> LockWaits<R> never() {
      return (wait, reply, retry) -> {
        throw new IllegalStateException("this command never waits for locks");
      };
    }
  }

  @Override
  public String tag() {
    return command.tag();
  }

  @Override
  public Context context() {
    return command.context();
  }

  @Override
  public List<byte[]> latchKeys() {
    return command.latchKeys();
  }

  @Override
  public long writeBytes() {
    return command.writeBytes();
  }

  @Override
  public boolean isShort() {
    return command.mayRunInline() && command.writeBytes() < BatchLanes.LARGE_BYTES;
  }

  @Override
  public boolean isSystem() {
    return command.isSystem();
  }

  @Override
  public boolean isLockMaintenance() {
    return command.isSystem() || command.isAllowedOnAlmostFullDisk();
  }

  @Override
  public boolean isAllowedOnAlmostFullDisk() {
    return command.isAllowedOnAlmostFullDisk();
  }

  @Override
  public boolean isFlashback() {
    return command.isFlashback();
  }

  @Override
  public @Nullable CompletionStage<?> prepare(RegionSnapshot snapshot) {
    return null;
  }

  @Override
  public WriteResult<R> process(
      RegionSnapshot snapshot, ReadStatistics statistics, MemoryAccount memory) {
    return command.process(
        new CommandEnv(
            snapshot,
            concurrency,
            statuses,
            needsOldValues.test(snapshot.regionId()),
            statistics,
            memory));
  }

  @Override
  public void waitForLock(LockWait wait, CompletableFuture<R> reply, Runnable retry) {
    waits.waitForLock(wait, reply, retry);
  }

  @Override
  public R regionError(Error error) {
    return command.regionError(error);
  }

  @Override
  public R errorResponse(RutileException cause) {
    if (cause instanceof TxnException e) {
      return command.failure(e);
    }
    throw cause;
  }

  /** The command that continues this one. */
  CommandWork<R> continuedBy(Command<R> next) {
    return new CommandWork<>(next, concurrency, statuses, needsOldValues, waits);
  }
}
