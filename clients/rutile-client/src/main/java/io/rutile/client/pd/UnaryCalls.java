package io.rutile.client.pd;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.client.pd.PdException.Kind;
import io.rutile.proto.pdpb.ResponseHeader;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends unary requests to the PD leader, and retries across leader changes until a timeout. Every
 * RPC that is sent through here must be safe to retry.
 */
final class UnaryCalls {
  private static final long ATTEMPT_TIMEOUT_MILLIS = 3_000;
  private static final long RETRY_MILLIS = 100;

  private final LeaderTracker leaders;
  private final ScheduledExecutorService timer;
  private final Clock clock;
  private final long timeoutNanos;
  private final Set<CompletableFuture<?>> awaitingRetry = ConcurrentHashMap.newKeySet();

  /**
   * @param timeoutNanos the timeout of a request, including retries
   */
  UnaryCalls(
      LeaderTracker leaders, ScheduledExecutorService timer, Clock clock, long timeoutNanos) {

    this.leaders = leaders;
    this.timer = timer;
    this.clock = clock;
    this.timeoutNanos = timeoutNanos;
  }

  /**
   * Sends a request.
   *
   * @param request builds the request from the cluster ID
   * @param header extracts the response's header; an error in the header fails the result
   */
  <Q, R> CompletableFuture<R> call(
      MethodDescriptor<Q, R> method,
      Function<Long, Q> request,
      Function<R, @Nullable ResponseHeader> header) {
    CompletableFuture<R> result = new CompletableFuture<>();
    new Attempt<>(method, request, header, result, clock.monotonicNanos() + timeoutNanos).run();
    return result;
  }

  /** Fails the requests that are waiting for a retry. Call it after shutting down the timer. */
  void failScheduledRetries() {
    for (CompletableFuture<?> result : awaitingRetry) {
      awaitingRetry.remove(result);
      result.completeExceptionally(new PdException(Kind.CLOSED, "client is closed"));
    }
  }

  private final class Attempt<Q, R> implements Runnable {
    private final MethodDescriptor<Q, R> method;
    private final Function<Long, Q> request;
    private final Function<R, @Nullable ResponseHeader> header;
    private final CompletableFuture<R> result;
    private final long deadlineNanos;

    Attempt(
        MethodDescriptor<Q, R> method,
        Function<Long, Q> request,
        Function<R, @Nullable ResponseHeader> header,
        CompletableFuture<R> result,
        long deadlineNanos) {
      this.method = method;
      this.request = request;
      this.header = header;
      this.result = result;
      this.deadlineNanos = deadlineNanos;
    }

    @Override
    public void run() {
      awaitingRetry.remove(result);
      Async.whenComplete(
          leaders.leader().thenAccept(members -> send(members.clusterId(), members.knownLeader())),
          (sent, failure) -> {
            if (failure != null) {
              retryOrFail(toPdException(Async.unwrap(failure)));
            }
          });
    }

    private void send(long clusterId, String leader) {
      CompletableFuture<R> future =
          Futures.of(
              ClientCalls.futureUnaryCall(
                  leaders
                      .channel(leader)
                      .newCall(
                          method,
                          CallOptions.DEFAULT.withDeadlineAfter(
                              ATTEMPT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)),
                  request.apply(clusterId)));
      Async.whenComplete(
          future,
          (response, failure) -> {
            if (failure != null) {
              onFailure(leader, Async.unwrap(failure));
              return;
            }
            PdException error = errorOf(header.apply(response));
            if (error == null) {
              result.complete(response);
            } else {
              result.completeExceptionally(error);
            }
          });
    }

    private void onFailure(String leader, Throwable failure) {
      if (LeaderTracker.leaderMayHaveMoved(failure)) {
        leaders.suspect(leader);
        retryOrFail(failure);
      } else {
        result.completeExceptionally(toPdException(failure));
      }
    }

    private void retryOrFail(Throwable failure) {
      boolean permanent = failure instanceof PdException error && error.kind() != Kind.UNAVAILABLE;
      if (permanent || clock.monotonicNanos() >= deadlineNanos) {
        result.completeExceptionally(toPdException(failure));
        return;
      }
      awaitingRetry.add(result);
      try {
        timer.schedule(this, RETRY_MILLIS, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException closed) {
        failScheduledRetries();
      }
    }
  }

  static PdException toPdException(Throwable failure) {
    if (failure instanceof PdException e) {
      return e;
    }
    if (failure instanceof StatusRuntimeException status) {
      String text = status.getStatus().getCode() + ": " + status.getStatus().getDescription();
      Kind kind =
          switch (status.getStatus().getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED -> Kind.UNAVAILABLE;
            case CANCELLED -> Kind.CLOSED;
            case UNIMPLEMENTED -> Kind.UNIMPLEMENTED;
            case INVALID_ARGUMENT -> Kind.INVALID_ARGUMENT;
            case PERMISSION_DENIED, UNAUTHENTICATED -> Kind.PERMISSION_DENIED;
            default -> Kind.UNKNOWN;
          };
      return new PdException(kind, text, failure);
    }
    return new PdException(Kind.UNKNOWN, String.valueOf(failure.getMessage()), failure);
  }

  static @Nullable PdException errorOf(@Nullable ResponseHeader header) {
    if (header == null || !header.hasError()) {
      return null;
    }
    Kind kind =
        switch (header.getError().getType()) {
          case OK -> null;
          case NOT_BOOTSTRAPPED -> Kind.NOT_BOOTSTRAPPED;
          case ALREADY_BOOTSTRAPPED -> Kind.ALREADY_BOOTSTRAPPED;
          case STORE_TOMBSTONE -> Kind.STORE_TOMBSTONE;
          case INCOMPATIBLE_VERSION -> Kind.INCOMPATIBLE_VERSION;
          case REGION_NOT_FOUND -> Kind.REGION_NOT_FOUND;
          case GLOBAL_CONFIG_NOT_FOUND -> Kind.GLOBAL_CONFIG_NOT_FOUND;
          case DUPLICATED_ENTRY -> Kind.DUPLICATED_ENTRY;
          case ENTRY_NOT_FOUND -> Kind.ENTRY_NOT_FOUND;
          case INVALID_VALUE -> Kind.INVALID_VALUE;
          case DATA_COMPACTED -> Kind.DATA_COMPACTED;
          case REGIONS_NOT_CONTAIN_ALL_KEY_RANGE -> Kind.REGIONS_NOT_CONTAIN_ALL_KEY_RANGE;
          case UNKNOWN, UNRECOGNIZED -> Kind.UNKNOWN;
        };
    return kind == null ? null : new PdException(kind, header.getError().getMessage());
  }
}
