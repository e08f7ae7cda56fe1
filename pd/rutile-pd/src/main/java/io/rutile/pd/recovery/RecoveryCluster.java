package io.rutile.pd.recovery;

import io.rutile.base.bytes.KeyRange;
import io.rutile.pd.core.ClusterImage;
import io.rutile.proto.metapb.Peer;

/** What a recovery needs of the cluster. Called by virtual threads; may block. */
public interface RecoveryCluster {
  ClusterImage image();

  /** Marks a store as gone for ever, whatever it holds. */
  void bury(long storeId);

  /** Starts an operator that removes the peer, if it is still a member and that is possible now. */
  void removePeer(long regionId, Peer peer);

  /** A new id for a region or peer. */
  long newId();

  /** Lets schedulers, checkers, operators and splits rest, or go on. */
  void haltScheduling(boolean halted);

  /** Forgets all regions: those that were recovered come back with epochs that may look old. */
  void forgetRegions();

  /** See {@link RecoveryGaps}. */
  void recordGap(KeyRange range);
}
