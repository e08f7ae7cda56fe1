package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Evicts leaders from a store that reports itself slow, until it has been healthy for {@code
 * recovery-duration}. Otherwise an intermittently slow disk would keep regaining and losing its
 * leaders. It evicts only one store at a time: if several are slow, the cause is elsewhere, and
 * moving leaders among them would not help. The evicted store is persisted for the next PD leader.
 *
 * <p>Owned by: the cluster loop.
 */
public final class EvictSlowStoreScheduler implements Scheduler {
  static final String NAME = "evict-slow-store-scheduler";

  private static final String RECOVERY = "recovery-duration";
  private static final String EVICTED = "evict-stores";
  private static final int DEFAULT_RECOVERY_SECONDS = 1800;
  private static final long EVICT_SCORE = 100;
  private static final long RECOVERED_SCORE = 1;
  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  private final int recoverySeconds;
  private final int batch;
  private final long persistedStoreId;
  private long evictedStoreId;
  private boolean isHealthy;
  private long healthySinceNanos;

  EvictSlowStoreScheduler(Map<String, ?> settings) {
    this.recoverySeconds =
        Settings.integer(settings, RECOVERY, DEFAULT_RECOVERY_SECONDS, 0, Integer.MAX_VALUE);
    this.batch = LeaderEviction.batch(settings);
    this.persistedStoreId =
        settings.get(EVICTED) instanceof List<?> stores && !stores.isEmpty()
            ? Long.parseLong(String.valueOf(stores.getFirst()))
            : 0;
    this.evictedStoreId = persistedStoreId;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Map<String, Object> settings() {
    Map<String, Object> settings = new LinkedHashMap<>();
    settings.put(RECOVERY, recoverySeconds);
    settings.put(LeaderEviction.BATCH, batch);
    settings.put(EVICTED, evictedStoreId == 0 ? List.of() : List.of(evictedStoreId));
    return settings;
  }

  @Override
  public @Nullable Map<String, Object> changedSettings(long wallMillis) {
    return evictedStoreId == persistedStoreId ? null : settings();
  }

  @Override
  public boolean rejectsLeaders(StoreInfo store) {
    return store.id() == evictedStoreId;
  }

  @Override
  public Proposal propose(Planning planning) {
    if (evictedStoreId == 0) {
      evictedStoreId = slowStore(planning);
      isHealthy = false;
    } else if (hasRecovered(planning)) {
      evictedStoreId = 0;
    }
    return evictedStoreId == 0
        ? Proposal.nothing("no store is slow, or more than one is")
        : LeaderEviction.propose(planning, "evict-slow-store", this::rejectsLeaders, batch);
  }

  /** The only slow store, if its score has reached {@link #EVICT_SCORE}; otherwise 0. */
  private static long slowStore(Planning planning) {
    long found = 0;
    for (StoreInfo store : planning.image().liveStores()) {
      if (store.isUp() && store.isSlow()) {
        if (found != 0) {
          return 0;
        }
        found = store.id();
      }
    }
    StoreInfo slow = planning.image().store(found);
    return slow != null && slow.stats().getSlowScore() >= EVICT_SCORE ? found : 0;
  }

  private boolean hasRecovered(Planning planning) {
    StoreInfo store = planning.image().store(evictedStoreId);
    if (store == null || store.isRemoved()) {
      return true;
    }
    long now = planning.image().nowNanos();
    boolean healthy = store.hasReported() && store.stats().getSlowScore() <= RECOVERED_SCORE;
    if (healthy && !isHealthy) {
      healthySinceNanos = now;
    }
    isHealthy = healthy;
    return healthy && now - healthySinceNanos >= recoverySeconds * NANOS_PER_SECOND;
  }
}
