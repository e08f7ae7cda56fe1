package io.rutile.pd.monitor;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Remembers the corruption that one store reports. A repair may take only seconds, but the disk
 * stays suspect, so the corruption is shown for a day.
 *
 * <p>Owned by: the health check's thread.
 */
final class CorruptionWatch {
  private static final long RETENTION_TICKS = Duration.ofDays(1).dividedBy(Probe.TICK);

  /**
   * How long corruption may last without progress before the repair counts as stuck. A working
   * repair removes the next corrupt replica well within this time, unless PD rejects the removal.
   */
  private static final long STUCK_TICKS = Duration.ofMinutes(5).dividedBy(Probe.TICK);

  private static final int MAX_CAUSES = 8;

  enum State {
    NONE,
    REPAIRING,
    STUCK,
    REPAIRED
  }

  private final Set<String> causes = new LinkedHashSet<>();
  private int lastReplicas;
  private long corruptTicks;
  private long healthyTicks = RETENTION_TICKS;

  /**
   * Records one health check.
   *
   * @param replicas the number of replicas that the store's last heartbeat listed as corrupt
   * @param reported the causes of corruption that the store's status port reports
   */
  void tick(int replicas, List<String> reported) {
    boolean corrupt = replicas > 0 || !reported.isEmpty();
    if (replicas < lastReplicas) {
      corruptTicks = 0;
    }
    lastReplicas = replicas;
    corruptTicks = corrupt ? corruptTicks + 1 : 0;
    healthyTicks = corrupt ? 0 : healthyTicks + 1;
    if (healthyTicks >= RETENTION_TICKS) {
      causes.clear();
    }
    for (String cause : reported) {
      if (causes.size() < MAX_CAUSES) {
        causes.add(cause);
      }
    }
  }

  State state() {
    if (corruptTicks > 0) {
      return corruptTicks >= STUCK_TICKS ? State.STUCK : State.REPAIRING;
    }
    return healthyTicks < RETENTION_TICKS ? State.REPAIRED : State.NONE;
  }

  /** Marks this store as suspect, because it replaces a corrupt store. */
  void markSuspect() {
    healthyTicks = 0;
  }

  List<String> causes() {
    return List.copyOf(causes);
  }
}
