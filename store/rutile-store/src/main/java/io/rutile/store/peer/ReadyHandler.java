package io.rutile.store.peer;

import io.rutile.base.flight.FlightEvents;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.ReadState;
import io.rutile.raft.core.Ready;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.apply.ApplyResult;
import io.rutile.store.apply.PendingWrite;
import io.rutile.store.region.RegionHandle;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Carries out what the peer's Raft node wants done: messages that promise nothing leave at once,
 * entries and votes go to the log writer, messages that promise something wait for its report,
 * committed entries go to the apply worker. Owned by: store loop.
 *
 * <p>Most of what becomes durable or applied calls for nothing more. So nobody tells the peer: it
 * looks, by {@link #settle}, when it has something else to do. Where it waits for that, it says so.
 */
final class ReadyHandler {
  private final Peer peer;
  private final Replica replica;
  private final RegionHandle handle;
  private final Leadership leadership;
  private final PeerLinks links;
  private final PeerSnapshots snapshots;
  private final ReadQueue reads;
  private final WriteQueue writes;
  private final Runnable onRole;
  private final ApplyWindow window;

  /** What is on its way to the log, or there without the node's knowledge; linked, oldest first. */
  private @Nullable LogAppend oldest;

  private @Nullable LogAppend newest;
  private long appendedBytes;
  private int events;
  private boolean following;

  /**
   * @param peer to whom what goes to the log belongs
   * @param onRole is told when the node says something new about who leads
   */
  ReadyHandler(
      Peer peer,
      Replica replica,
      Leadership leadership,
      PeerLinks links,
      PeerSnapshots snapshots,
      ReadQueue reads,
      WriteQueue writes,
      Runnable onRole) {
    this.peer = peer;
    this.replica = replica;
    this.handle = replica.handle();
    this.leadership = leadership;
    this.links = links;
    this.snapshots = snapshots;
    this.reads = reads;
    this.writes = writes;
    this.onRole = onRole;
    this.window = new ApplyWindow(replica);
  }

  /** Bytes of all entries that went to the log. */
  long appendedBytes() {
    return appendedBytes;
  }

  void handle(Ready ready) {
    replica.store().metrics().loops().handled(ready);
    RaftNode node = replica.node();
    if (ready.heartbeatRound() > 0) {
      leadership.onRoundSent(ready.heartbeatRound(), replica.host().turnNanos());
    }
    if (ready.softState() != null
        || (node.isLeader() && !(leadership.leading() && leadership.term() == node.term()))) {
      onRole.run();
      reads.askAgain(node);
    }
    for (Message message : ready.messages()) {
      if (message.getMsgType() == MessageType.MsgSnapshot) {
        snapshots.send(message);
      } else {
        links.send(message);
      }
    }
    makeDurable(ready);
    apply(ready.committedEntries());
    for (ReadState read : ready.readStates()) {
      long asked = reads.onAnswer(read.requestContext(), read.index());
      if (asked != Long.MIN_VALUE && node.isLeader()) {
        leadership.onCommitted(node, node.term(), asked);
      }
    }
  }

  // The log.

  private void makeDurable(Ready ready) {
    boolean storeState = replica.storage().onReady(ready);
    Snapshot snapshot = ready.snapshot();
    if (snapshot != null) {
      snapshots.install(snapshot);
    }
    List<RaftMessage> promises = links.address(ready.persistedMessages());
    if (ready.mustSync() || storeState) {
      RaftLocalState state = storeState ? raftState() : null;
      write(new LogAppend(peer, ready.number(), ready.entries(), state, snapshot, promises));
    } else if (newest == null) {
      replica.node().onPersisted(ready.number());
      promises.forEach(replica.host()::send);
    } else {
      newest.join(ready.number(), promises);
    }
  }

  private RaftLocalState raftState() {
    return RaftLocalState.newBuilder().setHardState(replica.storage().hardState()).build();
  }

  /** Sends a message once the log has synced a write, which shows that its disk responds. */
  void sendAfterSync(Message message) {
    List<RaftMessage> promise = links.address(List.of(message));
    write(new LogAppend(peer, 0, List.of(), raftState(), null, promise)); // belongs to no Ready
  }

  private void write(LogAppend append) {
    appendedBytes += append.bytes();
    // Entries stay in memory until they are durable, so a hung disk must stop the writes in the
    // end.
    long limit = replica.store().config().log().maxApplyUnpersistedLogLimit();
    replica.node().applyControl().setApplyAheadLimit(isBacklogged() ? 0 : limit);
    if (replica.node().isLeader() && replica.node().replication().decidesAlone()) {
      append.await();
    }
    if (newest == null) {
      oldest = append;
    } else {
      newest.linkNext(append);
    }
    newest = append;
    if (!snapshots.hold(append)) {
      replica.host().append(append);
    }
  }

  private boolean isBacklogged() {
    StoreContext store = replica.store();
    return store.logBacklog().isFullForLeaders(store.config().log().appendBacklogBytes());
  }

  /** Whether a message brings entries that would only pile up in front of a slow disk. */
  boolean overflows(Message message) {
    StoreContext store = replica.store();
    return message.getMsgType() == MessageType.MsgAppend
        && message.getEntriesCount() > 0
        && message.getIndex() <= replica.node().lastIndex() // else Raft rejects it
        && !store
            .logBacklog()
            .admitFollower(replica.regionId(), message, store.config().log().appendBacklogBytes());
  }

  /** Tells the node what has become durable and what was applied since the last call. */
  void settle() {
    LogAppend first = oldest;
    while (first != null && first.isDurable()) {
      oldest = first.next();
      newest = oldest == null ? null : newest;
      settle(first);
      first = oldest;
    }
    long index = handle.appliedIndex(); // before the events that it may include
    if (index > replica.appliedIndex() && handle.events() == events) {
      applied(index);
    }
    window.settle(); // a snapshot may have replaced what was in flight
  }

  private void settle(LogAppend durable) {
    Snapshot snapshot = durable.snapshot();
    if (snapshot != null) {
      snapshots.onDurable(snapshot);
    }
    replica.storage().onPersisted(durable.entries());
    writes.onPersisted(durable);
    replica.node().onPersisted(durable.readyNumber());
    if (window.isFull() && isCacheFull()) {
      replica.storage().evictCacheBelow(Long.MAX_VALUE); // they are read back when their turn comes
    }
    if (snapshot != null) {
      replica.node().advanceApplied(replica.appliedIndex());
    }
  }

  /** What the node has just learnt may need no more than that its own log is durable. */
  void awaitLog() {
    for (LogAppend append = oldest; append != null; append = append.next()) {
      append.await();
    }
  }

  /** The peer is gone. */
  void abandon() {
    for (LogAppend append = oldest; append != null; append = append.next()) {
      append.abandon();
    }
    oldest = null;
    newest = null;
  }

  // The state machine.

  private void apply(List<Entry> committed) {
    if (committed.isEmpty()) {
      return;
    }
    long applyingIndex = committed.getLast().getIndex();
    replica.setApplying(applyingIndex);
    window.add(committed);
    List<PendingWrite> settled = writes.takeUpTo(applyingIndex);
    writes.failOvertaken(committed.getLast().getTerm());
    if (!settled.isEmpty()) {
      PendingWrite newestWrite = settled.getLast();
      leadership.onCommitted(replica.node(), newestWrite.term(), newestWrite.proposedNanos());
      StoreContext store = replica.store();
      long nanos = store.clock().monotonicNanos() - newestWrite.proposedNanos();
      boolean durable = newestWrite.index() <= replica.node().replication().persistedIndex();
      store.metrics().commitLog(nanos, durable);
      FlightEvents.raftCommit(replica.regionId(), nanos);
    }
    replica
        .host()
        .apply(
            new ApplyCommand.Commit(
                replica.regionId(),
                committed,
                settled,
                replica.host().turnNanos(),
                replica.node().replication().persistedIndex()));
  }

  /** The apply worker tells of a step. The node is to hear of it after the outcomes. */
  void onResult(ApplyResult result) {
    if (result.event()) {
      events++;
    }
    if (result.appliedIndex() > replica.appliedIndex()) {
      replica.setApplied(result.appliedIndex(), result.appliedTerm());
    }
  }

  /**
   * Entries up to {@code index} are applied. Those that everybody holds are not read again in
   * general: let go at once they are cheap for the collector, which else moves them about.
   */
  void applied(long index) {
    replica.setApplied(index);
    RaftNode node = replica.node();
    node.advanceApplied(index);
    window.settle();
    writes.onApplied(index);
    replica
        .storage()
        .evictCacheBelow(
            isCacheFull() ? index + 1 : Math.min(index, node.replication().replicatedIndex()));
  }

  void onApplyDrained() {
    window.onWorkerDrained();
  }

  private boolean isCacheFull() {
    StoreContext store = replica.store();
    return store.cachedLogBytes().get() > store.config().log().entryCacheBytes();
  }

  /**
   * At the end of the peer's turn: says what it waits for.
   *
   * @param awaited whether something has to be done once more is applied
   */
  void follow(boolean awaited) {
    boolean forApplied = awaited || window.isFull();
    if (oldest != null
        && replica.node().commitIndex() > replica.node().replication().persistedIndex()) {
      awaitLog();
    }
    if (following != forApplied) {
      following = forApplied;
      handle.follow(forApplied);
      if (forApplied && handle.appliedIndex() > replica.appliedIndex()) {
        replica.markDirty(); // it was applied before the worker could know
      }
    }
  }
}
