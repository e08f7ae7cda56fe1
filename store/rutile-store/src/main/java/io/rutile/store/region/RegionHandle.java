package io.rutile.store.region;

import org.jspecify.annotations.Nullable;

/**
 * The part of a peer that other threads may access: its owning loop, and the state that it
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
  private volatile boolean applyPaused;
  private volatile boolean subscribed;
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

  public int loopIndex() {
    return loopIndex;
  }

  /**
   * The latest read view, or null while the peer is uninitialized, is restoring a snapshot or has
   * stopped.
   */
  public @Nullable ReadView view() {
    return view;
  }

  /** Publishes the read view. Called only by the owning store loop. */
  public void publish(@Nullable ReadView newView) {
    view = newView;
  }

  /**
   * Index of the last entry whose changes are readable. Published after the engine write and before
   * the proposals complete.
   */
  public long appliedIndex() {
    return appliedIndex;
  }

  /** Returns an index after which no applied entry has changed the region's data or range. */
  public long dataIndex() {
    return dataIndex;
  }

  /**
   * Publishes the applied index and the data index. Called by the apply worker, or by the store
   * loop before it registers the region with the worker.
   */
  public void publishApplied(long index, long lastChange) {
    dataIndex = lastChange;
    appliedIndex = index;
  }

  /**
   * Whether apply is paused until a snapshot replaces the data. Set before the writes that wait
   * behind the pause fail, since they are committed, and no later request may read without them.
   */
  public boolean isApplyPaused() {
    return applyPaused;
  }

  /** Called only by the apply worker. */
  public void publishApplyPaused(boolean value) {
    applyPaused = value;
  }

  /** Index of the last entry that observers have seen. It trails the applied index. */
  public long observedIndex() {
    return observedIndex;
  }

  /** Called only by the apply worker, once observers have seen all applied entries. */
  public void publishObserved() {
    observedIndex = appliedIndex;
  }

  /**
   * The number of apply results with events (admin outcomes or a new term) that the apply worker
   * has sent to the peer. The peer must not advance its applied index past an event that it has not
   * handled yet. Incremented before the applied index that includes the event is published.
   */
  public int events() {
    return events;
  }

  /** Called only by the apply worker. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // There is only one writer.
  public void countEvent() {
    events++;
  }

  /**
   * Whether the peer is waiting for entries to be applied, and so needs every apply result.
   * Otherwise it reads {@link #appliedIndex()} when it next runs. The apply worker checks this flag
   * after publishing, and the peer rereads the index after setting it, so no progress is missed.
   */
  public boolean isSubscribed() {
    return subscribed;
  }

  /** Called only by the owning store loop. */
  public void setSubscribed(boolean value) {
    subscribed = value;
  }

  /** Whether the peer is hibernating; may lag by a tick. */
  public boolean hibernating() {
    return hibernating;
  }

  /** Called only by the owning store loop. */
  public void publishHibernating(boolean value) {
    hibernating = value;
  }

  /** The region that absorbed this one while this peer lagged, or 0. */
  public long mergedInto() {
    return mergedInto;
  }

  /** Called only by the owning store loop. */
  public void publishMergedInto(long targetId) {
    mergedInto = targetId;
  }

  /** The region's buckets; null if they are disabled or not computed yet. */
  public @Nullable RegionBuckets buckets() {
    return buckets;
  }

  /** Called only by the owning store loop. */
  public void publishBuckets(@Nullable RegionBuckets newBuckets) {
    buckets = newBuckets;
  }

  public RegionLoad load() {
    return load;
  }
}
