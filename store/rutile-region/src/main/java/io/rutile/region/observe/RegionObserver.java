package io.rutile.region.observe;

import io.rutile.proto.metapb.Region;
import java.util.List;

/**
 * Observes region changes and applied entries. Every method has an empty default, and must not
 * block or throw.
 */
public interface RegionObserver {
  /**
   * Whether this observer needs the old values of keys that are written in the region. Writers
   * check before they propose, so writes already in flight may lack them. May be called on any
   * thread.
   */
  default boolean needsOldValues(long regionId) {
    return false;
  }

  /**
   * This store's peer became leader of the region in {@code term}, or stepped down. Called on the
   * store loop.
   */
  default void onRoleChange(Region region, long term, boolean leader) {}

  /**
   * This store's peer still leads the region, but has lost the support of a quorum, so another may
   * have replaced it. Called on the store loop, repeatedly until it resumes or steps down.
   */
  default void onLeaderSuspended(Region region) {}

  /**
   * The region was created on this store, or changed its range or peers. Called on the store loop.
   */
  default void onRegionChange(Region region) {}

  /** This store's peer of the region was destroyed. Called on the store loop. */
  default void onRegionRemoved(Region region) {}

  /**
   * Called on an apply worker before data entries are written, while none of their changes is
   * readable. The list is valid only during the call.
   */
  default void beforeApplied(List<AppliedBatch> batches) {}

  /**
   * Called on an apply worker with the applied data entries in order, once they are readable and
   * normally before their proposals complete.
   */
  default void onApplied(List<AppliedBatch> batches) {}
}
