package io.rutile.meta;

/**
 * One member's view of the PD group's leadership.
 *
 * @param leaderId the leader, or 0 if unknown
 * @param term the current Raft term
 * @param serving whether this member is the leader and has applied every entry of earlier terms
 */
public record Leadership(long leaderId, long term, boolean serving) {
  public static final Leadership NONE = new Leadership(0, 0, false);
}
