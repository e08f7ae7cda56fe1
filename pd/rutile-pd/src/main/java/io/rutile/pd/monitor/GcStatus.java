package io.rutile.pd.monitor;

import io.rutile.base.codec.TimeStamp;
import io.rutile.base.text.Texts;
import io.rutile.pd.gc.GcStates;
import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Severity;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether GC makes progress. The age of the safe point does not show that: the safe point
 * trails by a retention period that PD may not know, and a cluster without transactions needs no GC
 * at all.
 *
 * @param safePointMillis the newest GC safe point of any keyspace; 0 if GC has never run
 * @param blocker the oldest barrier or transaction that is holding back a safe point
 * @param hasTidb whether a TiDB server is registered
 */
record GcStatus(long safePointMillis, GcStates.@Nullable Blocker blocker, boolean hasTidb) {
  /** How long GC may make no progress before it counts as stalled: six of TiDB's GC rounds. */
  static final long STALL_MILLIS = TimeUnit.HOURS.toMillis(1);

  private static final int MAX_NAME_CHARS = 200;

  static GcStatus read(GcStates gc) {
    List<GcStates.State> states = gc.allStates();
    return new GcStatus(
        TimeStamp.physicalMillis(
            states.stream().mapToLong(GcStates.State::gcSafePoint).max().orElse(0)),
        states.stream()
            .flatMap(state ->
                gc
                    .oldestBlocker(state.scope())
                    .filter(candidate ->
                        state.txnSafePoint() == 0 || candidate.ts() <= state.txnSafePoint())
                    .stream())
            .min(Comparator.comparingLong(GcStates.Blocker::ts))
            .orElse(null),
        states.stream().anyMatch(state -> gc.hasTidb(state.scope())));
  }

  /**
   * Returns a finding if GC is blocked or stalled.
   *
   * @param garbageSinceMillis the time of the first transactional write since the safe point last
   *     advanced, or 0 if there was none
   */
  Optional<Finding> finding(long garbageSinceMillis, long nowMillis) {
    long blockedMillis = blocker == null ? 0 : nowMillis - TimeStamp.physicalMillis(blocker.ts());
    if (blocker != null && blockedMillis > STALL_MILLIS) {
      return Optional.of(
          stalled(
                  "GC is held back by " + FindingText.duration(blockedMillis),
                  "Old versions pile up and slow down scans. Resume or remove the backup, changefeed"
                      + " or transaction that holds it; `rutile pd-ctl service-gc-safepoint` lists the"
                      + " services.")
              .withDetails(List.of("Held by " + Texts.abbreviate(blocker.id(), MAX_NAME_CHARS))));
    }
    if (garbageSinceMillis == 0 || nowMillis - garbageSinceMillis <= STALL_MILLIS) {
      return Optional.empty();
    }
    return Optional.of(
        stalled(
            "GC has not advanced for " + FindingText.duration(nowMillis - garbageSinceMillis),
            "Old versions pile up and slow down scans. "
                + (hasTidb
                    ? "Check `tidb_gc_enable`, `tidb_gc_life_time` and the log of TiDB's GC worker."
                    : "No TiDB is running GC, so let PD do it: `rutile pd-ctl config set gc.retention"
                        + " 10m`, or as long as your oldest reads need.")));
  }

  private static Finding stalled(String summary, String advice) {
    return Finding.of(Kind.GC_STALLED, Severity.WARNING, "", summary, advice);
  }
}
