package io.rutile.store.peer;

import io.rutile.raft.core.LeaderLease;
import io.rutile.raft.core.RaftNode;

/**
 * What a peer holds only while it leads: its lease, and whether max_ts is in step with the oracle.
 * Owned by: store loop.
 */
final class Leadership {
  private final StoreContext store;
  private final LeaderSupport support;
  private LeaderLease lease;
  private boolean leading;
  private boolean maxTsSynced;
  private long maxTsRound;
  private long term;

  Leadership(Replica replica) {
    this.store = replica.store();
    this.support = new LeaderSupport(replica);
    this.lease = newLease(0);
  }

  boolean leading() {
    return leading;
  }

  /** Term of the present or last leadership. */
  long term() {
    return term;
  }

  LeaderLease lease() {
    return lease;
  }

  LeaderSupport support() {
    return support;
  }

  /** To be called before the node's messages are sent or its progress is looked at. */
  void refreshSupport() {
    if (leading) {
      support.refresh(lease);
    }
  }

  boolean maxTsSynced() {
    return maxTsSynced;
  }

  void begin(long newTerm) {
    leading = true;
    term = newTerm;
    lease.revoke();
    lease = newLease(newTerm);
    support.begin(lease);
    maxTsBehind();
  }

  void end() {
    leading = false;
    lease.revoke();
    maxTsSynced = false;
  }

  /** Another region was taken in, whose reads max_ts may not cover. */
  void maxTsBehind() {
    maxTsSynced = false;
    maxTsRound++;
  }

  /** Tells timestamps that are asked for now from those that were asked for before. */
  long maxTsRound() {
    return maxTsRound;
  }

  void onMaxTsSynced(long round) {
    if (leading && round == maxTsRound) {
      maxTsSynced = true;
    }
  }

  void onRoundSent(long number, long sentNanos) {
    lease.onRoundSent(number, sentNanos);
  }

  /** Looks at what the node has learnt since. */
  void onProgress(RaftNode node, long nowNanos) {
    if (leading) {
      lease.onProgress(node, nowNanos);
    }
  }

  /** An own proposal made at {@code proposedNanos} was committed. */
  void onCommitted(RaftNode node, long proposedTerm, long proposedNanos) {
    if (leading && proposedTerm == term) {
      lease.onCommitted(node, proposedNanos);
    }
  }

  private LeaderLease newLease(long newTerm) {
    return new LeaderLease(newTerm, store.config().election().leaseNanos());
  }
}
