package io.rutile.store.agent;

/**
 * An actor: private state and a mailbox, run by one thread at a time. {@link #runOnce} does pending
 * work and returns. It may block on the disk if that is the agent's job, but never on another
 * agent.
 */
public interface Agent extends AutoCloseable {
  String name();

  Mailbox<?> mailbox();

  /**
   * Whether the next iteration should be delayed until other agents of its {@link AgentPool} have
   * made progress, or until {@link #nextRunNanos} at the latest. The result can change from false
   * to true only during this agent's own iteration. Thread-safe.
   */
  default boolean shouldLinger() {
    return false;
  }

  /** Runs one iteration. Returns whether there was any work. */
  boolean runOnce();

  /**
   * The monotonic time at which an iteration is due even without new commands, or {@code
   * Long.MAX_VALUE} for never.
   */
  default long nextRunNanos() {
    return Long.MAX_VALUE;
  }

  /** Releases the agent's resources after its last iteration. */
  @Override
  default void close() {}
}
