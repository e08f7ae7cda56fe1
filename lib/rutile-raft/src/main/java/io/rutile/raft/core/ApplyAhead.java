package io.rutile.raft.core;

/**
 * Limits how far a leader applies beyond its own durable log. An entry that a majority of the other
 * members has synced is committed, so clients need not wait for the leader's disk.
 *
 * <p>Only a leader may do this. Its term, its vote and its log up to the election are durable, and
 * it only appends, so after a crash its log is a prefix of what it applied. A follower's durable
 * log may still hold a conflicting tail and an older term.
 *
 * <p>A barrier is an entry that is applied only once it is durable locally, so it also holds back
 * all later entries. Several pending barriers act as one, which lasts from the first barrier until
 * the last one is durable.
 */
final class ApplyAhead {
  private long limit;
  private long firstBarrier;
  private long lastBarrier;

  /** Creates the state for a newly elected leader. */
  ApplyAhead(long lastIndexAtElection) {
    this.lastBarrier = lastIndexAtElection;
  }

  void setLimit(long entries) {
    limit = entries;
  }

  void addBarrier(long index, long persisted) {
    if (lastBarrier <= persisted) {
      firstBarrier = index;
    }
    lastBarrier = index;
  }

  /** Whether a barrier or an entry of an earlier leader follows {@code index}. */
  boolean hasBarrierAfter(long index) {
    return lastBarrier > index;
  }

  /** The last index that may be applied, if it is committed. */
  long lastApplicable(long persisted) {
    return hasBarrierAfter(persisted)
        ? Math.clamp(firstBarrier - 1, persisted, persisted + limit)
        : persisted + limit;
  }
}
