package io.rutile.store.agent;

/**
 * Tracks how long a simulator can skip a store's agents: until a command arrives or a timer is due.
 */
public final class IdleAgents {
  private long untilNanos = Long.MIN_VALUE;

  public void watch(Agent agent) {
    agent.mailbox().setWakeupListener(() -> untilNanos = Long.MIN_VALUE);
  }

  /** Call before running the agents, so that any command they send cancels the idle period. */
  public void expectIdle() {
    untilNanos = Long.MAX_VALUE;
  }

  public void wakeAt(long nanos) {
    untilNanos = Math.min(untilNanos, nanos);
  }

  public long untilNanos() {
    return untilNanos;
  }
}
