package io.rutile.pd.replication;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.pd.config.DrAutoSyncConfig;
import io.rutile.pd.config.ReplicationModeConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.proto.replicationmodepb.DRAutoSync;
import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.proto.replicationmodepb.StoreDRAutoSyncStatus;
import java.time.DateTimeException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Manages the replication mode, which stores receive in every store heartbeat response. In
 * dr-auto-sync mode, each tick checks the stores of both data centers and applies the transitions
 * of {@link DrAutoSync}. A state is persisted before it is published.
 *
 * <p>The state does not change in the first minute of a leader term, because stores that have not
 * reported yet would appear down. The exceptions are that reported corruption ends the sync state,
 * and that turning the mode on starts sync_recover.
 *
 * <p>Virtual threads make changes under a lock; the status is published as one immutable value.
 */
public final class ReplicationMode {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicationMode.class);
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final TypeReference<Map<String, Object>> OBJECT = new TypeReference<>() {};
  private static final long STARTUP_GRACE_NANOS = 60_000_000_000L;

  /** A hint of how long stores should wait for synchronous replication. */
  private static final int SYNC_TIMEOUT_HINT_SECONDS = 60;

  /**
   * The initial state. It is not sync, because that state ({@code acid_consistent}) promises that
   * the DR data center has all data, which is known only once every region has reported that it has
   * caught up.
   */
  private static final DrAutoSync.Change CATCH_UP =
      new DrAutoSync.Change(DRAutoSyncState.SYNC_RECOVER, List.of());

  /** Persists the state. May block. */
  public interface Storage {
    /** The last saved state, or null. */
    byte @Nullable [] load();

    /** Returns once the state is durable. */
    void save(byte[] state);
  }

  private final Clock clock;
  private final Storage storage;
  private final LongSupplier ids;
  private final long startNanos;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<Long, StoreDRAutoSyncStatus> reported = new ConcurrentHashMap<>();
  private ReplicationModeConfig config;
  private DrState state = DrState.NONE;
  private RecoverProgress progress = new RecoverProgress(0);
  private volatile ReplicationStatus status;

  /**
   * Loads the state; blocks on the replicated store.
   *
   * @param ids allocates state IDs; may block
   */
  public ReplicationMode(
      Clock clock, Storage storage, LongSupplier ids, ReplicationModeConfig config) {
    this.clock = clock;
    this.storage = storage;
    this.ids = ids;
    this.startNanos = clock.monotonicNanos();
    this.config = config;
    if (config.isDrAutoSync()) {
      byte[] stored = storage.load();
      if (stored == null) {
        change(CATCH_UP);
      } else {
        state = parse(stored);
        progress = new RecoverProgress(state.stateId());
      }
    }
    this.status = describe();
  }

  private static DrState parse(byte[] stored) {
    try {
      return DrState.fromJson(JSON.readValue(stored, OBJECT));
    } catch (JacksonException | IllegalArgumentException | DateTimeException e) {
      throw new CorruptionException("PD:json:ErrJSONUnmarshal", "replication mode state", e);
    }
  }

  /** The status sent to stores. Thread-safe. */
  public ReplicationStatus status() {
    return status;
  }

  /** Whether region splits are paused. Thread-safe. */
  public boolean isSplitPaused() {
    return status.getDrAutoSync().getPauseRegionSplit();
  }

  /** Records the state that a store reported. Thread-safe. */
  public void onStoreStatus(long storeId, StoreDRAutoSyncStatus storeStatus) {
    reported.put(storeId, storeStatus);
  }

  public void onConfigChange(ReplicationModeConfig changed) {
    lock.lock();
    try {
      boolean turnedOn = changed.isDrAutoSync() && !config.isDrAutoSync();
      config = changed;
      if (turnedOn) {
        change(CATCH_UP);
      }
      status = describe();
    } finally {
      lock.unlock();
    }
  }

  /** Makes the next state transition, if there is one. */
  public void tick(ClusterImage image) {
    lock.lock();
    try {
      if (!config.isDrAutoSync()) {
        return;
      }
      SiteView sites = SiteView.of(image, config.drAutoSync());
      if (clock.monotonicNanos() - startNanos < STARTUP_GRACE_NANOS && !mustLeaveSync(sites)) {
        return;
      }
      if (sites.hasCorruptSite()) {
        progress = new RecoverProgress(state.stateId());
      } else if (state.state() == DRAutoSyncState.SYNC_RECOVER
          && DrAutoSync.allAcknowledged(sites.up(), state, reported)) {
        progress.advance(image, config.drAutoSync());
      }
      DrAutoSync.Change next =
          DrAutoSync.next(
              state,
              config.drAutoSync(),
              new DrAutoSync.Inputs(sites, reported, progress.isComplete(), clock.wallMillis()));
      if (next != null) {
        change(next);
        status = describe();
      }
    } finally {
      lock.unlock();
    }
  }

  private boolean mustLeaveSync(SiteView sites) {
    return state.state() == DRAutoSyncState.SYNC
        && sites.hasCorruptSite()
        && sites.canSync(config.drAutoSync());
  }

  private void change(DrAutoSync.Change change) {
    DrState next =
        new DrState(change.state(), ids.getAsLong(), change.stores(), clock.wallMillis());
    storage.save(JSON.writeValueAsBytes(next.toJson()));
    LOG.atInfo()
        .addKeyValue("old_state", state)
        .addKeyValue("new_state", next)
        .log("DR auto-sync state changed");
    state = next;
    progress = new RecoverProgress(next.stateId());
  }

  private ReplicationStatus describe() {
    ReplicationStatus.Builder builder = ReplicationStatus.newBuilder();
    if (!config.isDrAutoSync()) {
      return builder.setMode(io.rutile.proto.replicationmodepb.ReplicationMode.MAJORITY).build();
    }
    DrAutoSyncConfig dr = config.drAutoSync();
    return builder
        .setMode(io.rutile.proto.replicationmodepb.ReplicationMode.DR_AUTO_SYNC)
        .setDrAutoSync(
            DRAutoSync.newBuilder()
                .setLabelKey(dr.labelKey())
                .setState(state.state())
                .setStateId(state.stateId())
                .setWaitSyncTimeoutHint(SYNC_TIMEOUT_HINT_SECONDS)
                .addAllAvailableStores(state.availableStores())
                .setPauseRegionSplit(
                    dr.pauseRegionSplit() && state.state() != DRAutoSyncState.SYNC))
        .build();
  }

  /** Whether the DR data center is guaranteed to have every acknowledged commit. */
  private static boolean isAcidConsistent(DRAutoSyncState state) {
    return state == DRAutoSyncState.SYNC || state == DRAutoSyncState.ASYNC_WAIT;
  }

  /** The status as the HTTP API shows it. */
  public Map<String, Object> show() {
    lock.lock();
    try {
      Map<String, Object> dr = new LinkedHashMap<>();
      boolean on = config.isDrAutoSync();
      dr.put("label_key", on ? config.drAutoSync().labelKey() : "");
      dr.put("state", on ? state.stateName() : "");
      if (on) {
        dr.put("state_id", state.stateId());
      }
      dr.put("acid_consistent", on && isAcidConsistent(state.state()));
      if (on && state.state() == DRAutoSyncState.SYNC_RECOVER) {
        dr.put("total_regions", progress.total());
        dr.put("synced_regions", progress.recovered());
        dr.put("recover_progress", progress.fraction());
      }
      Map<String, Object> json = new LinkedHashMap<>();
      json.put("mode", config.replicationMode());
      json.put("dr-auto-sync", dr);
      return json;
    } finally {
      lock.unlock();
    }
  }
}
