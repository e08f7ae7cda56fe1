package io.rutile.store.agent;

/** Tells a simulator when a store's agents need no turn: until mail arrives or a timer is due. */
public final class IdleAgents {
  private long untilNanos = Long.MIN_VALUE;

  public void watch(Agent agent) {
    agent.mailbox().onMail(() -> untilNanos = Long.MIN_VALUE);
  }

  /** Call it before the turns, so that mail which they send cancels it. */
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
