package io.rutile.store.region;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the regions that have a peer on this store: by ID for requests, without locking, and by
 * key for the rarer range lookups. Thread-safe.
 *
 * <p>Invariant: the ranges of its initialized regions do not overlap. A region's entry is changed
 * only by the loop that owns its peer or its merge target. Adjacent regions may belong to other
 * loops, so the key index is guarded by this object's monitor.
 */
public final class RegionDirectory {
  /** The maximum number of siblings that an epoch_not_match error lists. */
  private static final int MAX_SIBLINGS = 10;

  /** The estimated heap usage of an idle peer with short keys. */
  private static final long PEER_BYTES = 8 << 10;

  private static final int SHORT_KEY_BYTES = 256;
  private static final int KEY_COPIES = 6;

  private final Map<Long, RegionHandle> byId = new ConcurrentHashMap<>();
  private final TreeMap<byte[], RegionImage> byStart = new TreeMap<>(Bytes.ORDER);

  /** Ranges reserved for incoming snapshots, by region ID. */
  private final Map<Long, List<RegionImage>> rangeClaims = new HashMap<>();

  /** Ranges of removed peers whose tombstones have yet to be written. */
  private final List<RegionImage> clearing = new ArrayList<>();

  /** Ranges of stopped peers whose records have yet to become tombstones, by region. */
  private final Map<Long, RegionImage> unloading = new HashMap<>();

  /** The ranges that are quarantined because they hold corrupt data. */
  private volatile List<KeyRange> quarantined = List.of();

  /** The regions that a split or unsafe recovery has claimed, and whose peers do not exist yet. */
  private final Map<Long, RegionImage> splitClaims = new HashMap<>();

  private long highestId;

  public synchronized long highestId() {
    return highestId;
  }

  public @Nullable RegionHandle handle(long regionId) {
    return byId.get(regionId);
  }

  public Collection<RegionHandle> handles() {
    return byId.values();
  }

  /** The initialized regions whose local peer has no known leader. */
  public List<Long> leaderless() {
    List<Long> found = new ArrayList<>();
    for (RegionHandle handle : byId.values()) {
      ReadView view = handle.hibernating() ? null : handle.view();
      if (view != null && !view.image().isMember(view.leaderId())) {
        found.add(handle.regionId());
      }
    }
    return found;
  }

  /**
   * Adds a peer. If a split is creating the region here, it takes precedence over an uninitialized
   * peer that a Raft message would create.
   *
   * @return false if a split has claimed the region for another peer
   */
  public synchronized boolean add(RegionHandle handle) {
    RegionImage claimed = splitClaims.get(handle.regionId());
    if (claimed != null && claimed.self().getId() != handle.peerId()) {
      return false;
    }
    byId.put(handle.regionId(), handle);
    return true;
  }

  /**
   * Claims a region that a split is about to create. Fails if a Raft message has created a newer
   * peer of it.
   */
  public synchronized boolean claimForSplit(RegionImage created) {
    RegionHandle existing = byId.get(created.id());
    if (existing != null && existing.peerId() > created.self().getId()) {
      return false;
    }
    List<RegionImage> snapshot = rangeClaims.get(created.id());
    if (snapshot != null && !overlap(snapshot, List.of(created))) {
      // The region has since moved to another range, and a snapshot is restoring it there.
      return false;
    }
    splitClaims.put(created.id(), created);
    return true;
  }

  /** Like {@link #claimForSplit}, for a recovered region, whose range must be free. */
  public synchronized boolean claimForRecovery(RegionImage image) {
    return isFree(image.start(), image.end()) && claimForSplit(image);
  }

  /** Releases a split's claim once its peer exists. */
  public synchronized void releaseClaim(long regionId) {
    splitClaims.remove(regionId);
  }

  /** Removes the handle, if it is still the one that serves its region ID. */
  public void remove(RegionHandle handle) {
    byId.remove(handle.regionId(), handle);
  }

  /**
   * Reserves a range for a region's incoming snapshot, in addition to its earlier reservations,
   * until {@link #releaseRange}.
   *
   * @param others the regions that the snapshot will replace, whose ranges are reserved as well
   * @return false while a split is creating the region, or if any of the ranges is reserved by
   *     another region, is being cleared, or is quarantined
   */
  public synchronized boolean claimRange(RegionImage image, List<RegionImage> others) {
    List<RegionImage> ranges = new ArrayList<>(others);
    ranges.add(image);
    if (!isVacant(image, ranges) || overlap(unloading.values(), ranges)) {
      return false;
    }
    for (Map.Entry<Long, List<RegionImage>> claim : rangeClaims.entrySet()) {
      if (claim.getKey() != image.id() && overlap(claim.getValue(), ranges)) {
        return false;
      }
    }
    rangeClaims.computeIfAbsent(image.id(), id -> new ArrayList<>()).addAll(ranges);
    return true;
  }

  /** Whether a reserved range is ready for its snapshot, now that the other regions are removed. */
  public synchronized boolean isVacant(RegionImage image) {
    return isVacant(image, List.of(image));
  }

  private boolean isVacant(RegionImage image, List<RegionImage> ranges) {
    // The peer that a pending split creates would replace the restored peer, with an older range
    // and membership.
    return !splitClaims.containsKey(image.id())
        && !overlap(splitClaims.values(), ranges)
        && !overlap(clearing, ranges)
        && !isQuarantined(image.start(), image.end())
        && overlapping(image.start(), image.end()).stream()
            .allMatch(existing -> ranges.stream().anyMatch(range -> range.id() == existing.id()));
  }

  /** Rejects new snapshots in a stopped peer's range, until the peer is reloaded or removed. */
  public synchronized void beginUnload(RegionImage image) {
    unloading.put(image.id(), image);
  }

