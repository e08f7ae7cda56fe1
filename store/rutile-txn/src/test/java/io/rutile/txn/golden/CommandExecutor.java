package io.rutile.txn.golden;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BufferBatchGetRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.MvccGetByStartTsRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.command.AcquirePessimisticLock;
import io.rutile.txn.command.BatchRollback;
import io.rutile.txn.command.BufferBatchGet;
import io.rutile.txn.command.CheckSecondaryLocks;
import io.rutile.txn.command.CheckTxnStatus;
import io.rutile.txn.command.Cleanup;
import io.rutile.txn.command.Command;
import io.rutile.txn.command.CommandEnv;
import io.rutile.txn.command.Commit;
import io.rutile.txn.command.FlashbackRewrite;
import io.rutile.txn.command.FlashbackRollbackLocks;
import io.rutile.txn.command.Flush;
import io.rutile.txn.command.KvBatchGet;
import io.rutile.txn.command.KvGet;
import io.rutile.txn.command.KvScan;
import io.rutile.txn.command.MvccGetByKey;
import io.rutile.txn.command.MvccGetByStartTs;
import io.rutile.txn.command.PessimisticRollback;
import io.rutile.txn.command.Prewrite;
import io.rutile.txn.command.ReadCommand;
import io.rutile.txn.command.ReadEnv;
import io.rutile.txn.command.ResolveLockLite;
import io.rutile.txn.command.ResolveLockScan;
import io.rutile.txn.command.ScanLock;
import io.rutile.txn.command.TxnHeartBeat;
import io.rutile.txn.command.WriteResult;
import io.rutile.txn.command.WriteResult.TxnOutcome;
import io.rutile.txn.command.action.GcAction;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.testing.SingleEngineKv;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Runs requests sequentially as pure commands on one in-memory region. There is no scheduler, and a
 * request that would wait for a lock fails with KeyIsLocked instead.
 */
public final class CommandExecutor implements ScriptExecutor {
  private final KvEngine engine = IndexedEngine.wrap(new MemoryKvEngine(), IndexOptions.SMALL);
  private final SingleEngineKv raftKv = new SingleEngineKv(engine);
  private final ConcurrencyManager concurrency;
  private final Map<Long, Long> committed = new HashMap<>();
  private final List<Runnable> pendingApplies = new ArrayList<>();
  private boolean holding;

  public CommandExecutor() {
    this(new ConcurrencyManager(0, Clock.system(), Duration.ofDays(1)));
  }

  public CommandExecutor(ConcurrencyManager concurrency) {
    this.concurrency = concurrency;
  }

  public KvEngine engine() {
    return engine;
  }

  @Override
  public Message execute(Message request) {
    return switch (request) {
      case GetRequest r -> read(new KvGet(r));
      case BatchGetRequest r -> read(new KvBatchGet(r));
      case ScanRequest r -> read(new KvScan(r)).decode();
      case ScanLockRequest r -> read(new ScanLock(r));
      case BufferBatchGetRequest r -> read(new BufferBatchGet(r));
      case MvccGetByKeyRequest r -> read(new MvccGetByKey(r));
      case MvccGetByStartTsRequest r -> read(new MvccGetByStartTs(r));
      case PrewriteRequest r -> write(new Prewrite(r));
      case CommitRequest r -> write(new Commit(r));
      case CleanupRequest r -> write(new Cleanup(r));
      case BatchRollbackRequest r -> write(new BatchRollback(r));
      case TxnHeartBeatRequest r -> write(new TxnHeartBeat(r));
      case CheckTxnStatusRequest r -> write(new CheckTxnStatus(r));
      case CheckSecondaryLocksRequest r -> write(new CheckSecondaryLocks(r));
      case ResolveLockRequest r ->
          write(r.getKeysCount() == 0 ? new ResolveLockScan(r) : new ResolveLockLite(r));
      case PessimisticLockRequest r -> write(new AcquirePessimisticLock(r));
      case PessimisticRollbackRequest r -> write(PessimisticRollback.of(r));
      case FlushRequest r -> write(new Flush(r));
      case PrepareFlashbackToVersionRequest r -> write(new FlashbackRollbackLocks(r));
      case FlashbackToVersionRequest r -> write(new FlashbackRewrite(r));
      default -> throw new IllegalArgumentException(request.getClass().getName());
    };
  }

