package io.rutile.store.peer;

import io.rutile.proto.metapb.Region;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.ApplyResult;
import java.util.List;

/** Parts of a split that is applied begin to live. Called by the store loop. Stateless. */
public final class SplitParts {
  private SplitParts() {}

  /**
   * The parts begin to live once the split is on disk: what they promise to others from then on
   * must not outlive the split that founded them.
   */
  static void found(StoreContext store, PeerHost host, List<Region> parts, boolean leads) {
    store
        .workers()
        .background(() -> {
          store.engine().sync();
          for (Region part : parts) {
            host.post(part.getId(), new StoreCommand.Found(part, leads));
          }
        });
  }

  /**
   * The peer that split was removed before it heard of that. Its parts are members of regions of
   * their own, which may need their votes. If it applied a merge, the source's peer has to go, and
   * the source's data will be deleted with the target's.
   */
  public static void foundOrphans(StoreContext store, PeerHost host, ApplyResult result) {
    for (AdminOutcome outcome : result.outcomes()) {
      if (outcome instanceof AdminOutcome.Split split && !split.created().isEmpty()) {
        found(store, host, split.created(), false);
      } else if (outcome instanceof AdminOutcome.Merged merged) {
        long sourceId = merged.source().getId();
        store.directory().beginDeparture(merged.image());
        // Another peer may take these keys before the source's loop runs.
        store.directory().removeRange(sourceId, merged.source().getStartKey().toByteArray());
        host.post(sourceId, new PeerCommand.Absorbed(sourceId));
      }
    }
  }
}
