package io.rutile.client.internal.route;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.rutile.base.error.Async;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.rpc.Call;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ServerTarget;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to send a request to a peer. It interprets the response or failure.
 *
 * <p>A frozen or partitioned store is indistinguishable from a slow one, and resending to a slow
 * store only adds to its load. So an unanswered request to a leader is abandoned before its
 * deadline only when PD reports a different leader. The {@link Watchdog} polls for the deadline and
 * for a leader change.
 */
final class Attempt<Q extends MessageLite, R> {
  private static final String STORE_HINT =
      "; if the store is up, connect through `rutile gateway`, or give it an"
          + " --advertise-addr that clients can reach";

  private static final long LEADER_CHECK_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long LEADER_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Router router;
  private final Route route;
  private final Context context;
  private final Rpc<Q, R> rpc;
  private final Backoff backoff;

  /** When to ask PD for the leader; owned by the watchdog once the request is sent. */
  private long nextCheckNanos;

  Attempt(Router router, Route route, Context context, Rpc<Q, R> rpc, Backoff backoff) {
    this.router = router;
    this.route = route;
    this.context = context;
    this.rpc = rpc;
    this.backoff = backoff;
  }

  /** See {@link Router#attempt}. */
  CompletableFuture<Optional<R>> run(Function<Context, Q> request) {
    return backoff
        .awaitPd(router.regions().address(storeId()))
        .handle((address, failure) ->
            failure == null ? send(address, request.apply(context)) : onUnknownStore(failure))
        .thenCompose(Function.identity());
  }

  private CompletableFuture<Optional<R>> onUnknownStore(Throwable failure) {
    // While PD is down or slow, the route could not be reloaded.
    if (Futures.unwrap(failure) instanceof PdException e
        && e.kind() != PdException.Kind.UNAVAILABLE) {
      router.regions().invalidate(route);
    }
    return Futures.retryAfter(router.cluster().onPdFailure(failure, backoff));
  }

  private CompletableFuture<Optional<R>> send(String address, Q request) {
    Cluster cluster = router.cluster();
    long now = cluster.clock().monotonicNanos();
    if (backoff.isPastDeadline(now)) {
      return failedFuture(backoff.timeoutException());
    }
    // The longer a request has been running, the longer it waits before checking for a new leader,
    // in case PD's leader information is stale.
    nextCheckNanos = now + Math.max(LEADER_CHECK_DELAY_NANOS, now - backoff.startNanos());
    ServerTarget store = new ServerTarget(cluster.pd().clusterId(), storeId(), address);
    Call<R> call = cluster.transport().send(store, rpc, request);
    cluster.watchdog().watch(nowNanos -> poll(call, nowNanos));
    return call.handle((response, failure) ->
            failure == null ? onResponse(store, response) : onFailure(address, call, failure))
        .thenCompose(Function.identity());
  }

  private boolean poll(Call<R> call, long now) {
    if (call.isDone()) {
      return true;
    }
    boolean isLeaderCheckDue = now - nextCheckNanos >= 0;
    if (backoff.isPastDeadline(now) || (isLeaderCheckDue && isReplicaRead())) {
      call.abandon("no response");
      return true;
    }
    if (isLeaderCheckDue) {
      nextCheckNanos = now + LEADER_CHECK_INTERVAL_NANOS;
      Async.thenAccept(
          router.regions().refresh(route),
          found -> {
            if (found.map(RegionInfo::leader).filter(this::isOnAnotherStore).isPresent()
                && (rpc.resend() != Rpc.Resend.NEVER || !call.wasSent())) {
              call.abandon("no response, and the leader has moved");
            }
          });
    }
    return false;
  }

  private boolean isOnAnotherStore(Peer leader) {
    return leader.getStoreId() != storeId();
  }

  private CompletableFuture<Optional<R>> onResponse(ServerTarget store, R response) {
    router.cluster().onStoreResponse();
    Error error = rpc.regionError(response);
    if (error == null) {
      return Futures.finish(response);
    }
    // TiKV returns this error, because it ignores the identity headers that Rutile checks first.
    if (error.hasStoreNotMatch()) {
      router.cluster().channels().onWrongServer(store, error.getMessage());
      router.cluster().transport().retireStream(store);
    }
    // StaleCommand is ambiguous too: TiKV returns it for a proposal that the next leader may still
    // commit.
    if (error.hasUndeterminedResult()
        || (error.hasStaleCommand() && rpc.resend() != Rpc.Resend.SAFE)) {
      return onUnanswered(error.getMessage(), null);
    }
    return Futures.retryAfter(
        isReplicaRead()
            ? backoff.redirect(error.getMessage())
            : router.onRegionError(route, error, backoff));
  }

  private CompletableFuture<Optional<R>> onFailure(
      String address, Call<R> call, Throwable failure) {
    boolean sent = call.wasSent();
    Status status = Status.fromThrowable(failure);
    String reason = "store " + storeId() + " at " + address + ": " + CallFailures.describe(failure);
    Kind rejection = rejectionKind(status);
    if (rejection != null) {
      markUndeterminedIf(call.wasInFlightWhenStreamEnded());
      return failedFuture(backoff.failure(rejection, reason, failure));
    }
    if (!isTransient(status)) {
      markUndeterminedIf(sent);
      return failedFuture(backoff.failure(Kind.REJECTED, reason, failure));
    }
    if (isReplicaRead()) {
      router.regions().markUnreachable(context.getPeer());
    } else {
      router.regions().markUnreachable(route);
    }
    String hint =
        CallFailures.isUnreachable(failure)
            ? router.cluster().unreachableHint(address, STORE_HINT)
            : "";
    return sent && !CallFailures.wasRefused(status)
        ? onUnanswered(reason, failure)
        : Futures.retryAfter(backoff.pauseForLeader(reason + hint, failure));
  }

  private CompletableFuture<Optional<R>> onUnanswered(String reason, @Nullable Throwable cause) {
    markUndeterminedIf(true);
    return rpc.resend() == Rpc.Resend.NEVER
        ? failedFuture(backoff.failure(Kind.UNDETERMINED, reason, cause))
        : Futures.retryAfter(backoff.pauseForLeader(reason, cause));
  }

  private void markUndeterminedIf(boolean mayHaveExecuted) {
    if (mayHaveExecuted && rpc.resend() != Rpc.Resend.SAFE) {
      backoff.markUndetermined();
    }
  }

  /**
   * Returns the error kind if the store rejected the request without executing it and would do so
   * again; otherwise null.
   */
  private static @Nullable Kind rejectionKind(Status status) {
    return switch (status.getCode()) {
      case PERMISSION_DENIED, UNAUTHENTICATED -> Kind.PERMISSION_DENIED;
      case UNIMPLEMENTED, INVALID_ARGUMENT -> Kind.REJECTED;
      default -> null;
    };
  }

  private static boolean isTransient(Status status) {
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, RESOURCE_EXHAUSTED -> true;
      default -> false;
    };
  }

  private boolean isReplicaRead() {
    return context.getReplicaRead() || context.getStaleRead();
  }

  private long storeId() {
    return context.getPeer().getStoreId();
  }
}
