package io.rutile.txn.storage;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchGetResponse;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusRequest;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusResponse;
import io.rutile.proto.kvrpcpb.BufferBatchGetRequest;
import io.rutile.proto.kvrpcpb.BufferBatchGetResponse;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksResponse;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.proto.kvrpcpb.CleanupResponse;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.DeleteRangeResponse;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.FlushResponse;
import io.rutile.proto.kvrpcpb.GetLockWaitInfoRequest;
import io.rutile.proto.kvrpcpb.GetLockWaitInfoResponse;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.MvccGetByKeyResponse;
import io.rutile.proto.kvrpcpb.MvccGetByStartTsRequest;
import io.rutile.proto.kvrpcpb.MvccGetByStartTsResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackResponse;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ResolveLockResponse;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.ScanResponse;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatResponse;
import io.rutile.proto.kvrpcpb.TxnStatus;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeResponse;
import io.rutile.region.RaftKv;
import io.rutile.region.RowCacheReader;
import io.rutile.txn.command.AcquirePessimisticLock;
import io.rutile.txn.command.BatchRollback;
import io.rutile.txn.command.BufferBatchGet;
import io.rutile.txn.command.CheckSecondaryLocks;
import io.rutile.txn.command.CheckTxnStatus;
import io.rutile.txn.command.Cleanup;
import io.rutile.txn.command.Command;
import io.rutile.txn.command.Commit;
import io.rutile.txn.command.Flush;
import io.rutile.txn.command.KvBatchGet;
import io.rutile.txn.command.KvGet;
import io.rutile.txn.command.KvScan;
import io.rutile.txn.command.MvccGetByKey;
import io.rutile.txn.command.MvccGetByStartTs;
import io.rutile.txn.command.PessimisticRollback;
import io.rutile.txn.command.Prewrite;
import io.rutile.txn.command.ReadCommand;
import io.rutile.txn.command.ReplicateLocks;
import io.rutile.txn.command.ResolveLockLite;
import io.rutile.txn.command.ResolveLockScan;
import io.rutile.txn.command.ScanLock;
import io.rutile.txn.command.TxnHeartBeat;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.locktable.LockTable;
import io.rutile.txn.lockwait.LockManager;
import io.rutile.txn.lockwait.PessimisticWaits;
import io.rutile.txn.read.Encoded;
import io.rutile.txn.read.Read;
import io.rutile.txn.resolvedts.PipelinedTxns;
import io.rutile.txn.scheduler.CommandWork;
import io.rutile.txn.scheduler.CommandWork.LockWaits;
import io.rutile.txn.scheduler.SchedulerMetrics;
import io.rutile.txn.scheduler.TxnScheduler;
import io.rutile.txn.scheduler.TxnStatusCache;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link TxnKv}: validates requests, and runs most of them as commands on a read
 * executor or the scheduler.
 */
final class TxnKvFacade implements TxnKv {
  /**
   * The facade's dependencies.
   *
   * @param ranges serves the range deletions, which bypass transactions
   */
  record Dependencies(
      RaftKv raftKv,
      ReadExecutors executors,
      TxnScheduler scheduler,
      TxnRead.Services services,
      TxnStatusCache statuses,
      PipelinedTxns pipelined,
      LockManager locks,
      TxnGate checks,
      RangeRequests ranges,
      FlashbackRequests flashbacks,
      Clock clock,
      SchedulerMetrics metrics) {}

  /** Size of each Raft entry when in-memory locks are replicated. */
  private static final int REPLICATED_LOCK_BYTES = Threshold.of(256 << 10);

  private final Dependencies deps;
  private final TxnRead.Services services;
  private final LongPredicate needsOldValues;

  TxnKvFacade(Dependencies deps) {
    this.deps = deps;
    this.services = deps.services();
    this.needsOldValues = deps.raftKv()::needsOldValues;
  }

  @Override
  public CompletionStage<GetResponse> get(GetRequest request) {
    GetResponse cached =
        CachedGets.getOne(deps.raftKv(), request, request.getContext(), this::cachedGet);
    return cached != null
        ? CompletableFuture.completedFuture(cached)
        : deps.executors().lookups().execute(getRead(request));
  }

  private TxnRead<GetResponse> getRead(GetRequest request) {
    KvGet command = new KvGet(request);
    return read(command, validate(command, request));
  }

  private @Nullable TxnError validate(KvGet command, GetRequest request) {
    return deps.checks().checkKeys(command.tag(), command.context(), List.of(request.getKey()));
  }

  /** Serves a get from the row cache, or returns null; see {@link CachedGets}. */
  private @Nullable GetResponse cachedGet(GetRequest request, RowCacheReader rows) {
    if (services.retention().mayReject(request.getVersion())) {
      return null;
    }
    KvGet command = new KvGet(request);
    if (validate(command, request) != null) {
      return null;
    }
    long startNanos = deps.clock().monotonicNanos();
    GetResponse response =
        command.fromCache(
            services.concurrency(),
            rows,
            statistics ->
                services.trackers().recordCacheHit(request.getContext(), statistics, startNanos));
    if (response != null) {
      deps.metrics().recordRequest(command.tag());
    }
    return response;
  }

