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
 * Exposes the safe ts of this store's peers, and handles the CheckLeader requests with which
 * leaders on other stores advance their safe ts. Thread-safe; never blocks or wakes a peer.
 *
 * <p>A follower's response can be trusted because a peer publishes its term before it sends a vote
 * in that term. So if a majority confirms the leader of term T after some point in time, the next
 * leader is elected after that point, and starts with a newer timestamp from the TSO.
 */
public final class ReadProgress {
  private final RegionDirectory directory;

  public ReadProgress(RegionDirectory directory) {
    this.directory = directory;
  }

  /**
   * The current state of a local peer.
   *
   * @param leader whether the peer leads and is the only writer of its range; during a split or
   *     merge, other regions may accept writes there that this peer will never see
   * @param appliedIndex the index up to which all entries are readable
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

  /** Whether the store's observers have seen the region's entries up to {@code index}. */
  public boolean isObserved(long regionId, long index) {
    RegionHandle handle = directory.handle(regionId);
    return handle != null && handle.observedIndex() >= index;
  }

  /** Whether the local peer follows (or is) that leader. If so, adopts the leader's safe ts. */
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
   * The minimum safe ts of the regions that overlap the encoded range [start, end), where empty
   * keys are unbounded. Regions without a safe ts are ignored; 0 if none has one.
   */
  public long safeTs(byte[] start, byte[] end) {
    Collection<RegionHandle> handles =
        start.length == 0 && end.length == 0
            ? directory.handles()
            : directory.overlapping(start, end).stream()
                .map(image -> directory.handle(image.id()))
                .filter(Objects::nonNull)
                .toList();
    long min = 0;
    for (RegionHandle handle : handles) {
      ReadView view = handle.view();
      long safeTs = view == null ? 0 : view.safeTs().get();
      if (safeTs != 0 && (min == 0 || safeTs < min)) {
        min = safeTs;
      }
    }
    return min;
  }
}
