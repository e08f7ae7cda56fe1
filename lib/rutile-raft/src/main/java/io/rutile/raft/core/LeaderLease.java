package io.rutile.raft.core;

import java.util.ArrayDeque;
import java.util.List;

/**
 * The time until which the leader of a term may read and act without asking its group (thesis
 * 6.4.1). Stores, PD and the simulator keep it in this form.
 *
 * <p>A quorum that has heard of this leader after some moment will neither vote for another nor let
 * itself be elected until an election timeout later (pre-vote and check-quorum hold). So the lease
 * runs from a moment <em>before</em> the confirmed message left, on a clock that goes on while the
 * process stands still, for less than the election timeout; the difference covers clocks that run
 * at different rates.
 *
 * <p>Two kinds of evidence extend it: a heartbeat round that a quorum answered, and an own proposal
 * that was committed. An only voter needs none.
 *
 * <p>Where voters may end their embargo early, the lease {@linkplain #restOn rests on} bounds that
 * end before they do. It then outlasts its length for as long as all bounds report that the
 * embargoes hold.
 *
 * <p>Threads: {@link #validAt} is for any thread, all else for the one that owns the node.
 */
public final class LeaderLease {
  private static final long NONE = Long.MIN_VALUE;

  /** Longer than any process runs. */
  private static final long UNLIMITED = Long.MAX_VALUE / 2;

  private record Round(long number, long sentNanos) {}

  private final long term;
  private volatile long lengthNanos;
  private final ArrayDeque<Round> rounds = new ArrayDeque<>(1);
  private volatile long expiryNanos = NONE;

  /** When the last confirmed message was sent. Meaningful only while there is an expiry. */
  private volatile long confirmedNanos;

  private volatile LeaseBound[] bounds = {};
  private List<Long> uncounted = List.of();
  private long validFromNanos = NONE;
  private boolean revoked;
  private boolean alone;

  /** A lease that is not valid yet. */
  public LeaderLease(long term, long lengthNanos) {
    this.term = term;
    this.lengthNanos = lengthNanos;
  }

  /**
   * How long a leader may count on having been heard. Voters hold still for {@code electionTicks}
   * ticks, the first of which may come at once; and their clocks may be faster by a tenth.
   */
  public static long length(int electionTicks, long tickNanos) {
    return tickNanos * (electionTicks - 1) / 10 * 9;
  }

  /** Counts from the next message on that renews the lease. */
  public void setLength(long nanos) {
    lengthNanos = nanos;
  }

  /** The leadership that it belongs to. */
  public long term() {
    return term;
  }

  /** The bounds are read twice, so that an expiry is never paired with bounds of another time. */
  public boolean validAt(long nowNanos) {
    LeaseBound[] limits = bounds;
    long held = expiryNanos;
    boolean expired = nowNanos - held >= 0;
    boolean valid = held != NONE && (!expired || limits.length > 0);
    for (LeaseBound limit : limits) {
      valid &=
          limit.validAt(nowNanos)
              && (!expired || limit.prolongs(confirmedNanos, lengthNanos, nowNanos));
    }
    return valid && limits == bounds;
  }

  /**
   * Ends the lease, and sets the terms on which it is renewed.
   *
   * @param limits the lease is never valid past any of them
   * @param ignored peers whose answers do not extend the lease
   * @param fromNanos messages sent before this time do not extend it
   */
  public void restOn(List<LeaseBound> limits, List<Long> ignored, long fromNanos) {
    expiryNanos = NONE;
    bounds = limits.toArray(LeaseBound[]::new);
    uncounted = ignored;
    ignoreBefore(fromNanos);
  }

  private void ignoreBefore(long nanos) {
    if (validFromNanos == NONE || nanos - validFromNanos > 0) {
      validFromNanos = nanos;
    }
  }

  /**
   * A round of heartbeats is about to leave, see {@link Ready#heartbeatRound()}.
   *
   * @param sentNanos a moment before {@link RaftNode#ready()} was called
   */
  public void onRoundSent(long number, long sentNanos) {
    rounds.add(new Round(number, sentNanos));
  }

  /** Looks at what the node, which leads in this term, has learnt since. */
  public void onProgress(RaftNode node, long nowNanos) {
    if (node.leaseRevoked()) {
      revoke();
      return;
    }
    if (revoked) {
      revoked = false;
      ignoreBefore(nowNanos);
    }
    if (node.elections().isOnlyVoter()) {
      alone = true;
      expiryNanos = nowNanos + UNLIMITED;
    } else if (alone) {
      alone = false;
      expiryNanos = NONE;
    }
    if (!rounds.isEmpty()) {
      takeRounds(
          uncounted.isEmpty() ? node.confirmedRound() : node.confirmedRoundWithout(uncounted),
          nowNanos);
    }
  }

  private void takeRounds(long confirmed, long nowNanos) {
    while (!rounds.isEmpty() && rounds.getFirst().number() <= confirmed) {
      extend(rounds.removeFirst().sentNanos());
    }
    while (!rounds.isEmpty() && nowNanos - rounds.getFirst().sentNanos() > lengthNanos) {
      rounds.removeFirst(); // too old to extend anything
    }
  }

  /**
   * A proposal that this leader made at {@code proposedNanos} was committed. That proves nothing
   * while some peers are ignored, since they may have been part of the quorum.
   */
  public void onCommitted(RaftNode node, long proposedNanos) {
    if (!node.leaseRevoked() && uncounted.isEmpty()) {
      extend(proposedNanos);
    }
  }

  private void extend(long sentNanos) {
    if (revoked || (validFromNanos != NONE && sentNanos - validFromNanos < 0)) {
      return;
    }
    long until = sentNanos + lengthNanos;
    long held = expiryNanos;
    if (held == NONE || until - held > 0) {
      confirmedNanos = sentNanos;
      expiryNanos = until;
    }
  }

  /** Ends the lease at once. What was sent before does not renew it. */
  public void revoke() {
    revoked = true;
    expiryNanos = NONE;
  }
}
