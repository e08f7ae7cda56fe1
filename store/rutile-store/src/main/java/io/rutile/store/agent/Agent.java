package io.rutile.store.agent;

/**
 * Something with its own state and one owner at a time. {@link #turn} does what there is to do and
 * returns; it may block on the disk when the agent is made for that, never on another agent.
 */
public interface Agent extends AutoCloseable {
  String name();

  Mailbox<?> mailbox();

  /**
   * Whether the next turn should wait for other agents of its {@link Crew}, until {@link
   * #nextTurnNanos} at the latest. Only a turn starts such a wait. Any thread may ask.
   */
  default boolean lingers() {
    return false;
  }

  /** Does some or all of what is due. Returns whether anything was. */
  boolean turn();

  /** Monotonic time at which a turn is due although nothing arrives; Long.MAX_VALUE for never. */
  default long nextTurnNanos() {
    return Long.MAX_VALUE;
  }

  /** After the last turn: gives back what the agent holds. */
  @Override
  default void close() {}
}
