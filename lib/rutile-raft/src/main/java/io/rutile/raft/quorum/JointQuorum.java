package io.rutile.raft.quorum;

/**
 * The quorum of a joint configuration, which needs a majority of both halves (paper, section 6).
 * With an empty outgoing half it is a simple majority.
 */
public record JointQuorum(Majority incoming, Majority outgoing) {
  public static JointQuorum simple(Majority voters) {
    return new JointQuorum(voters, Majority.EMPTY);
  }

  public boolean isJoint() {
    return !outgoing.isEmpty();
  }

  /** Removes voters from both halves. An emptied half no longer restricts votes or commits. */
  public JointQuorum without(Majority voters) {
    return new JointQuorum(incoming.without(voters), outgoing.without(voters));
  }

  public boolean isSingleVoter() {
    return incoming.size() <= 1 && outgoing.size() <= 1;
  }

  public boolean contains(long id) {
    return incoming.contains(id) || outgoing.contains(id);
  }

  /** The highest index that quorums of both halves have reached. */
  public long committed(IndexLookup acked) {
    return Math.min(incoming.committed(acked), outgoing.committed(acked));
  }

  /**
   * Like {@link #committed(IndexLookup)}, but entries must also reach two {@linkplain CommitGroups
   * commit groups}.
   */
  public long committed(IndexLookup acked, CommitGroups groups) {
    return Math.min(incoming.committed(acked, groups), outgoing.committed(acked, groups));
  }

  /** Whether both halves have members of two groups. */
  public boolean spans(CommitGroups groups) {
    return incoming.spans(groups) && outgoing.spans(groups);
  }

  public VoteResult vote(VoteLookup votes) {
    VoteResult first = incoming.vote(votes);
    VoteResult second = outgoing.vote(votes);
    if (first == second) {
      return first;
    }
    return first == VoteResult.LOST || second == VoteResult.LOST
        ? VoteResult.LOST
        : VoteResult.PENDING;
  }

  @Override
  public String toString() {
    return isJoint() ? incoming + "&&" + outgoing : incoming.toString();
  }
}
