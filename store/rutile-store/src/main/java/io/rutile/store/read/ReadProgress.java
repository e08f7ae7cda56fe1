package io.rutile.store.read;

import io.rutile.proto.kvrpcpb.LeaderInfo;
import io.rutile.proto.kvrpcpb.ReadState;
import io.rutile.proto.metapb.Region;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import java.util.Collection;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The safe timestamps of all peers of this store, and what other stores ask to get theirs ahead:
 * whether a peer here still follows a leader. Safe for use by any thread; nothing blocks, no peer
 * is woken.
 *
 * <p>Why a follower's word counts: a peer publishes its term before it sends a vote of that term.
 * So when a majority says after some moment that it follows the leader of term T, whoever is
 * elected next is elected after that moment, and begins with a newer timestamp of the oracle.
 */
public final class ReadProgress {
  private final RegionDirectory directory;

  public ReadProgress(RegionDirectory directory) {
    this.directory = directory;
  }

  /**
   * A peer of this store as it is now.
   *
   * @param leader whether it leads and its range is its own: while the region is being split or
   *     merged others may write there what this peer will never see
   * @param appliedIndex everything up to it is readable
   */
  public record State(
      RegionImage image, boolean leader, long term, long appliedIndex, long safeTs) {}

  public @Nullable State state(long regionId) {
    RegionHandle handle = directory.handle(regionId);
    ReadView view = handle == null ? null : handle.view();
    return handle == null || view == null
        ? null
        : new State(
            view.image(),
            view.ownsRange(),
            view.term(),
            handle.appliedIndex(),
            view.safeTs().get());
  }

  /** The safe ts that was announced for this range of the region; 0 unless this store leads it. */
  public long leaderSafeTs(Region region) {
    RegionHandle handle = directory.handle(region.getId());
    ReadView view = handle == null ? null : handle.view();
    return view != null && view.leader()
        ? view.safeTs().announcedFor(region.getRegionEpoch().getVersion())
        : 0;
  }

  /** Whether the store's observers have been told of the region's entries up to that one. */
  public boolean isObserved(long regionId, long index) {
    RegionHandle handle = directory.handle(regionId);
    return handle != null && handle.observedIndex() >= index;
  }

  /**
   * Whether the peer here follows (or is) that leader. If so, takes over what the leader says about
   * the safe timestamp.
   */
  public boolean confirm(LeaderInfo leader) {
    RegionHandle handle = directory.handle(leader.getRegionId());
    ReadView view = handle == null ? null : handle.view();
    if (handle == null
        || view == null
        || view.term() != leader.getTerm()
        || view.leaderId() != leader.getPeerId()
        || !view.image().epoch().equals(leader.getRegionEpoch())) {
      return false;
    }
    ReadState read = leader.getReadState();
    if (read.getSafeTs() != 0) {
      view.safeTs()
          .announce(read.getAppliedIndex(), read.getSafeTs(), leader.getRegionEpoch().getVersion());
    }
    return true;
  }

  /**
   * The least safe timestamp of the regions that share encoded keys with [start, end), empty ends
   * meaning no bound; those that have none yet are left out. 0 when there is no other.
   */
  public long safeTs(byte[] start, byte[] end) {
    Collection<RegionHandle> handles =
        start.length == 0 && end.length == 0
            ? directory.handles()
            : directory.overlapping(start, end).stream()
                .map(image -> directory.handle(image.id()))
                .filter(Objects::nonNull)
                .toList();
    long least = 0;
    for (RegionHandle handle : handles) {
      ReadView view = handle.view();
      long safeTs = view == null ? 0 : view.safeTs().get();
      if (safeTs != 0 && (least == 0 || safeTs < least)) {
        least = safeTs;
      }
    }
    return least;
  }
}
