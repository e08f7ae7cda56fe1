package io.rutile.region.observe;

import io.rutile.proto.metapb.Region;
import java.util.List;

/**
 * Observes region changes and applied entries. Every method has an empty default, and must not
 * block or throw.
 */
public interface RegionObserver {
  /**
   * Whether this observer wants the old values of keys that are written in the region. Writers
   * check before they propose, so writes already in flight may lack them. Any thread.
   */
  default boolean wantsBefore(long regionId) {
    return false;
  }

  /** This store's peer became leader of the region in {@code term}, or stepped down. Store loop. */
  default void onRoleChange(Region region, long term, boolean leader) {}

  /** The region was created here or changed its range or peers. Store loop. */
  default void onRegionChange(Region region) {}

  /** This store's peer of the region was destroyed. Store loop. */
  default void onRegionRemoved(Region region) {}

  /**
   * Data entries are about to be written; nothing of them is readable yet. The list is valid only
   * during the call. Apply worker.
   */
  default void beforeApplied(List<AppliedBatch> batches) {}

  /**
   * Data entries were applied, in order. Called once they are readable, and before their proposals
   * complete. Apply worker.
   */
  default void onApplied(List<AppliedBatch> batches) {}
}
