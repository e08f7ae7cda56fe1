package io.rutile.store.apply;

import io.rutile.proto.eraftpb.Entry;
import java.util.List;

/**
 * What an apply worker tells the peers of other regions and its own besides their progress. Called
 * on the worker's thread, or on one that scans for it; must return at once. Nothing may get lost.
 */
public interface ApplyListener {
  /** The data of a region, hashed as it was when {@code index} was applied. */
  void hashComputed(long regionId, long peerId, long index, RegionHash hash);

  /**
   * Region {@code targetId} applies a merge and needs the one it takes in, complete up to {@code
   * commit}, its last index.
   *
   * @param entries the end of its log, which its peer may lack
   */
  void catchUp(long sourceId, long targetId, long commit, List<Entry> entries);

  /**
   * A committed entry names a file that this store has lost, or asks for what it does not know. The
   * region stands still here until a snapshot replaces its data.
   */
  void dataMissing(long regionId);

  /**
   * A read of the region has failed. Returns false unless that is corruption, which is repaired.
   */
  default boolean readFailed(long regionId, RuntimeException failure) {
    return false;
  }

  /** Nobody takes in the region that was brought to a stand for a merge: it goes on. */
  void thaw(long sourceId);
}
