package io.rutile.verify.cluster;

import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.store.testing.SimCluster;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.storage.TxnKv;
import io.rutile.txn.storage.TxnStorage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster and its clients. It advances time, and routes client calls to the leaders
 * that PD reports. A call may find its store down, be lost, or lose its response. Some calls
 * deliberately go to another peer, or use stale region metadata, which exposes what a deposed
 * leader would return.
 */
final class SimWorld extends World {

  /** The timeout of one attempt. */
  private static final long ATTEMPT_NANOS = 4 * SECOND;

  /** A longer timeout, which outlasts a leader's isolation. */
  private static final long LONG_ATTEMPT_NANOS = 40 * SECOND;

  /** One in this many attempts uses the longer timeout. */
  private static final int LONG_ATTEMPT_ONE_IN = 4;

  /** One in this many idempotent calls, or other writes, goes to a random peer. */
  private static final int MISROUTED_READ_ONE_IN = 3;

  private static final int MISROUTED_WRITE_ONE_IN = 20;

  /** One in this many attempts uses stale region metadata. */
  private static final int STALE_ROUTE_ONE_IN = 8;

  private static final int MAX_CACHED_ROUTES = 32;

  private static final long MAX_DELAY_NANOS = 5 * MILLI;

  /**
   * The outcome of a call.
   *
   * @param response the response, or null if there was none
   * @param mayHaveExecuted whether a call without a response may have taken effect, now or later
   */
  record Outcome<R>(@Nullable R response, boolean mayHaveExecuted) {}

  final SimCluster cluster;
  final SimPlacement placement;

  private final SimTxnLayer[] txnLayers;

  private final double callLossRate;
  private final ArrayDeque<RegionInfo> cachedRoutes = new ArrayDeque<>();
  private Runnable onStep = () -> {};

  SimWorld(
      SimCluster cluster,
      SimPlacement placement,
      SimTxnLayer[] txnLayers,
      SplittableRandom random,
      double callLossRate,
      Probes probes) {
    super(cluster.clock(), random, probes);
    this.cluster = cluster;
    this.placement = placement;
    this.txnLayers = txnLayers;

    this.callLossRate = callLossRate;
  }

  /** Sets a check that runs after every step of the simulation. */
  void onStep(Runnable check) {
    onStep = check;
  }

  @Override
  void advance(long untilNanos) {
    cluster.step(untilNanos);
    onStep.run();
  }

  @Override
  APIVersion api() {
    return txnLayers[0].api();
  }

  @Override
  long timestamp() {
    return placement.timestamp();
  }

  @Override
  @Nullable RegionInfo locate(byte[] key) {
    return placement.locate(key);
  }

  /** Unwinds every fiber, of clients and of stores. */
  @Override
  void abandon() {
    super.abandon();
    Arrays.stream(txnLayers).forEach(SimTxnLayer::abandon);
  }

  /**
   * Calls the leader of a key's region until it gets a response without a region error, or until
   * the deadline. A call that may have taken effect is retried only if {@code idempotent}.
   *
   * @param key the key in the encoding of region bounds
   */
  <R> Outcome<R> call(
      Fiber self,
      byte[] key,
      long untilNanos,
      boolean idempotent,
      BiFunction<TxnStorage, Context, CompletionStage<R>> request,
      Function<R, @Nullable Error> regionError) {
    boolean mayHaveExecuted = false;
    while (now() < untilNanos) {
      Outcome<R> outcome = attempt(self, key, idempotent, request, regionError);
      if (outcome.response() != null) {
        return new Outcome<>(outcome.response(), mayHaveExecuted);
      }
      mayHaveExecuted |= outcome.mayHaveExecuted();
      if (mayHaveExecuted && !idempotent) {
        break;
      }
      backOff(self);
    }
    return new Outcome<>(null, mayHaveExecuted);
  }

  /** Makes one attempt. On failure, backs off and returns null. */
  <R> @Nullable R callOnce(
      Fiber self,
      byte[] key,
      BiFunction<TxnStorage, Context, CompletionStage<R>> request,
      Function<R, @Nullable Error> regionError) {
    R response = attempt(self, key, true, request, regionError).response();
    if (response == null) {
      backOff(self);
    }
    return response;
  }

  @Override
  <R> @Nullable R callTxnOnce(
      Fiber self,
      byte[] key,
      BiFunction<TxnKv, Context, CompletionStage<R>> request,
      Function<R, @Nullable Error> regionError) {
    return callOnce(
        self, key, (storage, context) -> request.apply(storage.txn(), context), regionError);
  }

  private <R> Outcome<R> attempt(
      Fiber self,
      byte[] key,
      boolean idempotent,
      BiFunction<TxnStorage, Context, CompletionStage<R>> request,
      Function<R, @Nullable Error> regionError) {
    RegionInfo region = route(key);
    Peer leader = region == null ? null : region.leader();
    if (region == null || leader == null || random.nextDouble() < callLossRate) {
      return new Outcome<>(null, false);
    }
    Peer target = choosePeer(region, leader, idempotent);
    int store = cluster.indexOf(target.getStoreId());
    self.sleep(random.nextLong(MAX_DELAY_NANOS));
    if (!cluster.isUp(store)) {
      return new Outcome<>(null, false);
    }
    int incarnation = cluster.startCount(store);
    Context context = context(region, target, key);
    List<CompletionStage<R>> submitted = new ArrayList<>(1);
    RequestScope.run(
        () -> false,
        () -> false,
        txnLayers[store].eventLoop(),
        () -> submitted.add(request.apply(txnLayers[store].storage(), context)));
    CompletableFuture<R> response = submitted.getFirst().toCompletableFuture();
    self.awaitAtMost(
        () -> response.isDone() || !cluster.isUp(store) || cluster.startCount(store) != incarnation,
        random.nextInt(LONG_ATTEMPT_ONE_IN) == 0 ? LONG_ATTEMPT_NANOS : ATTEMPT_NANOS);
    if (!response.isDone() || random.nextDouble() < callLossRate) {
      return new Outcome<>(null, true);
    }
    R result = response.join();
    Error error = regionError.apply(result);
    if (error == null) {
      return new Outcome<>(result, false);
    }
    probes.hit(errorName(error));
    return new Outcome<>(null, error.hasUndeterminedResult());
  }

  /** The key's region, from PD or from a stale cache; null if unknown. */
  private @Nullable RegionInfo route(byte[] key) {
    RegionInfo current = placement.locate(key);
    if (current != null && current != cachedRoutes.peekLast()) {
      cachedRoutes.add(current);
      if (cachedRoutes.size() > MAX_CACHED_ROUTES) {
        cachedRoutes.remove();
      }
    }
    if (random.nextInt(STALE_ROUTE_ONE_IN) != 0) {
      return current;
    }
    for (RegionInfo cached : cachedRoutes) {
      if (cached.contains(key)) {
        return cached;
      }
    }
    return current;
  }

  private Peer choosePeer(RegionInfo region, Peer leader, boolean idempotent) {
    if (random.nextInt(idempotent ? MISROUTED_READ_ONE_IN : MISROUTED_WRITE_ONE_IN) != 0) {
      return leader;
    }
    List<Peer> peers = region.peers();
    return peers.get(random.nextInt(peers.size()));
  }

  private static String errorName(Error error) {
    if (error.hasNotLeader()) {
      return "not leader";
    }
    if (error.hasEpochNotMatch()) {
      return "epoch not match";
    }
    if (error.hasDiskFull()) {
      return "disk full";
    }
    if (error.hasUndeterminedResult()) {
      return "undetermined result";
    }
    return "other region error";
  }
}
