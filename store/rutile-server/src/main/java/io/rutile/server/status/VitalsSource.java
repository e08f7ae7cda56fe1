package io.rutile.server.status;

import io.rutile.base.clock.Clock;
import io.rutile.dashboard.Vitals;
import io.rutile.server.resolvedts.LateCommitCheck;
import io.rutile.store.Store;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.heal.ScrubStatus;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Collects a serving store's {@link Vitals}. Thread-safe. */
public final class VitalsSource implements Supplier<Vitals> {
  /**
   * The interval between scans for leaderless regions. A region is reported only if two scans in a
   * row find it, so an ordinary election is never reported.
   */
  private static final long SCAN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  private final Store store;
  private final Supplier<Duration> logLagLimit;
  private final LateCommitCheck lateCommits;
  private final Clock clock;

  /** Guarded by {@code this}, like the fields below. */
  private long scannedNanos;

  private Set<Long> previouslyLeaderless = Set.of();
  private List<Long> leaderless = List.of();

  public VitalsSource(
      Store store, Supplier<Duration> logLagLimit, LateCommitCheck lateCommits, Clock clock) {
    this.lateCommits = lateCommits;
    this.store = store;
    this.logLagLimit = logLagLimit;
    this.clock = clock;
    this.scannedNanos = clock.monotonicNanos();
  }

  @Override
  public Vitals get() {
    StoreHealth health = store.health();
    ScrubStatus scrub = store.scrubber().status();
    return new Vitals(
        store.storeId(),
        switch (health.diskStatus()) {
          case OK -> Vitals.Disk.OK;
          case SLOW -> Vitals.Disk.SLOW;
          case STALLED -> Vitals.Disk.STALLED;
        },
        TimeUnit.NANOSECONDS.toMillis(health.disk().slowWriteNanos()),
        TimeUnit.NANOSECONDS.toMillis(health.disk().pendingWriteNanos()),
        leaderlessRegions(),
        logLagLimit.get().toMillis(),
        store.quarantine().causes(),
        new Vitals.Scrub(scrub.running(), scrub.percent(), scrub.finishedMillis()),
        lateCommits.recent().orElse(null));
  }

  private synchronized List<Long> leaderlessRegions() {
    long now = clock.monotonicNanos();
    if (now - scannedNanos >= SCAN_INTERVAL_NANOS) {
      scannedNanos = now;
      Set<Long> current = new HashSet<>(store.leaderlessRegions());
      leaderless = current.stream().filter(previouslyLeaderless::contains).toList();
      previouslyLeaderless = current;
    }
    return leaderless;
  }
}
