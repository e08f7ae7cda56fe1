package io.rutile.store.disk;

/** Whether the store is fit to lead regions, as of its last health check. Thread-safe. */
public final class StoreHealth {
  /** PD and clients avoid a store whose slow score is at least this high. */
  private static final int SLOW = 80;

  /**
   * The store's condition, from best to worst. A store that is not {@link #HEALTHY} declines leader
   * transfers, except urgent ones.
   */
  public enum Condition {
    HEALTHY,
    /** Catching up and warming up, after a restart or one of the conditions below. */
    RECOVERING,
    /** PD is unreachable, so leaders are transferred to stores that can reach it. */
    WITHOUT_PD,
    /** A disk write has exceeded the stall timeout, so active regions' leaders are transferred. */
    STALLED,
    /**
     * The disk has not responded for several stall timeouts, so all leaders are transferred away.
     */
    HUNG;

    public boolean isDiskStalled() {
      return this == STALLED || this == HUNG;
    }
  }

  /** The overall state of the store's disks, which PD and the dashboard report unchanged. */
  public enum DiskStatus {
    OK,
    SLOW,
    STALLED
  }

  private final DiskActivity disk;
  private volatile Condition condition = Condition.HEALTHY;
  private volatile boolean reachable = true;
  private volatile boolean stopping;

  public StoreHealth(DiskActivity disk) {
    this.disk = disk;
  }

  public DiskActivity disk() {
    return disk;
  }

  public Condition condition() {
    return condition;
  }

  public void setCondition(Condition changed) {
    condition = changed;
  }

  /**
   * Whether the store's server accepts Raft messages. Until then, the store cannot leave the {@link
   * Condition#RECOVERING} state.
   */
  public boolean isReachable() {
    return reachable;
  }

  public void setReachable(boolean reachable) {
    this.reachable = reachable;
  }

  /** Whether the store is transferring its leaders before a shutdown. */
  public boolean isStopping() {
    return stopping;
  }

  public void markStopping() {
    stopping = true;
  }

  public DiskStatus diskStatus() {
    if (condition.isDiskStalled()) {
      return DiskStatus.STALLED;
    }
    return disk.hasRecurringSlowWrites() || disk.slowScore() >= SLOW
        ? DiskStatus.SLOW
        : DiskStatus.OK;
  }

  /**
   * Returns the slow score, from 1 (healthy) to 100. A disk stall raises it at once, but only
   * sustained slowness raises it to 100, at which PD keeps leaders away from the store for half an
   * hour.
   */
  public int slowScore() {
    return Math.max(condition.isDiskStalled() ? SLOW : 1, disk.slowScore());
  }
}
