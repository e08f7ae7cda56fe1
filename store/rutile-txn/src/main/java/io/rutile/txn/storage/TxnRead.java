package io.rutile.txn.storage;

import io.rutile.base.collect.SortedTree;
import io.rutile.base.error.RutileException;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.command.ReadCommand;
import io.rutile.txn.command.ReadEnv;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.gc.RetentionGuard;
import io.rutile.txn.locktable.LockTables;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.read.Read;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestSnapshot;
import io.rutile.txn.usage.Tracker;
import io.rutile.txn.usage.Trackers;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Adapts a transactional read command to the read pool. Owned by one thread at a time. */
final class TxnRead<R> implements Read<R> {
  /** Services shared by all reads of a store. */
  record Services(
      ConcurrencyManager concurrency,
      LockTables lockTables,
      RetentionGuard retention,
      Trackers trackers) {}

  private final ReadCommand<R> command;
  private final Services services;
  private final Tracker tracker;
  private final @Nullable TxnError rejection;
  private @Nullable Function<RegionSnapshot, SortedTree<byte[]>> inMemoryLocks;

  /**
   * @param rejection the error to reject the request with, or null
   */
  TxnRead(ReadCommand<R> command, Services services, @Nullable TxnError rejection) {
    this.command = command;
    this.services = services;
    this.tracker = services.trackers().track(command.context());
    this.rejection = rejection;
  }

  Tracker tracker() {
    return tracker;
  }

  @Override
  public Context context() {
    return command.context();
  }

  @Override
  public boolean isShort() {
    return command.isShort();
  }

  @Override
  public ReadGuard guard() {
    return command.guard();
  }

  @Override
  public void beforeSnapshot() {
    if (rejection != null) {
      throw rejection.exception();
    }
    tracker.onReadStarted();
    command.beforeSnapshot(services.concurrency());
    if (command.needsPessimisticLocks()) {
      inMemoryLocks = services.lockTables().capture(context());
    }
  }

  @Override
  public R read(RequestSnapshot snapshot, RequestMemory memory) {
    long flashback = snapshot.flashbackStartTs();
    if (flashback != 0
        && !command.isAllowedInFlashback()
        && Long.compareUnsigned(command.readTs(), flashback) >= 0) {
      throw RegionErrors.flashbackInProgress(snapshot.regionId(), flashback);
    }
    tracker.startProcessing();
    try {
      if (inMemoryLocks != null) {
        snapshot.setUnreplicatedLocks(inMemoryLocks.apply(snapshot));
      }
      R response = command.read(new TrackedEnv(snapshot, memory, tracker));
      checkRetention(snapshot);
      return response;
    } catch (TxnException e) {
      checkRetention(snapshot); // GC may have caused the error, for example by removing a value.
      throw e;
    } finally {
      tracker.endProcessing(0);
    }
  }

  private void checkRetention(RegionSnapshot snapshot) {
    RetentionGuard retention = services.retention();
    if (retention.isEnabled() && command.dependsOnVersions()) {
      retention.check(command.readTs(), snapshot.startKey(), snapshot.endKey());
    }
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

  private record TrackedEnv(RequestSnapshot snapshot, RequestMemory memory, Tracker tracker)
      implements ReadEnv {
    @Override
    public ReadStatistics statistics() {
      return tracker.statistics();
    }

    @Override
    public void checkpoint() {
      snapshot.checkpoint();
    }

    @Override
    public RegionSnapshot withCheckpoints(RegionSnapshot other) {
      return snapshot.forOtherRegion(other);
    }

    @Override
    public ExecDetailsV2 execDetails() {
      return tracker.readDetails();
    }
  }
}
