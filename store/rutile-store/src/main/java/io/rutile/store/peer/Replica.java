package io.rutile.store.peer;

import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.RaftNode;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.SafeTs;
import java.time.Duration;

/**
 * What every part of a {@link Peer} works on: the region, the Raft node with its log, and how far
 * both have come. It knows none of the parts. Owned by: store loop.
 */
final class Replica {
  private final StoreContext store;
  private final PeerHost host;
  private final Peer peer;
  private final RegionHandle handle;
  private final long regionId;
  private final long peerId;
  private final PeerStorage storage;
  private final RaftNode node;
  private final SafeTs safeTs;
  private RegionImage image;
  private PeerState state;
  private long appliedIndex;
  private long appliedTerm;
  private long applyingIndex;
  private long leaderCommit;
  private boolean installing;
  private boolean restoring;
  private boolean dataMissing;
  private boolean frozen;
  private boolean recovering;
  private boolean awaited;
  private boolean listening;
  private long sentSnapshot;

  /**
   * @param peer by which the loop knows the replica
   */
  Replica(StoreContext store, PeerHost host, Peer peer, PeerStart start, PeerStorage storage) {
    this.store = store;
    this.host = host;
    this.peer = peer;
    this.handle = start.handle();
    this.regionId = handle.regionId();
    this.peerId = handle.peerId();
    this.safeTs = new SafeTs(handle::appliedIndex);
    this.image = start.image();
    this.state = start.state().getState();
    this.storage = storage;
    this.appliedIndex = start.applyState().getAppliedIndex();
    this.applyingIndex = appliedIndex;
    this.appliedTerm = appliedIndex == 0 ? 0 : storage.term(appliedIndex);
    this.node = start.newNode(store, storage, appliedIndex);
  }

  StoreContext store() {
    return store;
  }

  PeerHost host() {
    return host;
  }

  RegionHandle handle() {
    return handle;
  }

  long regionId() {
    return regionId;
  }

  long peerId() {
    return peerId;
  }

  PeerStorage storage() {
    return storage;
  }

  RaftNode node() {
    return node;
  }

  SafeTs safeTs() {
    return safeTs;
  }

  RegionImage image() {
    return image;
  }

  PeerState state() {
    return state;
  }

  void setState(PeerState changed) {
    state = changed;
  }

  // How far entries are applied, as the node knows it.

  long appliedIndex() {
    return appliedIndex;
  }

  /** Term of the entry at {@link #appliedIndex()}. */
  long appliedTerm() {
    return appliedTerm;
  }

  void setApplied(long index) {
    appliedIndex = index;
  }

  void setApplied(long index, long term) {
    appliedIndex = index;
    appliedTerm = term;
  }

  /** The last index that was handed to the apply worker. */
  long applyingIndex() {
    return applyingIndex;
  }

  void setApplying(long index) {
    applyingIndex = index;
  }

  /** The leader has committed this far, which may be beyond this peer's log. */
  void onLeaderCommit(long index) {
    leaderCommit = Math.max(leaderCommit, index);
  }

  /** Committed entries that this peer knows of and has not applied. */
  long applyLag() {
    return Math.max(leaderCommit, node.commitIndex()) - handle.appliedIndex();
  }

  // What holds up everything else.

  /** Whether a received snapshot is being put in place. */
  boolean isInstalling() {
    return installing;
  }

  void setInstalling(boolean on) {
    installing = on;
    restoring |= on;
  }

  /** From the start of an installation until the log, too, is durable and the peer restarts. */
  boolean isRestoring() {
    return restoring;
  }

  /** Whether the peer cannot apply its log until a snapshot replaces its data. */
  boolean isDataMissing() {
    return dataMissing;
  }

  void onDataMissing() {
    dataMissing = true;
  }

  /** A frozen peer does nothing and hears nothing, so that it can be handed over as it is. */
  boolean isFrozen() {
    return frozen;
  }

  void freeze(boolean on) {
    frozen = on;
    if (!on) {
      markDirty();
    }
  }

  /** Whether lost voters are given up, so that nobody may be served. */
  boolean isRecovering() {
    return recovering;
  }

  void setRecovering(boolean on) {
    recovering = on;
  }

  /** The last entry of any snapshot that this peer has sent. */
  long sentSnapshot() {
    return sentSnapshot;
  }

  void onSnapshotSent(long index) {
    sentSnapshot = Math.max(sentSnapshot, index);
  }

  /** A period in ticks of this peer, at least one. */
  long ticksOf(Duration period) {
    long tick = Math.max(1, store.config().election().baseTick().toMillis());
    return Math.max(1, period.toMillis() / tick);
  }

  // What the loop has to do.

  /** Has the loop drive the peer before its turn ends. */
  void markDirty() {
    host.markDirty(peer);
  }

  void requestTick() {
    host.requestTick(peer);
  }

  /** Has the loop drive the peer now and whenever there is news, until nothing waits in it. */
  void await() {
    awaited = true;
    markDirty();
  }

  /** Whether something waits in the peer; spares most peers the look. */
  boolean isAwaited() {
    return awaited;
  }

  void setAwaited(boolean on) {
    awaited = on;
  }

  /** Answers of other peers to this leader decide about something. */
  void listen() {
    listening = true;
  }

  boolean isListening() {
    return listening;
  }

  void setListening(boolean on) {
    listening = on;
  }

  /** Ends the sleep of an idle region. */
  void wake() {
    node.wake();
    markDirty();
  }

  /** Has the loop remove the peer. */
  void destroy() {
    host.destroy(peer);
  }

  void salvage() {
    host.salvage(peer);
  }

  void giveWay(Runnable done) {
    host.giveWay(peer, done);
  }

  void buildSnapshot() {
    host.buildSnapshot(peer);
  }

  // Changes of the region, which the apply worker has stored already.

  void changeImage(RegionImage changed) {
    RegionImage previous = image;
    image = changed;
    store.directory().putRange(previous, changed);
    tellObservers();
  }

  /** Takes over the range that a merge made, in which {@code source} is no region any more. */
  void absorb(RegionImage merged, Region source) {
    RegionImage previous = image;
    image = merged;
    store.directory().putMerged(previous, merged, source);
    tellObservers();
  }

  /** A snapshot that ends with this entry has replaced the region's data. */
  void restart(RegionImage restored, long index, long term) {
    RegionImage previous = image.initialized() ? image : null;
    image = restored;
    state = PeerState.Normal;
    setApplied(index, term);
    setApplying(index);
    handle.publishApplied(index, index);
    store.directory().putRange(previous, restored);
    store.directory().releaseRange(regionId);
    restoring = false;
    dataMissing = false;
    tellObservers();
  }

  private void tellObservers() {
    store.observers().forEach(observer -> observer.onRegionChange(image.region()));
  }
}
