package io.rutile.raft.quorum;

import java.util.Arrays;

/**
 * A set of voters whose quorum is a simple majority. Immutable; IDs are sorted and distinct.
 *
 * <p>The empty set wins every vote and commits every index, so it has no effect as the outgoing
 * half of a joint configuration.
 */
public final class Majority {
  public static final Majority EMPTY = new Majority(new long[0]);

  private final long[] ids;

  private Majority(long[] ids) {
    this.ids = ids;
  }

  /** Returns the set of these IDs, which may be unsorted and contain duplicates. */
  public static Majority of(long... ids) {
    return ids.length == 0 ? EMPTY : new Majority(Arrays.stream(ids).sorted().distinct().toArray());
  }

  public int size() {
    return ids.length;
  }

  public boolean isEmpty() {
    return ids.length == 0;
  }

  /** The ID at a position in ascending order. */
  public long id(int position) {
    return ids[position];
  }

  public long[] toArray() {
    return ids.clone();
  }

  public boolean contains(long id) {
    for (long member : ids) {
      if (member == id) {
        return true;
      }
    }
    return false;
  }

  public Majority without(Majority others) {
    return of(Arrays.stream(ids).filter(id -> !others.contains(id)).toArray());
  }

  public int quorum() {
    return ids.length / 2 + 1;
  }

  /**
   * Returns the highest index that a quorum has reached, or {@code Long.MAX_VALUE} for the empty
   * set. The algorithm is quadratic but does not allocate: sets are small, and it runs on every
   * acknowledgment.
   */
  public long committed(IndexLookup acked) {
    if (ids.length == 0) {
      return Long.MAX_VALUE;
    }
    int quorum = quorum();
    long best = 0;
    for (long candidateId : ids) {
      long candidate = acked.indexOf(candidateId);
      if (candidate > best && countAtOrAbove(acked, candidate) >= quorum) {
        best = candidate;
      }
    }
    return best;
  }

  /**
   * Returns the highest index that both a quorum and members of two commit groups have reached. If
   * all members are in one group, a quorum is enough. If fewer than two groups are known and some
   * member's group is unknown, the index must have reached all members.
   */
  public long committed(IndexLookup acked, CommitGroups groups) {
    long quorumIndex = committed(acked);
    if (ids.length == 0) {
      return quorumIndex;
    }
    long twoGroupIndex = -1;
    long minIndex = quorumIndex;
    boolean allKnown = true;
    for (int i = 0; i < ids.length; i++) {
      long group = groups.groupOf(ids[i]);
      long index = acked.indexOf(ids[i]);
      minIndex = Math.min(minIndex, index);
      allKnown &= group != CommitGroups.UNKNOWN;
      for (int j = 0; j < i; j++) {
        long other = groups.groupOf(ids[j]);
        if (group != other && group != CommitGroups.UNKNOWN && other != CommitGroups.UNKNOWN) {
          twoGroupIndex = Math.max(twoGroupIndex, Math.min(index, acked.indexOf(ids[j])));
        }
      }
    }
    if (twoGroupIndex >= 0) {
      return Math.min(quorumIndex, twoGroupIndex);
    }
    return allKnown ? quorumIndex : minIndex;
  }

  /** Whether the members span at least two commit groups. True for the empty set. */
  public boolean spans(CommitGroups groups) {
    long first = CommitGroups.UNKNOWN;
    for (long id : ids) {
      long group = groups.groupOf(id);
      if (group != CommitGroups.UNKNOWN && first != CommitGroups.UNKNOWN && group != first) {
        return true;
      }
      first = group == CommitGroups.UNKNOWN ? first : group;
    }
    return ids.length == 0;
  }

  private int countAtOrAbove(IndexLookup acked, long index) {
    int count = 0;
    for (long id : ids) {
      if (acked.indexOf(id) >= index) {
        count++;
      }
    }
    return count;
  }

  /** Tallies the votes. An election is won once a quorum has voted yes, and lost once it cannot. */
  public VoteResult vote(VoteLookup votes) {
    int yes = 0;
    int missing = 0;
    for (long id : ids) {
      switch (votes.voteOf(id)) {
        case YES -> yes++;
        case MISSING -> missing++;
        case NO -> {}
      }
    }
    if (ids.length == 0 || yes >= quorum()) {
      return VoteResult.WON;
    }
    return yes + missing >= quorum() ? VoteResult.PENDING : VoteResult.LOST;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Majority that && Arrays.equals(ids, that.ids);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(ids);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("(");
    for (int i = 0; i < ids.length; i++) {
      text.append(i == 0 ? "" : " ").append(ids[i]);
    }
    return text.append(')').toString();
  }
}
