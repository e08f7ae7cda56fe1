package io.rutile.pd.monitor;

import io.rutile.dashboard.DashboardJson;
import io.rutile.dashboard.Vitals;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.monitor.Fetcher.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Judges one store from probes of its status port and from its heartbeats.
 *
 * <p>Heartbeats are ten seconds apart, so only the probe can notice a failure quickly. But a
 * firewall or a wrong address silences the probe too. A heartbeat that arrives while the probe is
 * silent reveals that, and the store is then judged by its heartbeats alone until it answers again.
 * Any HTTP reply counts as an answer, since TiKV and earlier releases have no vitals.
 *
 * <p>Owned by: the health check's thread.
 */
final class StoreWatch {
  private static final long DISCONNECT_TICKS = StoreInfo.DISCONNECT_NANOS / Probe.TICK.toNanos();

  /** A disk is slow if slow writes fill half the time that this many vitals span. */
  private static final int DISK_SAMPLES = 4;

  private static final long STALL_MILLIS = 2_000;

  /** One heartbeat with a high slow score may have caught a brief stall. */
  private static final int SLOW_HEARTBEATS = 2;

  private record DiskSample(long tick, long slowWriteMillis) {}

  private final @Nullable Probe probe;
  private final Deque<DiskSample> diskSamples = new ArrayDeque<>();
  private StoreInfo store;
  private @Nullable Vitals vitals;
  private long ticks;
  private long heartbeatTick;
  private long slowHeartbeats;
  private long servingSinceTick;
  private boolean hasAnswered;
  private boolean isJoining;
  private boolean probeIsBlind;

  /**
   * @param statusUrl empty for a store without a status port
   * @param isNew whether it first registered with this PD leader
   */
  StoreWatch(StoreInfo store, Fetcher fetcher, String statusUrl, boolean isNew) {
    this.store = store;
    this.isJoining = isNew;
    this.probe = statusUrl.isEmpty() ? null : new Probe(fetcher, statusUrl + Vitals.PATH);
  }

  void tick(StoreInfo current) {
    ticks++;
    boolean heartbeat = current.heardNanos() != store.heardNanos();
    store = current;
    if (heartbeat) {
      heartbeatTick = ticks;
      slowHeartbeats = store.isSlow() ? slowHeartbeats + 1 : 0;
    }
    if (probe != null) {
      probe.tick(this::receive);
    }
    if (hasAnswered ? heartbeat && isProbeSilent() : probe == null || store.hasReported()) {
      probeIsBlind = true;
    }
    if (isProbeSilent()) {
      vitals = null;
      diskSamples.clear();
    }
    if (isProbeSilent() || isStarting()) {
      servingSinceTick = ticks;
    }
  }

  private boolean receive(Reply reply) {
    Vitals read =
        reply.status() == 200 ? DashboardJson.read(reply.body(), Vitals.class).orElse(null) : null;
    if (read != null && read.storeId() != 0 && read.storeId() != store.id()) {
      return false;
    }
    hasAnswered = true;
    probeIsBlind = false;
    vitals = read;
    isJoining &= isStarting();
    if (read != null) {
      diskSamples.add(new DiskSample(ticks, read.slowWriteMillis()));
      if (diskSamples.size() > DISK_SAMPLES) {
        diskSamples.removeFirst();
      }
    }
    return true;
  }

  /**
   * @param probesWork whether any store has answered. If so, a store that is silent from the start
   *     has more likely failed along with the previous PD leader than been firewalled.
   */
  StoreCondition condition(boolean probesWork) {
    long limit = probesWork && !probeIsBlind ? Probe.SILENT_TICKS : DISCONNECT_TICKS;
    if (Math.min(probeSilence(), ticks - heartbeatTick) >= limit) {
      return StoreCondition.DOWN;
    }
    if (!hasAnswered && !store.hasReported()) {
      return StoreCondition.UNKNOWN;
    }
    if (isStarting()) {
      // The first start of a cluster is not an outage.
      return isJoining ? StoreCondition.UNKNOWN : StoreCondition.STARTING;
    }
    if (vitals != null && vitals.diskStallMillis() >= STALL_MILLIS) {
      return StoreCondition.DISK_STALLED;
    }
    return hasSlowWrites() || slowHeartbeats >= SLOW_HEARTBEATS
        ? StoreCondition.DISK_SLOW
        : StoreCondition.UP;
  }

  private boolean isStarting() {
    return vitals != null && vitals.storeId() == 0;
  }

  /** Slow writes must recur: one long fsync is normal on a busy disk. */
  boolean hasSlowWrites() {
    if (diskSamples.stream().map(DiskSample::slowWriteMillis).distinct().count() < DISK_SAMPLES - 1
        || diskSamples.size() < DISK_SAMPLES) {
      return false;
    }
    DiskSample first = diskSamples.getFirst();
    DiskSample last = diskSamples.getLast();
    long spanMillis = (last.tick - first.tick) * Probe.TICK.toMillis();
    return 2 * (last.slowWriteMillis - first.slowWriteMillis) >= spanMillis;
  }

  private long probeSilence() {
    return probe == null ? ticks : probe.silentTicks();
  }

  private boolean isProbeSilent() {
    return probeSilence() >= Probe.SILENT_TICKS;
  }

  StoreInfo store() {
    return store;
  }

  Optional<Vitals> vitals() {
    return Optional.ofNullable(vitals);
  }

  boolean hasAnswered() {
    return hasAnswered;
  }

  /** Whether it sends heartbeats, but its status port has long been unreachable. */
  boolean isStatusPortBlocked() {
    return probe != null && probeIsBlind && probeSilence() >= DISCONNECT_TICKS;
  }

  /** Whether it has long been answering probes without sending a heartbeat. */
  boolean lacksHeartbeats() {
    return ticks - Math.max(heartbeatTick, servingSinceTick) > DISCONNECT_TICKS;
  }

  /** Why the probe is silent; empty without a status port. */
  List<String> probeFailure() {
    return probe == null ? List.of() : List.of(probe.failure());
  }
}
