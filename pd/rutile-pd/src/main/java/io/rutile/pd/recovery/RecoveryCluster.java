package io.rutile.pd.recovery;

import io.rutile.base.bytes.KeyRange;
import io.rutile.pd.core.ClusterImage;
import io.rutile.proto.metapb.Peer;

/** The cluster operations that a recovery needs. Called by virtual threads; may block. */
public interface RecoveryCluster {
  ClusterImage image();

  /** Marks a store as a tombstone, even if it still has peers. */
  void bury(long storeId);

  /** Starts an operator that removes the peer, if it is still a member and that is possible now. */
  void removePeer(long regionId, Peer peer);

  /** Allocates a region or peer ID. */
  long newId();

  /** Halts or resumes all schedulers and checkers. Halting cancels the running operators. */
  void haltScheduling(boolean halted);

  /** Drops PD's region map, because recovered regions may report epochs that look stale. */
  void dropRegions();

  /** Records that a range may have lost committed writes; see {@link RecoveryGaps}. */
  void recordPossibleDataLoss(KeyRange range);
}
