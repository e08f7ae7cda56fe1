package io.rutile.raft.core;

import io.rutile.raft.quorum.VoteTally;

/** A node's role, with the state that exists only in that role. */
sealed interface Role permits Role.Follower, Role.PreCandidate, Role.Candidate, Leader {
  RaftRole kind();

  /** Follows a leader. While the leader is unknown, {@code leaderId} is 0. */
  final class Follower implements Role {
    long leaderId;

    Follower(long leaderId) {
      this.leaderId = leaderId;
    }

    @Override
    public RaftRole kind() {
      return RaftRole.FOLLOWER;
    }
  }

  /** Collects pre-votes for the next term (thesis 9.6). */
  final class PreCandidate implements Role {
    final VoteTally votes = new VoteTally();

    @Override
    public RaftRole kind() {
      return RaftRole.PRE_CANDIDATE;
    }
  }

  /** Collects votes. The candidate's own vote counts once it is durable. */
  final class Candidate implements Role {
    final VoteTally votes = new VoteTally();

    @Override
    public RaftRole kind() {
      return RaftRole.CANDIDATE;
    }
  }
}
