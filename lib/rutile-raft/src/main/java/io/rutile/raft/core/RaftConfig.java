package io.rutile.raft.core;

import java.util.random.RandomGenerator;

/**
 * The configuration of a Raft node. Immutable; the defaults are TiKV's.
 *
 * @param id this peer's ID; must not be 0
 * @param electionTicks the ticks without a leader message after which a follower may start an
 *     election. Until then it also grants no vote, which leases rely on
 * @param minElectionTicks the lower bound, inclusive, of the randomized election timeout; at least
 *     {@code electionTicks}
 * @param maxElectionTicks the upper bound, exclusive, of the randomized election timeout
 * @param heartbeatTicks the leader's heartbeat interval; less than {@code electionTicks}
 * @param applied the state machine's applied index
 * @param maxSizePerMessage the maximum bytes of entries in one append; one entry is always allowed
 * @param maxInflightMessages the maximum number of appends in flight to one peer
 * @param maxInflightBytes the maximum bytes in flight to one peer; one append is always allowed
 * @param maxUncommittedSize the maximum bytes of uncommitted proposals on the leader; one proposal
 *     is always allowed
 * @param maxCommittedSizePerReady the maximum bytes of committed entries in one Ready; one entry is
 *     always allowed
 * @param preVote whether to run a pre-vote before raising the term (thesis 9.6)
 * @param checkQuorum whether a leader steps down if no quorum responds for an election timeout, and
 *     followers with a live leader ignore vote requests (thesis 6.2)
 * @param skipBroadcastCommit whether to skip appends that only announce a new commit index
 * @param mayBeBoundByLease whether this peer may have acknowledged a leader before its process
 *     stopped. It then grants no vote for the first election timeout, since the leader may still
 *     hold a lease that relies on it. False for a peer that never ran
 * @param priority the election priority. Peers vote for a lower-priority candidate only if its log
 *     is longer or it is the target of a leader transfer
 * @param random the source of election jitter, owned by the node's thread
 */
public record RaftConfig(
    long id,
    int electionTicks,
    int minElectionTicks,
    int maxElectionTicks,
    int heartbeatTicks,
    long applied,
    long maxSizePerMessage,
    int maxInflightMessages,
    long maxInflightBytes,
    long maxUncommittedSize,
    long maxCommittedSizePerReady,
    boolean preVote,
    boolean checkQuorum,
    boolean skipBroadcastCommit,
    boolean mayBeBoundByLease,
    long priority,
    RandomGenerator random) {

  public static final long NO_LIMIT = Long.MAX_VALUE;

  public RaftConfig {
    require(id != 0, "id must not be 0");
    require(heartbeatTicks > 0, "heartbeatTicks must be positive");
    require(electionTicks > heartbeatTicks, "electionTicks must be greater than heartbeatTicks");
    require(minElectionTicks >= electionTicks, "minElectionTicks must be at least electionTicks");
    require(
        maxElectionTicks > minElectionTicks,
        "maxElectionTicks must be greater than minElectionTicks");
    require(maxSizePerMessage >= 0, "maxSizePerMessage must not be negative");
    require(maxInflightMessages > 0, "maxInflightMessages must be positive");
    require(maxInflightBytes > 0, "maxInflightBytes must be positive");
    require(maxUncommittedSize > 0, "maxUncommittedSize must be positive");
    require(maxCommittedSizePerReady > 0, "maxCommittedSizePerReady must be positive");
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw RaftException.config(message);
    }
  }

  public static Builder builder(long id, RandomGenerator random) {
    return new Builder(id, random);
  }

  /** Builds a config. Unset values have TiKV's defaults. */
  public static final class Builder {
    private final long id;
    private final RandomGenerator random;
    private int electionTicks = 10;
    private int minElectionTicks;
    private int maxElectionTicks;
    private int heartbeatTicks = 2;
    private long applied;
    private long maxSizePerMessage = 1 << 20;
    private int maxInflightMessages = 256;
    private long maxInflightBytes = NO_LIMIT;
    private long maxUncommittedSize = NO_LIMIT;
    private long maxCommittedSizePerReady = 16 << 20;
    private boolean preVote = true;
    private boolean checkQuorum = true;
    private boolean skipBroadcastCommit;
    private boolean mayBeBoundByLease;
    private long priority;

    private Builder(long id, RandomGenerator random) {
      this.id = id;
      this.random = random;
    }

    public Builder electionTicks(int ticks) {
      this.electionTicks = ticks;
      return this;
    }

    /** Sets the lower bound of the randomized election timeout; 0 means {@code electionTicks}. */
    public Builder minElectionTicks(int ticks) {
      this.minElectionTicks = ticks;
      return this;
    }

    /** Sets the randomized election timeout's upper bound; 0 means twice {@code electionTicks}. */
    public Builder maxElectionTicks(int ticks) {
      this.maxElectionTicks = ticks;
      return this;
    }

    public Builder heartbeatTicks(int ticks) {
      this.heartbeatTicks = ticks;
      return this;
    }

    public Builder applied(long index) {
      this.applied = index;
      return this;
    }

    public Builder maxSizePerMessage(long bytes) {
      this.maxSizePerMessage = bytes;
      return this;
    }

    public Builder maxInflightMessages(int messages) {
      this.maxInflightMessages = messages;
      return this;
    }

    public Builder maxInflightBytes(long bytes) {
      this.maxInflightBytes = bytes;
      return this;
    }

    public Builder maxUncommittedSize(long bytes) {
      this.maxUncommittedSize = bytes;
      return this;
    }

    public Builder maxCommittedSizePerReady(long bytes) {
      this.maxCommittedSizePerReady = bytes;
      return this;
    }

    public Builder preVote(boolean enabled) {
      this.preVote = enabled;
      return this;
    }

    public Builder checkQuorum(boolean enabled) {
      this.checkQuorum = enabled;
      return this;
    }

    public Builder skipBroadcastCommit(boolean skip) {
      this.skipBroadcastCommit = skip;
      return this;
    }

    public Builder mayBeBoundByLease(boolean bound) {
      this.mayBeBoundByLease = bound;
      return this;
    }

    public Builder priority(long value) {
      this.priority = value;
      return this;
    }

    public RaftConfig build() {
      int min = minElectionTicks == 0 ? electionTicks : minElectionTicks;
      int max = maxElectionTicks == 0 ? 2 * electionTicks : maxElectionTicks;
      return new RaftConfig(
          id,
          electionTicks,
          min,
          max,
          heartbeatTicks,
          applied,
          maxSizePerMessage,
          maxInflightMessages,
          maxInflightBytes,
          maxUncommittedSize,
          maxCommittedSizePerReady,
          preVote,
          checkQuorum,
          skipBroadcastCommit,
          mayBeBoundByLease,
          priority,
          random);
    }
  }
}