  @Override
  public boolean control(String command) {
    switch (command) {
      case "hold" -> holding = true;
      case "apply" -> {
        holding = false;
        pendingApplies.forEach(Runnable::run);
        pendingApplies.clear();
      }
      case "unsynced" -> raftKv.setMaxTsSynced(false);
      case "synced" -> raftKv.setMaxTsSynced(true);
      case String gc when gc.startsWith("gc ") ->
          collectGarbage(ScriptLine.timestamp(gc.substring(3)));
      default -> {
        return false;
      }
    }
    return true;
  }

  public <R> R read(ReadCommand<R> command) {
    try {
      command.beforeSnapshot(concurrency);
      try (RegionSnapshot snapshot = snapshot(command.guard())) {
        return command.read(new PlainEnv(snapshot, new ReadStatistics()));
      }
    } catch (TxnException e) {
      return command.failure(e);
    } catch (RegionErrorException e) {
      return command.regionError(e.error());
    }
  }

  public <R extends Message> R write(Command<R> first) {
    Command<R> command = first;
    while (true) {
      WriteResult<R> result;
      try (RegionSnapshot snapshot = snapshot(ReadGuard.LEADER)) {
        result =
            command.process(
                new CommandEnv(
                    snapshot,
                    concurrency,
                    startTs -> committed.getOrDefault(startTs, 0L),
                    true,
                    new ReadStatistics(),
                    MemoryAccount.UNLIMITED));
      } catch (TxnException e) {
        return command.failure(e);
      } catch (RegionErrorException e) {
        return command.regionError(e.error());
      }
      if (result.lockWait() != null) {
        return command.lockFailure(new TxnError.KeyIsLocked(result.lockWait().lock()).exception());
      }
      if (holding) {
        pendingApplies.add(() -> apply(result));
      } else {
        apply(result);
      }
      if (result.next() == null) {
        return result.response();
      }
      command = result.next();
    }
  }

  private void collectGarbage(long safePoint) {
    TxnChanges changes = new TxnChanges();
    try (RegionSnapshot snapshot = snapshot(ReadGuard.LEADER);
        EngineIterator writes =
            snapshot.iterator(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      Set<ByteString> keys = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
      for (boolean valid = writes.seekToFirst(); valid; valid = writes.next()) {
        keys.add(ByteString.copyFrom(KeyCodec.truncateTimestamp(writes.key())));
      }
      for (ByteString key : keys) {
        GcAction.collect(changes, snapshot, key.toByteArray(), safePoint, Long.MAX_VALUE);
      }
    }
    raftKv.apply(WriteBatchData.of(changes.modifies()));
  }

  private void apply(WriteResult<?> result) {
    raftKv.apply(WriteBatchData.of(result.modifies()));
    result.guards().forEach(ConcurrencyManager.Guard::close);
    for (TxnOutcome outcome : result.statuses()) {
      if (outcome.commitTs() != 0) {
        committed.put(outcome.startTs(), outcome.commitTs());
      }
    }
  }

  public RegionSnapshot snapshot(ReadGuard guard) {
    return raftKv
        .snapshot(RegionContext.of(Context.getDefaultInstance()), guard)
        .toCompletableFuture()
        .join();
  }

  @Override
  public void close() {
    engine.close();
  }

  /** An environment with statistics, but no timings or memory limit. */
  private record PlainEnv(RegionSnapshot snapshot, ReadStatistics statistics) implements ReadEnv {
    @Override
    public RequestMemory memory() {
      return RequestMemory.unlimited();
    }

    @Override
    public ExecDetailsV2 execDetails() {
      return ExecDetailsV2.newBuilder().setScanDetailV2(statistics.toScanDetail()).build();
    }
  }
}
