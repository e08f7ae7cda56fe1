package io.rutile.client.internal.route;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.base.error.ErrorCategory;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.rpc.Transport;
import io.rutile.client.internal.rpc.UnaryTransport;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * State shared by all requests of one client: the PD client, the transport to the stores, the
 * clock, and background work that outlives its caller. It does not own the channels or the PD
 * client. Thread-safe.
 */
public final class Cluster {
  private static final String PD_HINT =
      "; if it is up, connect through `rutile gateway`, or give it --advertise-client-urls that"
          + " clients can reach";

  private final ChannelPool channels;
  private final PdClient pd;
  private final Clock clock;
  private final Transport transport;
  private final List<String> endpoints;
  private final Watchdog watchdog;
  private final Set<CompletableFuture<?>> background = ConcurrentHashMap.newKeySet();
  private final AtomicLong latestTimestamp = new AtomicLong();
  private volatile boolean closed;
  private volatile boolean storeHasResponded;

  /** Creates a cluster that uses unary calls, and so does not need to be closed. */
  public Cluster(ChannelPool channels, PdClient pd, Clock clock) {
    this(channels, pd, clock, new UnaryTransport(channels), List.of());
  }

  /**
   * @param endpoints the addresses that the application has given for PD
   */
  public Cluster(
      ChannelPool channels, PdClient pd, Clock clock, Transport transport, List<String> endpoints) {
    this.endpoints = List.copyOf(endpoints);
    this.channels = channels;
    this.pd = pd;
    this.clock = clock;
    this.transport = transport;
    this.watchdog = new Watchdog(clock);
  }

  public ChannelPool channels() {
    return channels;
  }

  public PdClient pd() {
    return pd;
  }

  public Clock clock() {
    return clock;
  }

  public Watchdog watchdog() {
    return watchdog;
  }

  Transport transport() {
    return transport;
  }

  public boolean isClosed() {
    return closed;
  }

  public CompletableFuture<Long> timestamp(Backoff backoff) {
    return callPd(PdClient::tso, backoff)
        .thenApply(timestamp -> {
          latestTimestamp.accumulateAndGet(timestamp, Math::max);
          return timestamp;
        });
  }

  /** Returns a new timestamp of at least {@code minTs}, waiting for the TSO to reach it. */
  public CompletableFuture<Long> timestampAtLeast(long minTs, Backoff backoff) {
    return Futures.retry(() ->
        timestamp(backoff)
            .thenCompose(now ->
                now >= minTs
                    ? Futures.finish(now)
                    : Futures.retryAfter(backoff.pause("PD's TSO has not reached " + minTs))));
  }

  /** Returns the greatest timestamp that this client has received; all future ones are above it. */
  public long latestTimestamp() {
    return latestTimestamp.get();
  }

  /** Repeats a PD request while PD is unavailable, until the backoff's deadline. */
  public <T> CompletableFuture<T> callPd(
      Function<PdClient, CompletableFuture<T>> request, Backoff backoff) {
    if (closed) {
      return failedFuture(backoff.closedException());
    }
    return backoff
        .awaitPd(request.apply(pd))
        .exceptionallyCompose(failure ->
            onPdFailure(failure, backoff).thenCompose(unused -> callPd(request, backoff)));
  }

  /** Backs off if the failure is transient, and otherwise fails with the error for the caller. */
  CompletableFuture<Void> onPdFailure(Throwable failure, Backoff backoff) {
    if (!(Futures.unwrap(failure) instanceof PdException pdError)) {
      return failedFuture(failure);
    }
    if (pdError.category() == ErrorCategory.RETRY_LATER || closed) {
      return backoff.pause(describePdFailure("PD: " + pdError.getMessage()), pdError);
    }
    boolean denied = pdError.kind() == PdException.Kind.PERMISSION_DENIED;
    Kind kind = denied ? Kind.PERMISSION_DENIED : Kind.REJECTED;
    return failedFuture(backoff.failure(kind, "PD: " + pdError.getMessage(), pdError));
  }

  /** Describes why the PD leader is unreachable. Returns {@code fallback} if that is not known. */
  String describePdFailure(String fallback) {
    return pd.leaderFailure()
        .map(failure ->
            "cannot reach PD's leader at "
                + failure
                + unreachableHint(failure.split(": ", 2)[0], PD_HINT))
        .orElse(fallback);
  }

  /**
   * Returns a troubleshooting hint for an unreachable address. An address that the application
   * supplied cannot be wrongly advertised, and may already be a gateway's. Once a store has
   * responded, advertised addresses are known to be reachable, so an outage is the likely cause.
   * Otherwise returns {@code advertisedAddressHint}.
   */
  String unreachableHint(String address, String advertisedAddressHint) {
    if (endpoints.contains(ChannelPool.withoutScheme(address))) {
      return "; check that the gateway or PD member at that address is running";
    }
    return storeHasResponded ? "; check that it is running" : advertisedAddressHint;
  }

  void onStoreResponse() {
    if (!storeHasResponded) { // Keeps the hot path from writing to a shared cache line.
      storeHasResponded = true;
    }
  }

  /** Makes {@link #close} wait for background work, such as committing secondary keys. */
  public void runInBackground(CompletableFuture<?> work) {
    if (!work.isDone()) {
      background.add(work);
      Async.whenComplete(work, (result, failure) -> background.remove(work));
    }
  }

  /** Waits up to {@code grace} for background work, and then fails every remaining request. */
  public void close(Duration grace) {
    CompletableFuture.allOf(background.toArray(new CompletableFuture<?>[0]))
        .handle((result, failure) -> true)
        .completeOnTimeout(false, grace.toNanos(), TimeUnit.NANOSECONDS)
        .join();
    closed = true;
  }
}
