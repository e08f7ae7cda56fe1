package io.rutile.meta;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Ticker;
import io.rutile.base.error.Async;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.etcdserverpb.LeaseRevokeRequest;
import io.rutile.proto.pdmetapb.LeaderClaim;
import io.rutile.proto.pdmetapb.MetaCommand;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import io.rutile.raft.core.LeaderLease;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.raft.core.RaftConfig;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.Ready;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loop of a PD member's metadata store. Each iteration handles the queued tasks, ticks,
 * and then persists, sends and applies the Raft core's Ready. Writes that queue up during a log
 * sync share the next sync.
 *
 * <p>A new leader first proposes a {@link LeaderClaim} command, and starts serving once it has
 * applied that claim. By then it has applied everything that an earlier leader acknowledged. It
 * accepts writes only from then on, and only in that term.
 *
 * <p>Any failure of the Raft core, the log or the state machine stops the loop permanently, since
 * its state may no longer match what it has acknowledged.
 */
final class MetaLoop implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MetaLoop.class);

  /** Log compaction keeps a fifth of a snapshot interval, for members that lag slightly. */
  private static final long RETAINED_LOG_DIVISOR = 5;

  /** The log size that forces an early snapshot, because the log is held in memory. */
  private static final long SNAPSHOT_THRESHOLD_BYTES = Share.PD_LOG.bytes();

  /** Bounds the appends that queue up on a slow follower. */
  private static final long MAX_INFLIGHT_BYTES = 8 << 20;

  private static final int MAX_TASKS_PER_ITERATION = 512;

  /** How often the leader checks for expired leases and learners to promote. */
  private static final int LEADER_CHECK_TICKS = 5;

  private final MetaStoreOptions options;
  private final Clock clock;
  private final SnapshotStore snapshots;
  private final MetaMachine machine;
  private final MetaLog log;
  private final RaftNode node;
  private volatile LeaderLease lease;
  private final ReadBarriers barriers;
  private final PendingWrites pending;
  private final MembershipChanges membership;
  private final ElectionRetry electionRetry;
  private final LinkedBlockingQueue<MetaTask> queue = new LinkedBlockingQueue<>();
  private final List<LeadershipListener> listeners = new ArrayList<>();
  private final Set<Long> revoking = new HashSet<>();
  private final Ticker ticker;
  private final Thread thread;
  private volatile Leadership leadership = Leadership.NONE;
  private volatile RaftProgress progress;
  private volatile Set<Long> voters;
  private volatile boolean running = true;
  private long claimProposedTerm;

  /** If set, the loop stops with this error after sending the current iteration's messages. */
  private @Nullable MetaStoreException stopReason;

  private long bytesSinceSnapshot;
  private int ticks;

  MetaLoop(MetaStoreOptions options, Bootstrap bootstrap) {
    this.options = options;
    this.clock = options.clock();
    this.ticker = new Ticker(clock, Duration.ofMillis(options.tickMillis()));
    this.snapshots = new SnapshotStore(options.directory());
    IncomingSnapshot.deleteAll(options.directory());
    MetaSnapshot stored = snapshots.load();
    boolean fresh = stored == null;
    MetaSnapshot base = stored == null ? bootstrap.initialSnapshot() : stored;
    if (fresh) {
      MetaLog.requireUnused(options.log());
      snapshots.save(base);
    } else if (isRemoved(base.getConfState())) {
      throw MetaStoreException.removed();
    }
    this.machine = new MetaMachine(clock, base);
    this.log = new MetaLog(options.log(), base, snapshots);
    this.lease = newLease(0);
    this.node = new RaftNode(config(base, fresh), log);
    this.progress = new RaftProgress(node.term(), node.commitIndex(), base.getAppliedIndex());
    long firstId = options.random().nextLong();
    this.barriers = new ReadBarriers(node, firstId);
    this.pending = new PendingWrites(firstId);
    this.membership = new MembershipChanges(options.memberId(), node, machine, pending);
    this.electionRetry = new ElectionRetry(node, options.electionTicks(), options.random());
    this.voters = Set.copyOf(base.getConfState().getVotersList());
    this.thread = Thread.ofPlatform().name("pd-meta").daemon().unstarted(this::run);
  }

  private boolean isRemoved(ConfState conf) {
    return conf.getVotersCount() > 0 && !MembershipChanges.contains(conf, options.memberId());
  }

  private RaftConfig config(MetaSnapshot base, boolean fresh) {
    return RaftConfig.builder(options.memberId(), options.random())
        .electionTicks(options.electionTicks())
        .maxElectionTicks(options.electionTicks() * 5 / 4)
        .heartbeatTicks(Math.max(1, options.electionTicks() / 10))
        .maxInflightBytes(MAX_INFLIGHT_BYTES)
        .applied(base.getAppliedIndex())
        .mayBeBoundByLease(!fresh && !isSoleVoter(base.getConfState()))
        .build();
  }

  void start() {
    thread.start();
  }

  void offer(MetaTask task) {
    queue.add(task);
    if (!running) {
      failQueuedTasks();
    }
  }

  Path directory() {
    return options.directory();
  }

  MetaMachine machine() {
    return machine;
  }

  Leadership leadership() {
    return leadership;
  }

  RaftProgress progress() {
    return progress;
  }

  Set<Long> voters() {
    return voters;
  }

  boolean isBlankInitialMember() {
    return log.isBlank();
  }

  boolean isLeaseValid(long term) {
    LeaderLease currentLease = lease;
    return term != 0
        && currentLease.term() == term
        && currentLease.isValidAt(clock.monotonicNanos());
  }

  private void run() {
    try {
      begin();
      while (running) {
        runOnce(queue.poll(waitNanos(), TimeUnit.NANOSECONDS));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | java.lang.Error e) {
      LOG.error("PD meta store failed and is shutting down", e);
      options.onFatalError().accept(e);
    } finally {
      end();
    }
  }

  /** Call before the first {@link #runOnce}. */
  void begin() {
    options.transport().updateMembers(machine.members());
    ticker.restart();
    if (isSoleVoter(log.confState())) {
      node.campaign();
    }
  }

  private boolean isSoleVoter(ConfState conf) {
    return conf.getVotersCount() == 1
        && conf.getVotersOutgoingCount() == 0
        && conf.getVoters(0) == options.memberId();
  }

  /** Runs one iteration, for {@code first} and the tasks queued behind it. */
  void runOnce(@Nullable MetaTask first) {
    if (first != null) {
      handle(first);
      drainQueue();
    }
    tickIfDue();
    barriers.sendReadIndex();
    while (running && node.hasReady()) {
      processReady(null);
    }
    barriers.release(machine.appliedIndex());
    if (stopReason != null) {
      throw stopReason;
    }
  }

  /** Runs one iteration without waiting for a task. For callers that drive the loop themselves. */
  void runOnce() {
    runOnce(queue.poll());
  }

  /** Call after the last {@link #runOnce}. Fails all pending requests. */
  void end() {
    running = false;
    publish(Leadership.NONE);
    lease.revoke();
    failQueuedTasks();
    barriers.fail(MetaStoreException.closed());
    pending.failAll("etcdserver: server stopped");
  }

  private long waitNanos() {
    return node.hasReady() ? 0 : Math.max(0, ticker.nextNanos() - clock.monotonicNanos());
  }

  private void drainQueue() {
    for (int i = 1; i < MAX_TASKS_PER_ITERATION; i++) {
      MetaTask task = queue.poll();
      if (task == null) {
        return;
      }
      handle(task);
    }
  }

  private void tickIfDue() {
    if (ticker.tryTick()) {
      node.tick();
      node.stepDownIfQuorumInactive();
      electionRetry.tick();
      barriers.tick();
      membership.tick();
      ticks++;
      if (ticks % LEADER_CHECK_TICKS == 0 && leadership.serving()) {
        revokeExpired();
        membership.promoteLearner();
      }
    }
  }

  private void handle(MetaTask task) {
    switch (task) {
      case MetaTask.Step step -> node.step(step.message());
      case MetaTask.Install install -> receiveSnapshot(install);
      case MetaTask.RewriteSnapshot() -> writeSnapshot();
      case MetaTask.Unreachable report -> node.reportUnreachable(report.memberId());
      case MetaTask.SnapshotSent sent -> node.reportSnapshot(sent.memberId(), sent.delivered());
      case MetaTask.Leave leave -> stopReason = leave.reason();
      case MetaTask.Propose propose -> propose(propose);
      case MetaTask.ChangeMember change -> changeMember(change);
      case MetaTask.Barrier barrier -> {
        if (leadership.serving() && isLeaseValid(leadership.term())) {
          barrier.done().complete(null);
        } else {
          barriers.add(barrier.done());
        }
      }
      case MetaTask.KeepAlive keepAlive -> {
        if (leadership.serving()) {
          keepAlive.done().complete(machine.state().leases().renew(keepAlive.leaseId()));
        } else {
          keepAlive.done().completeExceptionally(MetaStoreException.notLeader());
        }
      }
      case MetaTask.AddLeadershipListener add -> {
        listeners.add(add.listener());
        add.listener().onLeadershipChanged(leadership);
      }
      case MetaTask.Transfer transfer -> transfer(transfer.memberId());
      case MetaTask.Wake() -> {}
    }
  }

  private void transfer(long memberId) {
    if (node.isLeader()) {
      membership.transfer(memberId);
    } else if (memberId != 0) {
      node.transferLeader(memberId);
    }
  }

  private void propose(MetaTask.Propose write) {
    boolean wrongTerm = write.term() != 0 && write.term() != leadership.term();
    if (!leadership.serving() || wrongTerm) {
      write.done().completeExceptionally(MetaStoreException.notLeader());
      return;
    }
    long sequence = pending.add(write.done());
    ByteString data =
        write
            .command()
            .setProposer(options.memberId())
            .setSequence(sequence)
            .build()
            .toByteString();
    try {
      node.propose(ByteString.EMPTY, data);
    } catch (ProposalDroppedException e) {
      pending.fail(sequence, MetaStoreException.notLeader());
    }
  }

  private void changeMember(MetaTask.ChangeMember change) {
    if (!leadership.serving()) {
      change.done().completeExceptionally(MetaStoreException.notLeader());
      return;
    }
    membership.change(change.record(), change.done());
  }

  private void processReady(@Nullable Path receivedSnapshot) {
    long startNanos = clock.monotonicNanos();
    Ready ready = node.ready();
    if (!node.isLeader() || node.isLeaseRevoked()) {
      lease.revoke(); // Revoke the lease before sending a message that could elect another member.
    }
    if (ready.heartbeatRound() != 0) {
      lease.onRoundSent(ready.heartbeatRound(), startNanos);
    }
    send(ready.messages());
    if (ready.snapshot() != null) {
      install(ready, Objects.requireNonNull(receivedSnapshot));
    }
    long writeNanos = clock.monotonicNanos();
    log.write(ready);
    if (ready.mustSync()) {
      options.onSync().accept(clock.monotonicNanos() - writeNanos);
    }
    send(ready.persistedMessages());
    node.onPersisted(ready.number());
    ready.readStates().forEach(barriers::onReadState);
    updateLeadership();
    for (Entry entry : ready.committedEntries()) {
      apply(entry);
      bytesSinceSnapshot += entry.getData().size();
    }
    if (!ready.committedEntries().isEmpty()) {
      node.advanceApplied(ready.committedEntries().getLast().getIndex());
      updateLeadership();
      maybeSnapshot();
    }
    progress = new RaftProgress(node.term(), node.commitIndex(), machine.appliedIndex());
  }

  private void send(List<Message> messages) {
    options.transport().send(messages.stream().filter(message -> !message.hasSnapshot()).toList());
    for (Message message : messages) {
      if (message.hasSnapshot()) {
        InputStream file = snapshots.open(message.getSnapshot(), this::writeSnapshot);
        if (file == null) {
          offer(new MetaTask.SnapshotSent(message.getTo(), false));
        } else {
          options.transport().sendSnapshot(message, file);
        }
      }
    }
  }

  /**
   * Steps a snapshot message and processes the resulting Ready immediately, so that a snapshot in a
   * Ready always corresponds to this task's file.
   */
  private void receiveSnapshot(MetaTask.Install task) {
    try {
      node.step(task.message());
      while (node.hasReady()) {
        processReady(task.file());
      }
      task.done().complete(null);
    } finally {
      task.done().completeExceptionally(MetaStoreException.closed());
    }
  }

  private void install(Ready ready, Path receivedSnapshot) {
    MetaSnapshot snapshot =
        snapshots.install(receivedSnapshot, Objects.requireNonNull(ready.snapshot()).getMetadata());
    log.startAfter(snapshot, ready.hardState());
    machine.restore(snapshot);
    voters = Set.copyOf(log.confState().getVotersList());
    options.transport().updateMembers(machine.members());
    node.advanceApplied(snapshot.getAppliedIndex());
  }

  /** Proposes a {@link LeaderClaim} on becoming leader, and stops serving on losing leadership. */
  private void updateLeadership() {
    if (!node.isLeader()) {
      if (claimProposedTerm != 0) {
        claimProposedTerm = 0;
        lease.revoke();
        pending.failAll("etcdserver: leader changed");
      }
      publish(new Leadership(node.leaderId(), node.term(), false));
      return;
    }
    if (lease.term() != node.term()) {
      lease.revoke();
      lease = newLease(node.term());
    }
    if (claimProposedTerm != node.term()) {
      pending.failAll("etcdserver: leader changed");
      proposeClaim();
    }
    lease.onProgress(node, clock.monotonicNanos());
    boolean serving = machine.isClaimedBy(options.memberId(), node.term());
    publish(new Leadership(options.memberId(), node.term(), serving));
  }

  private LeaderLease newLease(long term) {
    return new LeaderLease(
        term,
        LeaderLease.length(
            options.electionTicks(), options.electionTimeoutNanos() / options.electionTicks()));
  }

  private void proposeClaim() {
    MetaCommand claim =
        MetaCommand.newBuilder()
            .setProposer(options.memberId())
            .setLeaderClaim(LeaderClaim.newBuilder().setTerm(node.term()))
            .build();
    try {
      node.propose(ByteString.EMPTY, claim.toByteString());
      claimProposedTerm = node.term();
      node.ping(); // The first heartbeat round establishes the lease.
    } catch (ProposalDroppedException e) {
      LOG.atDebug()
          .addKeyValue("term", node.term())
          .addKeyValue("reason", e.reason())
          .log("leader claim was not proposed; retrying");
    }
  }

  private void publish(Leadership current) {
    if (!current.equals(leadership)) {
      if (current.serving()) {
        machine.state().leases().renewAll();
        revoking.clear();
      }
      leadership = current;
      for (LeadershipListener listener : listeners) {
        listener.onLeadershipChanged(current);
      }
    }
  }

  private void apply(Entry entry) {
    int started = machine.startedMembers();
    try {
      if (entry.getEntryType() == EntryType.EntryNormal) {
        if (!entry.getData().isEmpty()) {
          apply(MetaCommand.parseFrom(entry.getData()));
        }
      } else {
        applyConfChange(entry);
      }
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          "PD:etcd:ErrLogCorrupt", "entry " + entry.getIndex() + " of PD's Raft log", e);
    }
    machine.setApplied(entry.getIndex(), entry.getTerm());
    // Snapshot after a conf change or a member's first start. The commit index is not synced, and a
    // power failure must not lose the record that a member has run.
    if (entry.getEntryType() != EntryType.EntryNormal || machine.startedMembers() > started) {
      writeSnapshot();
      stopReason = isRemoved(log.confState()) ? MetaStoreException.removed() : stopReason;
    }
  }

  private void apply(MetaCommand command) {
    try {
      completeProposal(command, machine.apply(command));
    } catch (MetaStoreException e) {
      if (command.getProposer() == options.memberId()) {
        pending.fail(command.getSequence(), e);
      }
    }
    if (command.hasMember()) {
      options.transport().updateMembers(machine.members());
    }
  }

  private void completeProposal(MetaCommand command, @Nullable Object response) {
    if (command.getProposer() == options.memberId()) {
      pending.complete(command.getSequence(), response);
    }
  }

  private void applyConfChange(Entry entry) throws InvalidProtocolBufferException {
    ConfChangeV2 change = ConfChangeV2.parseFrom(entry.getData());
    log.confState(node.applyConfChange(change));
    voters = Set.copyOf(log.confState().getVotersList());
    if (!change.getContext().isEmpty()) {
      MetaCommand command = MetaCommand.parseFrom(change.getContext());
      machine.changeMember(command.getMember());
      completeProposal(command, null);
      options.transport().updateMembers(machine.members());
    }
  }

  private void maybeSnapshot() {
    if (machine.appliedIndex() - snapshots.index() >= options.snapshotEntries()) {
      writeSnapshot();
      log.compact(machine.appliedIndex() - options.snapshotEntries() / RETAINED_LOG_DIVISOR);
    } else if (bytesSinceSnapshot >= SNAPSHOT_THRESHOLD_BYTES) {
      long previous = snapshots.index();
      writeSnapshot();
      log.compact(previous);
    }
  }

  private void writeSnapshot() {
    snapshots.save(machine.snapshot(log.confState()));
    bytesSinceSnapshot = 0;
  }

  private void revokeExpired() {
    if (!isLeaseValid(leadership.term())) {
      return;
    }
    for (long id : machine.state().leases().expired()) {
      if (revoking.add(id)) {
        var done = new CompletableFuture<Object>();
        Async.whenComplete(done, (response, failure) -> revoking.remove(id));
        propose(
            new MetaTask.Propose(
                MetaCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id)),
                leadership.term(),
                done));
      }
    }
  }

  private void failQueuedTasks() {
    MetaStoreException closed = MetaStoreException.closed();
    for (MetaTask task = queue.poll(); task != null; task = queue.poll()) {
      switch (task) {
        case MetaTask.Propose propose -> propose.done().completeExceptionally(closed);
        case MetaTask.ChangeMember change -> change.done().completeExceptionally(closed);
        case MetaTask.Barrier barrier -> barrier.done().completeExceptionally(closed);
        case MetaTask.KeepAlive keepAlive -> keepAlive.done().completeExceptionally(closed);
        case MetaTask.Install install -> install.done().completeExceptionally(closed);
        case MetaTask.RewriteSnapshot() -> {}
        case MetaTask.Step ignored -> {}
        case MetaTask.Unreachable ignored -> {}
        case MetaTask.Leave ignored -> {}
        case MetaTask.SnapshotSent ignored -> {}
        case MetaTask.AddLeadershipListener ignored -> {}
        case MetaTask.Transfer ignored -> {}
        case MetaTask.Wake() -> {}
      }
    }
  }

  @Override
  public void close() {
    running = false;
    queue.add(new MetaTask.Wake());
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    machine.watches().close();
    options.transport().close();
    options.log().close();
  }
}
