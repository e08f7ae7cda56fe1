package io.rutile.raft.core;

import java.util.ArrayDeque;
import java.util.List;

/**
 * A leader lease: the time until which a leader may serve reads without contacting a quorum (Raft
 * thesis 6.4.1). Stores, PD and the simulator all use it.
 *
 * <p>With pre-vote and check-quorum, a voter that has received a message from this leader neither
 * votes nor campaigns for an election timeout. This is the <em>vote embargo</em>. The lease is
 * therefore measured from <em>before</em> that message was sent, on a clock that keeps running
 * while the process is paused. It is shorter than the election timeout, to allow for clock drift.
 *
 * <p>The lease is extended when a quorum acknowledges a heartbeat round (one numbered broadcast of
 * heartbeats), or when one of this leader's own proposals commits. A sole voter needs no renewals.
 *
 * <p>If voters may end their embargo early, the lease is also limited by {@link LeaseBound}s:
 * deadlines that expire before any voter can do so. Such a lease also stays valid beyond its
 * nominal length, for as long as all its bounds report that the voters still withhold their votes.
 *
 * <p>Threads: any thread may call {@link #isValidAt}; only the thread that owns the node may call
 * the other methods.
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

  /**
   * The send time of the last message that a quorum acknowledged. Meaningful only while {@code
   * expiryNanos} is set.
   */
  private volatile long confirmedNanos;

  private volatile LeaseBound[] bounds = {};
  private List<Long> ignoredPeers = List.of();
  private long validFromNanos = NONE;
  private boolean revoked;
  private boolean soleVoter;

  /** Creates a lease that is not valid yet. */
  public LeaderLease(long term, long lengthNanos) {
    this.term = term;
    this.lengthNanos = lengthNanos;
  }

  /**
   * The longest safe lease. The embargo lasts {@code electionTicks} ticks, the first of which may
   * come at once, and a voter's clock may be 10% fast.
   */
  public static long length(int electionTicks, long tickNanos) {
    return tickNanos * (electionTicks - 1) / 10 * 9;
  }

  /** Sets the lease length, which takes effect at the next renewal. */
  public void setLength(long nanos) {
    lengthNanos = nanos;
  }

  public long term() {
    return term;
  }

  /**
   * Whether the lease is valid. Reads the bounds twice, so that the expiry is never checked against
   * older or newer bounds.
   */
  public boolean isValidAt(long nowNanos) {
    LeaseBound[] currentBounds = bounds;
    long expiry = expiryNanos;
    boolean expired = nowNanos - expiry >= 0;
    boolean valid = expiry != NONE && (!expired || currentBounds.length > 0);
    for (LeaseBound bound : currentBounds) {
      valid &=
          bound.isValidAt(nowNanos)
              && (!expired || bound.prolongs(confirmedNanos, lengthNanos, nowNanos));
    }
    return valid && currentBounds == bounds;
  }

  /**
   * Ends the lease, and sets the conditions for renewing it.
   *
   * @param newBounds the bounds; the lease is never valid past any of them
   * @param ignored the peers whose responses do not extend the lease
   * @param fromNanos the earliest send time of a message that can extend the lease
   */
  public void resetBounds(List<LeaseBound> newBounds, List<Long> ignored, long fromNanos) {
    expiryNanos = NONE;
    bounds = newBounds.toArray(LeaseBound[]::new);
    ignoredPeers = ignored;
    ignoreBefore(fromNanos);
  }

  private void ignoreBefore(long nanos) {
    if (validFromNanos == NONE || nanos - validFromNanos > 0) {
      validFromNanos = nanos;
    }
  }

  /**
   * Records a heartbeat round; see {@link Ready#heartbeatRound()}.
   *
   * @param sentNanos a time before {@link RaftNode#ready()} was called
   */
  public void onRoundSent(long number, long sentNanos) {
    rounds.add(new Round(number, sentNanos));
  }

  /**
   * Extends or revokes the lease according to the node's progress. The node must be the leader of
   * this lease's term.
   */
  public void onProgress(RaftNode node, long nowNanos) {
    if (node.isLeaseRevoked()) {
      revoke();
      return;
    }
    if (revoked) {
      revoked = false;
      ignoreBefore(nowNanos);
    }
    if (node.elections().isOnlyVoter()) {
      soleVoter = true;
      expiryNanos = nowNanos + UNLIMITED;
    } else if (soleVoter) {
      soleVoter = false;
      expiryNanos = NONE;
    }
    if (!rounds.isEmpty()) {
      processConfirmedRounds(
          ignoredPeers.isEmpty() ? node.confirmedRound() : node.confirmedRoundWithout(ignoredPeers),
          nowNanos);
    }
  }

  private void processConfirmedRounds(long confirmed, long nowNanos) {
    while (!rounds.isEmpty() && rounds.getFirst().number() <= confirmed) {
      extend(rounds.removeFirst().sentNanos());
    }
    while (!rounds.isEmpty() && nowNanos - rounds.getFirst().sentNanos() > lengthNanos) {
      rounds.removeFirst(); // The round is too old to extend the lease.
    }
  }

  /**
   * Extends the lease after one of this leader's proposals commits. Does nothing while some peers
   * are ignored, since they may have been part of the quorum.
   */
  public void onCommitted(RaftNode node, long proposedNanos) {
    if (!node.isLeaseRevoked() && ignoredPeers.isEmpty()) {
      extend(proposedNanos);
    }
  }

  private void extend(long sentNanos) {
    if (revoked || (validFromNanos != NONE && sentNanos - validFromNanos < 0)) {
      return;
    }
    long until = sentNanos + lengthNanos;
    long expiry = expiryNanos;
    if (expiry == NONE || until - expiry > 0) {
      confirmedNanos = sentNanos;
      expiryNanos = until;
    }
  }

  /** Ends the lease at once. Messages that were already sent do not renew it. */
  public void revoke() {
    revoked = true;
    expiryNanos = NONE;
  }
}
