package io.rutile.store.region;

import org.jspecify.annotations.Nullable;

/**
 * What other threads may hold of a peer: where its owner is, and the images that the owner
 * publishes. Written by the peer's store loop and apply worker, read by any thread.
 */
public final class RegionHandle {
  private final long regionId;
  private final long peerId;
  private final int loopIndex;
  private final RegionLoad load = new RegionLoad();
  private volatile @Nullable ReadView view;
  private volatile @Nullable RegionBuckets buckets;
  private volatile long appliedIndex;
  private volatile long dataIndex;
  private volatile long observedIndex;
  private volatile long mergedInto;
  private volatile int events;
  private volatile boolean followed;
  private volatile boolean hibernating;

  public RegionHandle(long regionId, long peerId, int loopIndex) {
    this.regionId = regionId;
    this.peerId = peerId;
    this.loopIndex = loopIndex;
  }

  public long regionId() {
    return regionId;
  }

  public long peerId() {
    return peerId;
  }

  /** Which store loop owns the peer. */
  public int loopIndex() {
    return loopIndex;
  }

  /** The newest image for readers, null while the peer is not initialised. */
  public @Nullable ReadView view() {
    return view;
  }

  /** Owner only. */
  public void publish(@Nullable ReadView image) {
    view = image;
  }

  /**
   * Index of the newest entry whose changes are readable. Published after the engine has them and
   * before their writers hear of it.
   */
  public long appliedIndex() {
    return appliedIndex;
  }

  /** No applied entry after this one has changed the region's data or range. */
  public long dataIndex() {
    return dataIndex;
  }

  /** Apply worker only. */
  public void publishApplied(long index, long lastChange) {
    dataIndex = lastChange;
    appliedIndex = index;
  }

  /** Observers have been told of the entries up to it, which is later than they can be read. */
  public long observedIndex() {
    return observedIndex;
  }

  /** Apply worker only: observers have been told of all that is applied. */
  public void publishObserved() {
    observedIndex = appliedIndex;
  }

  /**
   * How many results with events the apply worker has sent to the peer, which must not go beyond
   * one that it has not taken yet. Counted before the applied index that includes it is published.
   */
  public int events() {
    return events;
  }

  /** Apply worker only. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // No other thread writes it.
  public void countEvent() {
    events++;
  }

  /**
   * Whether the peer waits for entries to be applied, and so wants to hear of each step; else it
   * looks at {@link #appliedIndex()} when it has something to do. The apply worker asks after it
   * has published a step, the peer looks once more after it has said so: one of them notices.
   */
  public boolean isFollowed() {
    return followed;
  }

  /** Owner only. */
  public void follow(boolean on) {
    followed = on;
  }

  /** Whether the peer sleeps because its region is idle; may lag behind by a tick. */
  public boolean hibernating() {
    return hibernating;
  }

  /** Owner only. */
  public void publishHibernating(boolean asleep) {
    hibernating = asleep;
  }

  /** The region that absorbed this one while this peer lagged, or 0. */
  public long mergedInto() {
    return mergedInto;
  }

  /** Owner only. */
  public void publishMergedInto(long targetId) {
    mergedInto = targetId;
  }

  /** The region's parts, null while they are not known or not wanted. */
  public @Nullable RegionBuckets buckets() {
    return buckets;
  }

  /** Owner only. */
  public void publishBuckets(@Nullable RegionBuckets found) {
    buckets = found;
  }

  /** What is asked of the peer. */
  public RegionLoad load() {
    return load;
  }
}
