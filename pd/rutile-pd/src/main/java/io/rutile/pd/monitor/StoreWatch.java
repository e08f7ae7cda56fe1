package io.rutile.pd.monitor;

import io.rutile.dashboard.DashboardJson;
import io.rutile.dashboard.Vitals;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.monitor.Fetcher.Reply;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Assesses one store's health from probes of its status port and from its heartbeats.
 *
 * <p>Heartbeats are ten seconds apart, so only the probe can detect a failure quickly. But a
 * firewall or a wrong address also makes the probe fail. If a heartbeat arrives while the probe
 * gets no response, only heartbeats are used until the store responds to a probe again. Any HTTP
 * response counts, since TiKV and earlier releases do not serve the {@link Vitals} page that the
 * probe requests. If a store does not report the state of its disks, its slow score is used.
 *
 * <p>Owned by: the health check's thread.
 */
final class StoreWatch {
  private static final long DISCONNECT_TICKS = StoreInfo.DISCONNECT_NANOS / Probe.TICK.toNanos();

  /**
   * The consecutive slow heartbeats after which a disk counts as slow. A single one may be due to a
   * brief stall.
   */
  private static final int SLOW_HEARTBEATS = 2;

  private final @Nullable Probe probe;
  private final CorruptionWatch corruption = new CorruptionWatch();
  private StoreInfo store;
  private @Nullable Vitals vitals;
  private long ticks;
  private long heartbeatTick;
  private long slowHeartbeats;
  private long servingSinceTick;
  private boolean hasResponded;
  private boolean isJoining;
  private boolean probeUnreliable;

  /**
   * @param statusUrl the URL of the store's status port, or empty if it has none
   * @param isNew whether the store first registered with this PD leader
   */
  StoreWatch(StoreInfo store, Fetcher fetcher, String statusUrl, boolean isNew) {
    this.store = store;
    this.isJoining = isNew;
    this.probe = statusUrl.isEmpty() ? null : new Probe(fetcher, statusUrl + Vitals.PATH);
  }

  void tick(StoreInfo current) {
    ticks++;
    boolean heartbeat = current.lastHeartbeatNanos() != store.lastHeartbeatNanos();
    store = current;
    if (heartbeat) {
      heartbeatTick = ticks;
      slowHeartbeats = store.isSlow() ? slowHeartbeats + 1 : 0;
    }
    if (probe != null) {
      probe.tick(this::receive);
    }
    if (hasResponded ? heartbeat && isProbeSilent() : probe == null || store.hasReported()) {
      probeUnreliable = true;
    }
    if (isProbeSilent()) {
      vitals = null;
    }
    corruption.tick(
        store.stats().getDamagedRegionsIdCount(),
        vitals().map(Vitals::corruption).orElse(List.of()));
    if (isProbeSilent() || isStarting()) {
      servingSinceTick = ticks;
    }
  }

  private boolean receive(Reply reply) {
    Vitals parsed =
        reply.status() == 200 ? DashboardJson.read(reply.body(), Vitals.class).orElse(null) : null;
    if (parsed != null && parsed.storeId() != 0 && parsed.storeId() != store.id()) {
      return false;
    }
    hasResponded = true;
    probeUnreliable = false;
    vitals = parsed;
    isJoining &= isStarting();
    return true;
  }

  /**
   * Returns the store's current condition.
   *
   * @param anyStoreResponded whether any store has responded to a probe. If so, a store that has
   *     never responded is more likely to have failed together with the previous PD leader than to
   *     be behind a firewall.
   */
  StoreCondition condition(boolean anyStoreResponded) {
    long limit = anyStoreResponded && !probeUnreliable ? Probe.SILENT_TICKS : DISCONNECT_TICKS;
    if (Math.min(probeSilentTicks(), ticks - heartbeatTick) >= limit) {
      return StoreCondition.DOWN;
    }
    if (!hasResponded && !store.hasReported()) {
      return StoreCondition.UNKNOWN;
    }
    if (isStarting()) {
      // The first start of a cluster is not an outage.
      return isJoining ? StoreCondition.UNKNOWN : StoreCondition.STARTING;
    }
    Vitals.Disk disk = vitals == null ? null : vitals.disk();
    return switch (disk) {
      case OK -> StoreCondition.UP;
      case SLOW -> StoreCondition.DISK_SLOW;
      case STALLED -> StoreCondition.DISK_STALLED;
      case null -> slowHeartbeats >= SLOW_HEARTBEATS ? StoreCondition.DISK_SLOW : StoreCondition.UP;
    };
  }

  private boolean isStarting() {
    return vitals != null && vitals.storeId() == 0;
  }

  private long probeSilentTicks() {
    return probe == null ? ticks : probe.silentTicks();
  }

  private boolean isProbeSilent() {
    return probeSilentTicks() >= Probe.SILENT_TICKS;
  }

  StoreInfo store() {
    return store;
  }

  Optional<Vitals> vitals() {
    return Optional.ofNullable(vitals);
  }

  CorruptionWatch corruption() {
    return corruption;
  }

  boolean hasResponded() {
    return hasResponded;
  }

  /** Whether the store sends heartbeats, but its status port has long been unreachable. */
  boolean isStatusPortBlocked() {
    return probe != null && probeUnreliable && probeSilentTicks() >= DISCONNECT_TICKS;
  }

  /** Whether the store has long been responding to probes without sending a heartbeat. */
  boolean lacksHeartbeats() {
    return ticks - Math.max(heartbeatTick, servingSinceTick) > DISCONNECT_TICKS;
  }

  /** Describes why the probe is failing; empty if the store has no status port. */
  List<String> probeFailure() {
    return probe == null ? List.of() : List.of(probe.failure());
  }
}
