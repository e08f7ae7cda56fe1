package io.rutile.cdc;

import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Advances the resolved ts on demand for watches, which are the Java client's low-latency
 * subscriptions. A watch delivers a commit only once the resolved ts has passed it, so its latency
 * would otherwise be {@code cdc.min-ts-interval}. A round is one attempt to advance the resolved ts
 * of all regions that have a waiting watch. Rounds run only while a watch is waiting, and only
 * waiting watches receive the result, so idle watches and TiCDC's changefeeds incur no cost.
 *
 * <p>Thread-safe. The monitor is never held while calling other objects.
 */
final class WatchRounds {
  /** The pause between rounds. Under load, all commits during a pause share the next round. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * The usual number of rounds per request, which takes about a second. A watch that is still
   * blocked by then is waiting for a lock, and requests rounds again when that lock is released.
   */
  static final int MAX_ATTEMPTS = 50;

  /** Limits a round, so that a region without a quorum does not delay other regions' next round. */
  private static final long MAX_ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final OnDemandResolver resolver;
  private final Timers timers;
  private Map<Subscription, Integer> attemptsLeft = new LinkedHashMap<>();
  private boolean running;

  WatchRounds(OnDemandResolver resolver, Timers timers) {
    this.resolver = resolver;
    this.timers = timers;
  }

  /** Includes the watch in the next rounds, for as long as it waits. */
  void request(Subscription watch, int attempts) {
    synchronized (this) {
      attemptsLeft.merge(watch, attempts, Math::max);
      if (running) {
        return;
      }
      running = true;
    }
    timers.after(0, this::run);
  }

  private void run() {
    Map<Subscription, Integer> requested;
    synchronized (this) {
      requested = attemptsLeft;
      attemptsLeft = new LinkedHashMap<>();
      running = !requested.isEmpty();
    }
    if (requested.isEmpty()) {
      return;
    }
    Map<Long, List<Subscription>> byRegion = new LinkedHashMap<>();
    requested.forEach((watch, attempts) -> {
      if (watch.isWaiting()) {
        byRegion.computeIfAbsent(watch.id().regionId(), _ -> new ArrayList<>()).add(watch);
        if (attempts > 1) {
          request(watch, attempts - 1);
        }
      }
    });
    if (byRegion.isEmpty()) {
      timers.after(0, this::run);
    } else {
      resolve(byRegion);
    }
  }

  private void resolve(Map<Long, List<Subscription>> byRegion) {
    CompletableFuture<Void> roundDone = new CompletableFuture<>();
    Timers.Timeout timeout = timers.after(MAX_ROUND_NANOS, () -> roundDone.complete(null));
    Async.thenRun(
        roundDone,
        () -> {
          timeout.cancel();
          timers.after(PAUSE_NANOS, this::run);
        });
    Async.whenComplete(
        resolver.resolve(
            byRegion.keySet(),
            (region, resolvedTs) -> {
              for (Subscription watch : byRegion.getOrDefault(region.getId(), List.of())) {
                if (watch.hasSameVersion(region)) {
                  watch.onResolved(resolvedTs.applyAsLong(watch.range()));
                }
              }
            }),
        (_, _) -> roundDone.complete(null));
  }
}