  public synchronized boolean isUnloading(long regionId) {
    return unloading.containsKey(regionId);
  }

  public synchronized void endUnload(long regionId) {
    unloading.remove(regionId);
  }

  private static boolean overlap(Collection<RegionImage> existing, List<RegionImage> ranges) {
    return existing.stream()
        .anyMatch(claimed ->
            ranges.stream()
                .anyMatch(other ->
                    Bytes.overlap(claimed.start(), claimed.end(), other.start(), other.end())));
  }

  /**
   * Rejects snapshots in a removed peer's range until {@link #endClearing}, since deleting the
   * peer's data would delete the snapshot's data too.
   */
  public synchronized void beginClearing(RegionImage image) {
    clearing.add(image);
  }

  public synchronized void endClearing(RegionImage image) {
    clearing.remove(image);
  }

  /** Rejects snapshots in these ranges, since dropping a corrupt file would delete their data. */
  public synchronized void setQuarantined(List<KeyRange> ranges) {
    quarantined = List.copyOf(ranges);
  }

  public boolean isQuarantined(byte[] start, byte[] end) {
    return quarantined.stream()
        .anyMatch(range -> Bytes.overlap(range.start(), range.end(), start, end));
  }

  /** Whether no region holds, has reserved or is clearing keys of [start, end). */
  public synchronized boolean isFree(byte[] start, byte[] end) {
    return overlapping(start, end).isEmpty()
        && Stream.concat(
                Stream.of(clearing, splitClaims.values(), unloading.values())
                    .flatMap(Collection::stream),
                rangeClaims.values().stream().flatMap(List::stream))
            .noneMatch(image -> Bytes.overlap(image.start(), image.end(), start, end));
  }

  public synchronized void releaseRange(long regionId) {
    rangeClaims.remove(regionId);
  }

  /** Records the range of a region, in place of {@code previous} when it had one. */
  public synchronized void putRange(@Nullable RegionImage previous, RegionImage image) {
    if (previous != null) {
      removeRange(previous);
    }
    byStart.put(image.start(), image);
    highestId = Math.max(highestId, image.id());
    for (Peer peer : image.region().getPeersList()) {
      highestId = Math.max(highestId, Math.max(peer.getId(), peer.getStoreId()));
    }
  }

  /** Records the range of a merge target, and removes the source's. */
  public synchronized void putMerged(RegionImage previous, RegionImage merged, Region source) {
    removeRange(source.getId(), source.getStartKey().toByteArray());
    putRange(previous, merged);
  }

  public synchronized void removeRange(RegionImage image) {
    removeRange(image.id(), image.start());
  }

  public synchronized void removeRange(long regionId, byte[] start) {
    RegionImage existing = byStart.get(start);
    if (existing != null && existing.id() == regionId) {
      byStart.remove(start);
    }
  }

  /** Initialized regions that overlap [start, end). */
  public synchronized List<RegionImage> overlapping(byte[] start, byte[] end) {
    List<RegionImage> found = new ArrayList<>();
    byte[] from = byStart.floorKey(start);
    for (RegionImage image : (from == null ? byStart : byStart.tailMap(from, true)).values()) {
      if (end.length > 0 && Bytes.compare(image.start(), end) >= 0) {
        break;
      }
      if (image.end().length == 0 || Bytes.compare(image.end(), start) > 0) {
        found.add(image);
      }
    }
    return found;
  }

  /** The region that holds {@code key} on this store. */
  public synchronized @Nullable RegionImage containing(byte[] key) {
    Map.Entry<byte[], RegionImage> entry = byStart.floorEntry(key);
    return entry != null && entry.getValue().contains(key) ? entry.getValue() : null;
  }

  /** All initialized regions in key order. */
  public synchronized List<RegionImage> images() {
    return new ArrayList<>(byStart.values());
  }

  /** Whether any of the regions has a peer on that store. */
  public synchronized boolean hasPeerOn(long storeId) {
    return byStart.values().stream().anyMatch(image -> image.peerOnStore(storeId) != null);
  }

  /**
   * Returns the regions for an epoch_not_match error: the region itself, then its neighbors on the
   * side where splits create new regions, since those were probably split from it.
   */
  public synchronized List<Region> currentRegions(RegionImage image, boolean rightDerive) {
    List<Region> regions = new ArrayList<>();
    regions.add(image.region());
    RegionImage current = image;
    while (regions.size() <= MAX_SIBLINGS) {
      RegionImage neighbor = rightDerive ? previousNeighbor(current) : nextNeighbor(current);
      if (neighbor == null) {
        break;
      }
      regions.add(neighbor.region());
      current = neighbor;
    }
    return regions;
  }

  private @Nullable RegionImage previousNeighbor(RegionImage image) {
    Map.Entry<byte[], RegionImage> entry = byStart.lowerEntry(image.start());
    return entry != null && Bytes.compare(entry.getValue().end(), image.start()) == 0
        ? entry.getValue()
        : null;
  }

  private @Nullable RegionImage nextNeighbor(RegionImage image) {
    return image.end().length == 0 ? null : byStart.get(image.end());
  }

  /** Estimates the heap of all peers after a split at these keys. */
  public synchronized long heapBytesAfterSplit(List<byte[]> keys) {
    long bytes = PEER_BYTES * (byId.size() + keys.size());
    if (keys.stream().anyMatch(key -> key.length > SHORT_KEY_BYTES)) {
      bytes +=
          KEY_COPIES
              * Stream.concat(byStart.keySet().stream(), keys.stream())
                  .mapToLong(key -> key.length)
                  .sum();
    }
    return bytes;
  }
}