  @Override
  public void getAll(List<GetRequest> requests, BatchSink<GetResponse> sink) {
    int[] misses =
        new CachedGets<>(deps.raftKv(), requests.size(), GetRequest::getContext, this::cachedGet)
            .run(requests, sink);
    if (misses.length == 0) {
      return;
    }
    List<Read<GetResponse>> reads = new ArrayList<>(misses.length);
    for (int index : misses) {
      reads.add(getRead(requests.get(index)));
    }
    GetGroups.run(
        deps.executors().lookups(),
        reads,
        misses,
        sink,
        failure ->
            GetResponse.newBuilder()
                .setError(KeyError.newBuilder().setAbort(String.valueOf(failure)))
                .build());
  }

  @Override
  public CompletionStage<BatchGetResponse> batchGet(BatchGetRequest request) {
    return getKeys(new KvBatchGet(request), request.getKeysList());
  }

  @Override
  public CompletionStage<Encoded<ScanResponse>> encodedScan(ScanRequest request) {
    KvScan command = new KvScan(request);
    boolean reverse = request.getReverse();
    TxnError rejection =
        deps.checks()
            .checkRange(
                command.tag(),
                command.context(),
                reverse ? request.getEndKey() : request.getStartKey(),
                reverse ? request.getStartKey() : request.getEndKey());
    long maxRows =
        Integer.toUnsignedLong(request.getLimit()) * Math.max(1, request.getSampleStep());
    return deps.executors().forScan(maxRows).execute(read(command, rejection));
  }

  @Override
  public CompletionStage<PrewriteResponse> prewrite(PrewriteRequest request) {
    Prewrite command = new Prewrite(request);
    return run(command, validate(command, request.getStartVersion(), request.getMutationsList()));
  }

  @Override
  public CompletionStage<CommitResponse> commit(CommitRequest request) {
    return run(new Commit(request));
  }

  @Override
  public CompletionStage<CleanupResponse> cleanup(CleanupRequest request) {
    return run(new Cleanup(request));
  }

  @Override
  public CompletionStage<BatchRollbackResponse> batchRollback(BatchRollbackRequest request) {
    return run(new BatchRollback(request));
  }

  @Override
  public CompletionStage<TxnHeartBeatResponse> txnHeartBeat(TxnHeartBeatRequest request) {
    return run(new TxnHeartBeat(request));
  }

  @Override
  public CompletionStage<CheckTxnStatusResponse> checkTxnStatus(CheckTxnStatusRequest request) {
    return run(new CheckTxnStatus(request));
  }

  @Override
  public CompletionStage<CheckSecondaryLocksResponse> checkSecondaryLocks(
      CheckSecondaryLocksRequest request) {
    return run(new CheckSecondaryLocks(request));
  }

  @Override
  public CompletionStage<ScanLockResponse> scanLock(ScanLockRequest request) {
    ScanLock command = new ScanLock(request);
    return afterAcknowledgedWrites(
        command.context(),
        () -> run(command, deps.checks().checkVersion(command.tag(), command.context())));
  }

  /** Delays a command that reads locks without latches until it can see all acknowledged locks. */
  private <R> CompletionStage<R> afterAcknowledgedWrites(
      Context context, Supplier<CompletionStage<R>> run) {
    CompletableFuture<Void> applied =
        deps.scheduler().awaitPipelinedWrites(context.getRegionId()).toCompletableFuture();
    return applied.isDone() ? run.get() : applied.thenCompose(done -> run.get());
  }

  @Override
  public CompletionStage<ResolveLockResponse> resolveLock(ResolveLockRequest request) {
    return request.getKeysCount() == 0
        ? afterAcknowledgedWrites(request.getContext(), () -> run(new ResolveLockScan(request)))
        : run(new ResolveLockLite(request));
  }

