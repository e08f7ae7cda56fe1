package io.rutile.store.peer.log;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.Ready;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.apply.ApplyResult;
import io.rutile.store.apply.PendingWrite;
import io.rutile.store.peer.api.LogAppend;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.PeerSlot;
import io.rutile.store.peer.api.PeerStart;
import io.rutile.store.peer.api.PeriodicSchedule;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.snapshot.SnapshotFiles;
import io.rutile.store.snapshot.SnapshotInstaller;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A peer's log component: persists and applies Readys, and is the only component that modifies the
 * {@link Replica}'s metadata and apply progress. Owned by: store loop.
 *
 * <p>Entries, hard state and snapshots go to the log writer, and a Ready's persisted messages wait
 * for that write. Committed entries go to the apply worker. Neither the log writer nor the apply
 * worker reports routine progress. The peer polls for it ({@link #pollDurable}, {@link
 * #pollApplied}), and asks for notifications only while something is waiting.
 */
public final class PeerLog {
  private final Replica replica;
  private final RegionHandle handle;
  private final SnapshotReceiver receiver;
  private final ApplyWindow window;

  /** A linked list, oldest first, of the appends not yet reported to the Raft node as durable. */
  private @Nullable LogAppend oldest;

  private @Nullable LogAppend newest;
  private long appendedBytes;
  private int handledEvents;
  private boolean subscribed;

  public PeerLog(StoreContext store, PeerHost host, PeerSlot slot, PeerStart start) {
    this.replica = new Replica(store, host, slot, start);
    this.handle = start.handle();
    this.receiver = new SnapshotReceiver(replica);
    this.window = new ApplyWindow(replica);
  }

  public Replica replica() {
    return replica;
  }

  /** Publishes the applied index, and registers an initialized region with its apply worker. */
  public void start(PeerStart start) {
    handle.publishApplied(replica.appliedIndex(), replica.appliedIndex());
    if (replica.image().initialized()) {
      register(start.state(), start.applyState().getTruncatedState());
    }
  }

  private void register(RegionLocalState state, RaftTruncatedState truncated) {
    replica
        .host()
        .apply(
            new ApplyCommand.Register(
                handle,
                replica.image(),
                state,
                replica.appliedIndex(),
                replica.appliedTerm(),
                truncated));
  }

  public void handle(PeerCommand.ForLog command) {
    switch (command) {
      case PeerCommand.SnapshotBuilt built -> replica.snapshots().onBuilt(built.snapshot());
      case PeerCommand.SnapshotSent sent -> replica.snapshots().onSent(sent);
      case PeerCommand.SnapshotInstalled installed -> receiver.onInstalled(installed);
      case PeerCommand.ApplyDrained _ -> window.onWorkerDrained();
    }
  }

  /** Lets the Raft node send fetched entries to a follower while {@code drive} runs. */
  public void onFetched(PeerCommand.EntriesFetched fetched, Runnable drive) {
    replica.fetcher().onFetched(fetched, drive);
  }

  public void onSnapshotPrecheck(long from, boolean passed) {
    replica.snapshots().onPrecheck(from, passed);
  }

  /** Sends a message of a Ready. A snapshot travels on a stream of its own. */
  public void send(RaftMessage message) {
    if (message.getMessage().getMsgType() == MessageType.MsgSnapshot) {
      replica.snapshots().send(message);
    } else {
      replica.host().send(message);
    }
  }

  /** Frees an unsent snapshot that has expired, and a follower's applied entries. */
  public void tick(PeriodicSchedule periods) {
    if (periods.isDue(replica.store().config().snapshots().gcTick())) {
      replica.snapshots().dropExpired();
    }
    if (!replica.node().isLeader()) {
      replica.storage().evictCacheBelow(replica.appliedIndex() + 1);
    }
  }

  public void tickHibernated() {
    replica.snapshots().dropUnsent();
    replica.storage().evictCacheBelow(replica.appliedIndex() + 1);
  }

  public void reloadConfig() {
    replica.reloadConfig();
  }

  /** The total size of the entries that this peer has appended. */
  public long appendedBytes() {
    return appendedBytes;
  }

  /** Hands a Ready's entries, hard state and snapshot to the log writer. */
  public void persist(Ready ready) {
    boolean storeState = replica.storage().onReady(ready);
    Snapshot snapshot = ready.snapshot();
    if (snapshot != null) {
      receiver.install(snapshot);
    }
    List<RaftMessage> persistedMessages = replica.messenger().address(ready.persistedMessages());
    if (ready.mustSync() || storeState) {
      RaftLocalState state = storeState ? raftState() : null;
      write(
          new LogAppend(
              replica.regionId(),
              replica.node().isLeader(),
              ready.number(),
              ready.entries(),
              state,
              snapshot,
              persistedMessages));
    } else if (newest == null) {
      replica.node().onPersisted(ready.number());
      persistedMessages.forEach(replica.host()::send);
    } else {
      newest.join(ready.number(), persistedMessages);
    }
  }

  private RaftLocalState raftState() {
    return RaftLocalState.newBuilder().setHardState(replica.storage().hardState()).build();
  }

  /** Sends a message once the log has synced a write, which shows that its disk responds. */
  public void sendAfterSync(Message message) {
    List<RaftMessage> addressed = replica.messenger().address(List.of(message));
    write(
        new LogAppend(
            replica.regionId(),
            replica.node().isLeader(),
            0,
            List.of(),
            raftState(),
            null,
            addressed)); // Ready number 0: the append belongs to no Ready.
  }

  private void write(LogAppend append) {
    appendedBytes += append.bytes();
    // Entries stay in memory until they are durable, so a hung disk must eventually stop writes.
    long limit = replica.store().config().log().maxApplyUnpersistedLogLimit();
    replica.node().applyControl().setApplyAheadLimit(isBacklogged() ? 0 : limit);
    if (replica.node().isLeader() && replica.node().replication().isSingleVoterQuorum()) {
      append.requestNotification();
    }
    if (newest == null) {
      oldest = append;
    } else {
      newest.linkNext(append);
    }
    newest = append;
    if (!receiver.deferIfInstalling(append)) {
      replica.host().append(append);
    }
  }

  private boolean isBacklogged() {
    StoreContext store = replica.store();
    return store.logBacklog().isFullForLeaders(store.config().log().appendBacklogBytes());
  }

  /** Whether to drop an append, because its entries would only queue up behind a slow disk. */
  public boolean isOverBacklog(Message message) {
    StoreContext store = replica.store();
    return message.getMsgType() == MessageType.MsgAppend
        && message.getEntriesCount() > 0
        && message.getIndex() <= replica.node().lastIndex() // Otherwise Raft rejects it anyway.
        && !store
            .logBacklog()
            .admitFollower(replica.regionId(), message, store.config().log().appendBacklogBytes());
  }

  /** Removes and returns the oldest append, if it is durable. */
  public @Nullable LogAppend pollDurable() {
    LogAppend first = oldest;
    if (first == null || !first.isDurable()) {
      return null;
    }
    oldest = first.next();
    newest = oldest == null ? null : newest;
    return first;
  }

  /** Restarts the replica from a snapshot that is now durable in both the engine and the log. */
  public void restore(Snapshot snapshot) {
    Region region = SnapshotFiles.dataOf(snapshot).getRegion();
    long index = snapshot.getMetadata().getIndex();
    long term = snapshot.getMetadata().getTerm();
    replica.storage().restart(index, term, region);
    replica.restart(replica.image().with(region), index, term);
  }

  /** Reports a durable append to the Raft node. For a snapshot, call {@link #restore} first. */
  public void onPersisted(LogAppend durable) {
    boolean restored = durable.snapshot() != null;
    if (restored) {
      register(
          RegionLocalState.newBuilder()
              .setState(PeerState.Normal)
              .setRegion(replica.image().region())
              .build(),
          SnapshotInstaller.applyState(replica.appliedIndex(), replica.appliedTerm())
              .getTruncatedState());
      receiver.onRestored();
    }
    replica.storage().onPersisted(durable.entries());
    replica.node().onPersisted(durable.readyNumber());
    if (window.isFull() && isCacheFull()) {
      // The entries are read back when apply resumes.
      replica.storage().evictCacheBelow(Long.MAX_VALUE);
    }
    if (restored) {
      replica.node().advanceApplied(replica.appliedIndex());
    }
  }

  /** Tells the next snapshot which regions it replaces. Their peers are already unloaded. */
  public void setReplacedRegions(List<RegionLocalState> regions) {
    receiver.setReplacedRegions(regions);
  }

  /** Returns true if a snapshot is being restored. The peer is then removed once that is done. */
  public boolean deferRemoval() {
    return receiver.deferRemoval();
  }

  /** Subscribes to the appends in flight, as the Raft node's next step may depend only on them. */
  public void awaitLog() {
    for (LogAppend append = oldest; append != null; append = append.next()) {
      append.requestNotification();
    }
  }

  /** Abandons the appends in flight, and frees the cache and any unsent snapshot. */
  public void close() {
    for (LogAppend append = oldest; append != null; append = append.next()) {
      append.abandon();
    }
    oldest = null;
    newest = null;
    replica.snapshots().dropUnsent();
    replica.storage().close();
  }

  /** Sends committed entries to the apply worker, which completes the writes proposed for them. */
  public void apply(List<Entry> committed, List<PendingWrite> writes) {
    replica.setApplying(committed.getLast().getIndex());
    window.add(committed);
    replica
        .host()
        .apply(
            new ApplyCommand.Commit(
                replica.regionId(),
                committed,
                writes,
                replica.host().iterationNanos(),
                replica.node().replication().persistedIndex()));
  }

  /**
   * Picks up the apply worker's progress, and returns whether the applied index advanced. It does
   * not advance past admin results that are still in the mailbox.
   */
  public boolean pollApplied() {
    // Read the index before the event count, so that no event it covers is missed.
    long index = handle.appliedIndex();
    boolean advanced = index > replica.appliedIndex() && handle.events() == handledEvents;
    if (advanced) {
      advanceApplied(index);
    }
    window.update(); // A snapshot may have replaced the entries in flight.
    return advanced;
  }

  /**
   * Adopts the effect of an applied admin command. Returns whether the state for local reads must
   * be published again.
   */
  public boolean onOutcome(AdminOutcome outcome) {
    return replica.onApplied(outcome);
  }

  /** Marks the replica as unable to apply its log, until a snapshot replaces its data. */
  public void onDataMissing() {
    replica.onDataMissing();
  }

  public void onLeaderCommit(long index) {
    replica.onLeaderCommit(index);
  }

  /** Records an apply result. The Raft node is told only after its admin outcomes are handled. */
  public void onResult(ApplyResult result) {
    if (result.hasEvent()) {
      handledEvents++;
    }
    if (result.appliedIndex() > replica.appliedIndex()) {
      replica.setApplied(result.appliedIndex(), result.appliedTerm());
    }
  }

  /**
   * Tells the Raft node that {@code index} is applied. Fully replicated entries are rarely read
   * again, and evicting them now saves the garbage collector from copying them.
   */
  public void advanceApplied(long index) {
    replica.setApplied(index);
    RaftNode node = replica.node();
    node.advanceApplied(index);
    window.update();

    replica
        .storage()
        .evictCacheBelow(
            isCacheFull() ? index + 1 : Math.min(index, node.replication().replicatedIndex()));
  }

  private boolean isCacheFull() {
    StoreContext store = replica.store();
    return store.cachedLogBytes().get() > store.config().log().entryCacheBytes();
  }

  /**
   * Subscribes to the log and apply progress that the peer needs. Called after each drive.
   *
   * @param awaited whether anything waits for the applied index
   */
  public void subscribe(boolean awaited) {
    boolean needsApplyProgress = awaited || window.isFull();
    if (oldest != null
        && replica.node().commitIndex() > replica.node().replication().persistedIndex()) {
      awaitLog();
    }
    if (subscribed != needsApplyProgress) {
      subscribed = needsApplyProgress;
      handle.setSubscribed(needsApplyProgress);
      if (needsApplyProgress && handle.appliedIndex() > replica.appliedIndex()) {
        replica.markDirty(); // Entries were applied before the worker saw the subscription.
      }
    }
  }
}
