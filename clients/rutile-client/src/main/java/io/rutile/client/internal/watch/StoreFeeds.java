package io.rutile.client.internal.watch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.txn.SafePoint;
import io.rutile.rpc.channel.ServerTarget;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The {@link Feeds} of a real cluster. Owned by the watch thread. */
final class StoreFeeds implements Feeds {
  /** How long a lookup runs before its watch checks whether it is still needed. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final long MAX_PAUSE_MILLIS = 500;

  /** Starts the pauses at 16 ms, because a thousand watches may be retrying together. */
  private static final int INITIAL_BACKOFF_STEP = 3;

  private final Router router;
  private final SafePoint safePoint;
  private final AbandonedLocks locks;
  private final Executor thread;
  private final Map<ServerTarget, StoreStream> streams = new HashMap<>();
  private @Nullable CompletableFuture<Long> nextSafePoint;
  private CompletableFuture<Long> lastSafePoint = completedFuture(0L);

  StoreFeeds(Router router, SafePoint safePoint, AbandonedLocks locks, Executor thread) {
    this.router = router;
    this.safePoint = safePoint;
    this.locks = locks;
    this.thread = thread;
  }

  @Override
  public CompletableFuture<Leader> locate(byte[] key) {
    Backoff backoff = router.backoff(TIMEOUT);
    return Futures.retry(
        () -> router.regions().locate(key, backoff).thenCompose(route -> leaderOf(route, backoff)));
  }

  private CompletableFuture<Optional<Leader>> leaderOf(Route route, Backoff backoff) {
    return router
        .regions()
        .address(route.leader().getStoreId())
        .thenApply(address -> Optional.<Leader>of(new StoreLeader(route, address)))
        .exceptionallyCompose(failure -> {
          router.regions().invalidate(route); // The store may have left the cluster.
          return Futures.retryAfter(backoff.pause("PD has no address for a store", failure));
        });
  }

  /** Calls that are made while a request is in flight share the next request. */
  @Override
  public CompletableFuture<Long> safePoint() {
    if (nextSafePoint == null) {
      lastSafePoint =
          lastSafePoint
              .exceptionally(failure -> 0L)
              .thenComposeAsync(
                  previous -> {
                    nextSafePoint = null;
                    return safePoint.fetchLatest(router.backoff(TIMEOUT));
                  },
                  thread);
      nextSafePoint = lastSafePoint;
    }
    return nextSafePoint;
  }

  @Override
  public CompletableFuture<Void> pause(int failures) {
    long entropy = router.cluster().clock().monotonicNanos();
    Duration delay = Backoff.delay(INITIAL_BACKOFF_STEP + failures, MAX_PAUSE_MILLIS, entropy);
    CompletableFuture<Void> due = new CompletableFuture<>();
    router.cluster().watchdog().schedule(() -> due.complete(null), delay.toNanos());
    return due;
  }

  void closeUnusedStreams() {
    streams.values().forEach(StoreStream::closeIfUnused);
    streams.values().removeIf(StoreStream::isClosed);
  }

  private StoreStream openStream(ServerTarget store) {
    return new StoreStream(router.cluster().channels().channel(store), store.clusterId(), thread);
  }

  private final class StoreLeader implements Leader {
    private final Route route;
    private final ServerTarget store;

    StoreLeader(Route route, String address) {
      this.route = route;
      this.store =
          new ServerTarget(router.cluster().pd().clusterId(), route.leader().getStoreId(), address);
    }

    @Override
    public long regionId() {
      return route.meta().getId();
    }

    @Override
    public long version() {
      return route.meta().getRegionEpoch().getVersion();
    }

    @Override
    public byte[] start() {
      return route.start();
    }

    @Override
    public byte[] end() {
      return route.end();
    }

    @Override
    public Feed subscribe(
        long requestId, byte[] start, byte[] end, long checkpointTs, Listener listener) {
      StoreStream stream =
          streams.compute(
              store,
              (key, existing) ->
                  existing == null || existing.isClosed() ? openStream(store) : existing);
      RegionFeed feed =
          new RegionFeed(
              new RegionFeed.Target(route, stream, requestId, start, end),
              router,
              locks,
              listener,
              () -> openStream(store));
      feed.register(checkpointTs);
      return feed;
    }
  }
}
