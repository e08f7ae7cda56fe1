package io.rutile.client.internal.route;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.MessageLite;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.NotLeader;
import io.rutile.proto.kvrpcpb.Context;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Sends a request to the region of a key, and retries while another store or a later attempt may
 * succeed. Thread-safe.
 */
public final class Router {
  private final Cluster cluster;
  private final Keyspace keyspace;
  private final RegionCache regions;
  private final Replica replica;
  private final AtomicInteger replicaReads;

  public Router(Cluster cluster, Keyspace keyspace) {
    this.cluster = cluster;
    this.keyspace = keyspace;
    this.regions = new RegionCache(cluster, keyspace);
    this.replica = Replica.LEADER;
    this.replicaReads = new AtomicInteger();
  }

  private Router(Router base, Replica replica) {
    this.cluster = base.cluster;
    this.keyspace = base.keyspace;
    this.regions = base.regions;
    this.replica = replica;
    this.replicaReads = base.replicaReads;
  }

  /** Returns a router for reads that shares this one's cache. */
  public Router readingFrom(Replica preferred) {
    return preferred == replica ? this : new Router(this, preferred);
  }

  public Cluster cluster() {
    return cluster;
  }

  public Keyspace keyspace() {
    return keyspace;
  }

  public RegionCache regions() {
    return regions;
  }

  public Backoff backoff(Duration timeout) {
    return new Backoff(cluster, timeout);
  }

  /** Sends a request to the region of a request key until it is answered without a region error. */
  public <Q extends MessageLite, R> CompletableFuture<R> send(
      byte[] key, Rpc<Q, R> rpc, Function<Context, Q> request, Backoff backoff) {
    return Futures.retry(() ->
        regions.locate(key, backoff).thenCompose(route -> attempt(route, rpc, request, backoff)));
  }

  /**
   * Makes one attempt to send a request to a region.
   *
   * @return empty if the caller should look up its keys and retry; by then the cache has been
   *     updated and the backoff has elapsed
   */
  public <Q extends MessageLite, R> CompletableFuture<Optional<R>> attempt(
      Route route, Rpc<Q, R> rpc, Function<Context, Q> request, Backoff backoff) {
    Context context =
        replica == Replica.LEADER || backoff.isRetry()
            ? route.context()
            : replica.context(route, regions::isAvoided, replicaReads.getAndIncrement());
    return new Attempt<>(this, route, context, rpc, backoff).run(request);
  }

  /** Updates the cache after a region error. Completes when a retry is due. */
  public CompletableFuture<Void> onRegionError(Route route, Error error, Backoff backoff) {
    String reason = "region " + route.meta().getId() + ": " + error.getMessage();
    if (RequestException.isPermissionDenied(error.getMessage())) {
      return failedFuture(backoff.failure(Kind.PERMISSION_DENIED, error.getMessage(), null));
    }
    if (error.hasRaftEntryTooLarge()) {
      return failedFuture(backoff.failure(Kind.REJECTED, reason, null));
    }
    if (error.hasNotLeader()) {
      return onNotLeader(route, error.getNotLeader(), reason, backoff);
    }
    if (error.getEpochNotMatch().getCurrentRegionsCount() > 0) {
      regions.replace(route, error.getEpochNotMatch().getCurrentRegionsList());
      return backoff.redirect(reason);
    }
    if (error.hasStoreNotMatch()) {
      regions.markUnreachable(route);
    } else if (!isTemporary(error)) {
      regions.invalidate(route);
    }
    return backoff.pause(reason);
  }

  /** Returns whether the same peer will serve the request later. */
  private static boolean isTemporary(Error error) {
    return error.hasServerIsBusy()
        || error.hasStaleCommand()
        || error.hasMaxTimestampNotSynced()
        || error.hasReadIndexNotReady()
        || error.hasProposalInMergingMode()
        || error.hasDiskFull();
  }

  /**
   * Handles NotLeader. A peer that reports an unreachable leader will soon learn the new one, so in
   * that case the retry goes to the same peer.
   */
  private CompletableFuture<Void> onNotLeader(
      Route route, NotLeader notLeader, String reason, Backoff backoff) {
    if (!notLeader.hasLeader()) {
      regions.tryNextPeer(route);
    } else if (regions.updateLeader(route, notLeader.getLeader())) {
      return backoff.redirect(reason);
    }
    return backoff.pauseForLeader(reason, null);
  }
}
