package io.rutile.txn.storage;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.command.ReadCommand;
import io.rutile.txn.command.ReadEnv;
import io.rutile.txn.concurrency.ConcurrencyView;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.read.Read;
import io.rutile.txn.read.RequestMemory;
import org.jspecify.annotations.Nullable;

/** A transactional read as the read pool runs it. Owned by one thread at a time. */
final class TxnRead<R> implements Read<R> {
  private final ReadCommand<R> command;
  private final ConcurrencyView concurrency;
  private final Clock clock;
  private final @Nullable TxnError refusal;
  private final long arrivedNanos;

  /**
   * @param refusal why the request is to be refused, null when it is not
   */
  TxnRead(
      ReadCommand<R> command,
      ConcurrencyView concurrency,
      Clock clock,
      @Nullable TxnError refusal) {
    this.command = command;
    this.concurrency = concurrency;
    this.clock = clock;
    this.refusal = refusal;
    this.arrivedNanos = clock.monotonicNanos();
  }

  @Override
  public Context context() {
    return command.context();
  }

  @Override
  public ReadGuard guard() {
    return command.guard();
  }

  @Override
  public void beforeSnapshot() {
    if (refusal != null) {
      throw refusal.exception();
    }
    command.beforeSnapshot(concurrency);
  }

  @Override
  public R read(RegionSnapshot snapshot, RequestMemory memory) {
    return read(snapshot, memory, new ReadStatistics());
  }

  /** The same, with what it does to the engine counted there. */
  R read(RegionSnapshot snapshot, RequestMemory memory, ReadStatistics statistics) {
    long flashback = snapshot.flashbackStartTs();
    if (flashback != 0 && Long.compareUnsigned(command.readTs(), flashback) >= 0) {
      throw RegionErrors.flashbackInProgress(snapshot.regionId(), flashback);
    }
    return command.read(
        new TimedEnv(snapshot, statistics, memory, clock, arrivedNanos, clock.monotonicNanos()));
  }

  @Override
  public R regionError(Error error) {
    return command.regionError(error);
  }

  @Override
  public R refused(RutileException refused) {
    if (refused instanceof TxnException e) {
      return command.failure(e);
    }
    throw refused;
  }

  private record TimedEnv(
      RegionSnapshot snapshot,
      ReadStatistics statistics,
      RequestMemory memory,
      Clock clock,
      long arrivedNanos,
      long startedNanos)
      implements ReadEnv {
    @Override
    public ExecDetailsV2 execDetails() {
      return statistics
          .toExecDetails(startedNanos - arrivedNanos, clock.monotonicNanos() - startedNanos)
          .build();
    }
  }
}
