package io.rutile.verify.txn;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BufferBatchGetRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.txn.storage.TxnKv;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Delivers requests to region leaders, with delays, duplicates and loss. Every request that reaches
 * a store must eventually be answered, unless the store crashes.
 */
final class SimNetwork {
  /** Longer than any request may wait in a store. */
  static final long TIMEOUT_NANOS = 400 * SimOptions.MILLI;

  private static final long MAX_DUPLICATE_DELAY_NANOS = 200 * SimOptions.MILLI;

  private record Call(SimStore store, Message request, long startTs) {}

  private final TxnSim sim;
  private final Set<Call> calls = new LinkedHashSet<>();
  private final Set<Long> repeatedPrewrites = new HashSet<>();
  private long requests;

  SimNetwork(TxnSim sim) {
    this.sim = sim;
  }

  long requests() {
    return requests;
  }

  boolean isIdle() {
    return calls.isEmpty();
  }

  /** Whether a prewrite of this transaction was retried or duplicated. */
  boolean hasRepeatedPrewrite(long startTs) {
    return repeatedPrewrites.contains(startTs);
  }

  String describePending() {
    return calls.toString().replace('\n', ' ');
  }

  /**
   * Sends a request once.
   *
   * @param startTs the start ts of the request's transaction
   * @return fails with {@link TxnAbandoned} on a timeout
   */
  CompletableFuture<Message> send(Message request, SimRegion region, long startTs, boolean retry) {
    CompletableFuture<Message> reply = new CompletableFuture<>();
    Message addressed = withContext(request, region, retry);
    requests++;
    if (!shouldDrop()) {
      deliverLater(addressed, region, startTs, sim.delay(), reply);
    }
    boolean duplicate =
        !sim.areFaultsStopped() && sim.random.nextInt(100) < sim.options.duplicatePercent();
    if (duplicate) {
      long delayNanos = sim.random.nextLong(MAX_DUPLICATE_DELAY_NANOS);
      deliverLater(addressed, region, startTs, delayNanos, new CompletableFuture<>());
    }
    if ((retry || duplicate) && request instanceof PrewriteRequest) {
      repeatedPrewrites.add(startTs);
    }
    sim.after(TIMEOUT_NANOS, () -> reply.completeExceptionally(new TxnAbandoned("timed out")));
    return reply;
  }

  private boolean shouldDrop() {
    return !sim.areFaultsStopped() && sim.random.nextInt(100) < sim.options.lossPercent();
  }

  /** Holds the GC safe point below the transaction while its message is in flight. */
  private void deliverLater(
      Message request,
      SimRegion region,
      long startTs,
      long delayNanos,
      CompletableFuture<Message> reply) {
    sim.openTimestamps.begin(startTs);
    sim.after(
        delayNanos,
        () -> {
          deliver(request, region, startTs, reply);
          sim.openTimestamps.end(startTs);
        });
  }

  private void deliver(
      Message request, SimRegion region, long startTs, CompletableFuture<Message> reply) {
    SimStore leader = region.leader();
    SimStore store = leader == null || sim.random.nextInt(50) == 0 ? sim.randomStore() : leader;
    Call call = new Call(store, request, startTs);
    calls.add(call);
    sim.log(() -> "request " + request);
    sim.openTimestamps.begin(startTs);
    dispatch(store.storage().txn(), request)
        .whenComplete((response, failure) -> {
          sim.log(() -> "response " + response + " to " + request);
          if (calls.remove(call)) {
            sim.openTimestamps.end(startTs);
          }
          if (failure != null) {
            sim.history.violation("request failed: " + request + " " + failure);
          } else if (store.isAlive() && !shouldDrop()) {
            sim.trace(response);
            sim.after(sim.delay(), () -> reply.complete(response));
          }
        });
  }

  /** Forgets the requests pending in a crashed store, which are never answered. */
  void onCrash(SimStore store) {
    calls.removeIf(call -> {
      boolean onCrashedStore = call.store() == store;
      if (onCrashedStore) {
        sim.openTimestamps.end(call.startTs());
      }
      return onCrashedStore;
    });
  }

  private static Message withContext(Message request, SimRegion region, boolean retry) {
    FieldDescriptor field = request.getDescriptorForType().findFieldByName("context");
    Context context =
        ((Context) request.getField(field))
            .toBuilder().setRegionId(region.id).setIsRetryRequest(retry).build();
    return request.toBuilder().setField(field, context).build();
  }

  /** Sends a get through the batch path, which may serve it from the row cache. */
  private static CompletableFuture<GetResponse> batchedGet(TxnKv txn, GetRequest request) {
    CompletableFuture<GetResponse> reply = new CompletableFuture<>();
    txn.getAll(List.of(request), (indexes, responses) -> reply.complete(responses.getFirst()));
    return reply;
  }

  private CompletionStage<? extends Message> dispatch(TxnKv txn, Message request) {
    return switch (request) {
      case GetRequest r -> sim.random.nextBoolean() ? txn.get(r) : batchedGet(txn, r);
      case BatchGetRequest r -> txn.batchGet(r);
      case ScanRequest r -> txn.scan(r);
      case ScanLockRequest r -> txn.scanLock(r);
      case BufferBatchGetRequest r -> txn.bufferBatchGet(r);
      case PrewriteRequest r -> txn.prewrite(r);
      case CommitRequest r -> txn.commit(r);
      case CleanupRequest r -> txn.cleanup(r);
      case BatchRollbackRequest r -> txn.batchRollback(r);
      case TxnHeartBeatRequest r -> txn.txnHeartBeat(r);
      case CheckTxnStatusRequest r -> txn.checkTxnStatus(r);
      case CheckSecondaryLocksRequest r -> txn.checkSecondaryLocks(r);
      case ResolveLockRequest r -> txn.resolveLock(r);
      case PessimisticLockRequest r -> txn.pessimisticLock(r);
      case PessimisticRollbackRequest r -> txn.pessimisticRollback(r);
      case FlushRequest r -> txn.flush(r);
      default -> throw new IllegalArgumentException(request.getClass().getName());
    };
  }
}