  @Override
  public CompletionStage<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
    deps.metrics().recordRequest("delete_range");
    return deps.ranges().deleteRange(request);
  }

  @Override
  public CompletionStage<UnsafeDestroyRangeResponse> unsafeDestroyRange(
      UnsafeDestroyRangeRequest request) {
    deps.metrics().recordRequest("unsafe_destroy_range");
    return deps.ranges().unsafeDestroyRange(request);
  }

  @Override
  public CompletionStage<MvccGetByKeyResponse> mvccGetByKey(MvccGetByKeyRequest request) {
    MvccGetByKey command = new MvccGetByKey(request);
    return afterAcknowledgedWrites(
        command.context(),
        () -> run(command, deps.checks().checkVersion(command.tag(), command.context())));
  }

  @Override
  public CompletionStage<MvccGetByStartTsResponse> mvccGetByStartTs(
      MvccGetByStartTsRequest request) {
    MvccGetByStartTs command = new MvccGetByStartTs(request);
    return run(command, deps.checks().checkVersion(command.tag(), command.context()));
  }

  @Override
  public CompletionStage<BroadcastTxnStatusResponse> broadcastTxnStatus(
      BroadcastTxnStatusRequest request) {
    for (TxnStatus status : request.getTxnStatusList()) {
      deps.statuses().recordCommit(status.getStartTs(), status.getCommitTs());
      deps.pipelined().update(status);
    }
    return CompletableFuture.completedFuture(BroadcastTxnStatusResponse.getDefaultInstance());
  }

  @Override
  public CompletionStage<PessimisticLockResponse> pessimisticLock(PessimisticLockRequest request) {
    AcquirePessimisticLock command = new AcquirePessimisticLock(request);
    PessimisticWaits waits = new PessimisticWaits(command, deps.locks(), deps.clock());
    return run(
            command,
            validate(command, request.getStartVersion(), request.getMutationsList()),
            waits)
        .thenApply(waits::withWaitTime);
  }

  /**
   * Validates a write. With {@code gc.retention} on, it is rejected below the safe point, where the
   * records that would show a conflict or a rollback may be gone.
   */
  private @Nullable TxnError validate(Command<?> command, long startTs, List<Mutation> mutations) {
    TxnError rejection = deps.checks().checkMutations(command.tag(), command.context(), mutations);
    if (rejection != null || mutations.isEmpty() || !services.retention().isEnabled()) {
      return rejection;
    }
    byte[] key = KeyCodec.encode(mutations.getFirst().getKey().toByteArray());
    return services.retention().writeError(startTs, key);
  }

  @Override
  public CompletionStage<PessimisticRollbackResponse> pessimisticRollback(
      PessimisticRollbackRequest request) {
    // Cancel the lock waits before the rollback, so that none of them is resumed by a later lock
    // release. Cancel again afterwards, to catch a request that was still queued for its latch.
    deps.locks().cancel(request);
    CompletionStage<PessimisticRollbackResponse> done =
        request.getKeysCount() == 0
            ? afterAcknowledgedWrites(
                request.getContext(), () -> run(PessimisticRollback.of(request)))
            : run(PessimisticRollback.of(request));
    return done.whenComplete((_, _) -> deps.locks().cancel(request));
  }

  @Override
  public CompletionStage<PrepareFlashbackToVersionResponse> prepareFlashbackToVersion(
      PrepareFlashbackToVersionRequest request) {
    return deps.flashbacks().prepare(request, this::run);
  }

  @Override
  public CompletionStage<FlashbackToVersionResponse> flashbackToVersion(
      FlashbackToVersionRequest request) {
    return deps.flashbacks().finish(request, this::run);
  }

  @Override
  public CompletionStage<FlushResponse> flush(FlushRequest request) {
    Flush command = new Flush(request);
    return run(command, validate(command, request.getStartTs(), request.getMutationsList()));
  }

  @Override
  public CompletionStage<BufferBatchGetResponse> bufferBatchGet(BufferBatchGetRequest request) {
    return getKeys(new BufferBatchGet(request), request.getKeysList());
  }

  @Override
  public CompletionStage<GetLockWaitInfoResponse> getLockWaitInfo(GetLockWaitInfoRequest request) {
    return CompletableFuture.completedFuture(
        GetLockWaitInfoResponse.newBuilder().addAllEntries(deps.locks().waits()).build());
  }

  /** Replicates the in-memory pessimistic locks of a closed lock table. */
  CompletionStage<?> replicate(LockTable table) {
    return CompletableFuture.allOf(
        table.keys(REPLICATED_LOCK_BYTES).stream()
            .map(keys -> run(new ReplicateLocks(table.region(), keys), null).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  private <R> TxnRead<R> read(ReadCommand<R> command, @Nullable TxnError rejection) {
    deps.metrics().recordRequest(command.tag());
    return new TxnRead<>(command, services, rejection);
  }

  private <R> CompletionStage<R> getKeys(ReadCommand<R> command, List<ByteString> keys) {
    TxnError rejection = deps.checks().checkKeys(command.tag(), command.context(), keys);
    return deps.executors().forBatchGet(keys.size()).execute(read(command, rejection));
  }

  private <R> CompletionStage<R> run(ReadCommand<R> command, @Nullable TxnError rejection) {
    return deps.executors().lookups().execute(read(command, rejection));
  }

  private <R extends Message> CompletionStage<R> run(Command<R> command) {
    return run(command, deps.checks().checkVersion(command.tag(), command.context()));
  }

  private <R extends Message> CompletionStage<R> run(
      Command<R> command, @Nullable TxnError rejection) {
    return run(command, rejection, LockWaits.never());
  }

  private <R extends Message> CompletionStage<R> run(
      Command<R> command, @Nullable TxnError rejection, LockWaits<R> waits) {
    deps.metrics().recordRequest(command.tag());
    return rejection != null
        ? CompletableFuture.completedFuture(command.failure(rejection.exception()))
        : deps.scheduler()
            .schedule(
                new CommandWork<>(
                    command, services.concurrency(), deps.statuses(), needsOldValues, waits));
  }
}
