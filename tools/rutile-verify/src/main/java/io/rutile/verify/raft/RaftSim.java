package io.rutile.verify.raft;

import com.google.protobuf.ByteString;
import io.rutile.base.text.Texts;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.Ready;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic simulation of one Raft group on virtual time. It first injects the faults that
 * the seed's {@link SimOptions} enable. Then the faults stop, and the group must elect a leader and
 * converge. {@link SimChecker} checks the invariants throughout.
 */
public final class RaftSim {
  /**
   * Statistics of a run without violations.
   *
   * @param traceHash a hash of all events; equal for equal seeds
   * @param electionTicks ticks from the end of the faults until there was a leader
   */
  public record Result(
      long seed,
      long events,
      long traceHash,
      long committed,
      int terms,
      long reads,
      long crashes,
      long confChanges,
      long snapshots,
      long transfers,
      long electionTicks) {}

  private static final int LEADER_WITHIN_ELECTION_TIMEOUTS = 20;
  private static final int FAULT_FREE_TICKS = 50;
  private static final int MAX_CONVERGENCE_TICKS = 300;

  final SimClock clock = new SimClock();
  final SimOptions options;
  final List<SimNode> nodes = new ArrayList<>();
  final SimNetwork network;
  final SimChecker checker;
  final RandomGenerator random;
  private final long seed;
  private final FaultInjector faults;
  private long events;
  private long traceHash;
  private long requests;
  private long snapshots;
  private boolean faultsStopped;
  private boolean clientsStopped;

  private RaftSim(long seed) {
    this.seed = seed;
    SplittableRandom source = new SplittableRandom(seed);
    this.options = SimOptions.random(source);
    this.random = source.split();
    this.network =
        new SimNetwork(clock, options, source.split(), this::receive, this::onMessageLost);
    ConfState.Builder members = ConfState.newBuilder();
    for (long id = 1; id <= options.voters(); id++) {
      members.addVoters(id);
    }
    for (long id = 1; id <= options.voters() + options.spares(); id++) {
      SimDisk disk = id <= options.voters() ? SimDisk.bootstrapped(members.build()) : new SimDisk();
      // Clock rates differ by up to 8 percent, which leases must tolerate.
      int interval = SimOptions.TICK * (96 + random.nextInt(9)) / 100;
      nodes.add(new SimNode(id, disk, interval, options, source.split()));
    }
    this.checker = new SimChecker(nodes);
    this.faults = new FaultInjector(this);
  }

  /**
   * Runs a seed.
   *
   * @param faultTicks the length of the fault phase
   * @throws SimViolation if an invariant is violated
   */
  public static Result run(long seed, int faultTicks) {
    RaftSim sim = new RaftSim(seed);
    try {
      return sim.run(faultTicks);
    } catch (SimViolation violation) {
      throw new SimViolation(sim.describe(violation), violation);
    } catch (RuntimeException e) {
      throw new SimViolation(sim.describe(e), e);
    }
  }

  private String describe(Throwable failure) {
    StringBuilder text =
        new StringBuilder(
            Texts.format(
                "seed %d, event %d, virtual time %d, %s: %s",
                seed, events, clock.now(), options, failure));
    for (SimNode node : nodes) {
      text.append(System.lineSeparator())
          .append(node.isUp() ? node.raft().status().toString().replace('\n', ' ') : "down");
    }
    return text.toString();
  }

  private Result run(int faultTicks) {
    nodes.forEach(node -> clock.after(random.nextInt(node.tickInterval), () -> tick(node)));
    faults.start();
    clock.after(1, this::runClient);
    runUntil(clock.now() + (long) faultTicks * SimOptions.TICK);
    long electionTicks = stopFaultsAndElect();
    awaitConvergence();
    return new Result(
        seed,
        events,
        traceHash,
        checker.highestCommit(),
        checker.terms(),
        checker.reads(),
        faults.crashes(),
        faults.confChanges(),
        snapshots,
        faults.transfers(),
        electionTicks);
  }

  private void runUntil(long deadline) {
    while (clock.step(deadline)) {
      events++;
    }
  }

  void trace(long kind, long value) {
    traceHash = (traceHash ^ kind) * 0x9E3779B97F4A7C15L;
    traceHash = Long.rotateLeft(traceHash ^ value ^ clock.now(), 23) * 0xBF58476D1CE4E5B9L;
  }

  /** Stops all faults and waits for a leader. */
  private long stopFaultsAndElect() {
    faultsStopped = true;
    faults.stop();
    network.stopFaults();
    for (SimNode node : nodes) {
      node.pausedUntil = 0;
      node.disk.setSnapshotReady(true);
      if (!node.isUp()) {
        restart(node);
      }
      processReadys(node);
    }
    long start = clock.now();
    // The timeout is randomized between one and two times the configured ticks.
    long limit = 2L * LEADER_WITHIN_ELECTION_TIMEOUTS * SimOptions.ELECTION_TICKS;
    while (leader() == null) {
      runUntil(clock.now() + SimOptions.TICK);
      SimChecker.require(
          clock.now() - start < limit * SimOptions.TICK, "no leader after the faults stopped");
    }
    return (clock.now() - start) / SimOptions.TICK;
  }

  /** The leader with the highest term among those that have committed an entry in their term. */
  @Nullable SimNode leader() {
    SimNode best = null;
    for (SimNode node : nodes) {
      boolean isLeader =
          node.isUp() && node.raft().isLeader() && node.raft().replication().commitToCurrentTerm();
      if (isLeader && (best == null || best.raft().term() < node.raft().term())) {
        best = node;
      }
    }
    return best;
  }

  /** Waits until every member has applied all committed entries. */
  private void awaitConvergence() {
    runUntil(clock.now() + (long) FAULT_FREE_TICKS * SimOptions.TICK);
    clientsStopped = true;
    long start = clock.now();
    while (!hasConverged()) {
      runUntil(clock.now() + SimOptions.TICK);
      SimChecker.require(
          clock.now() - start < (long) MAX_CONVERGENCE_TICKS * SimOptions.TICK,
          "members do not catch up");
    }
  }

  private boolean hasConverged() {
    SimNode leader = leader();
    if (leader == null || leader.machine().index() < checker.highestCommit()) {
      return false;
    }
    ConfState members = leader.raft().status().confState();
    for (SimNode node : nodes) {
      boolean member =
          members.getVotersList().contains(node.id) || members.getLearnersList().contains(node.id);
      if (member && node.machine().hash() != leader.machine().hash()) {
        return false;
      }
    }
    return true;
  }

  // Nodes.

  private void tick(SimNode node) {
    clock.after(node.tickInterval, () -> tick(node));
    if (!node.isUp()) {
      return;
    }
    if (isPaused(node)) {
      node.missedTicks++;
      return;
    }
    trace(1, node.id);
    node.raft().tick();
    processReadys(node);
  }

  private boolean isPaused(SimNode node) {
    return node.pausedUntil > clock.now();
  }

  /**
   * Runs {@code work} on the node. The work is deferred while the node is paused, and dropped if
   * the node has crashed.
   */
  private void onNode(SimNode node, int incarnation, Runnable work) {
    if (!node.isUp() || node.incarnation != incarnation) {
      return;
    }
    if (isPaused(node)) {
      clock.after(node.pausedUntil - clock.now(), () -> onNode(node, incarnation, work));
      return;
    }
    // Deliver the ticks missed during a pause first, because leases depend on them.
    for (; node.missedTicks > 0; node.missedTicks--) {
      node.raft().tick();
    }
    work.run();
  }

  /** Handles the node's Readys, either now or after a short delay. */
  void processReadys(SimNode node) {
    checker.onStep(node);
    node.updateLease(clock.now());
    checker.checkLeases(clock.now());
    if (random.nextInt(4) == 0) {
      int incarnation = node.incarnation;
      clock.after(random.nextInt(100), () -> onNode(node, incarnation, () -> takeReadys(node)));
    } else {
      takeReadys(node);
    }
  }

  private void takeReadys(SimNode node) {
    while (node.raft().hasReady()) {
      boolean idle = !node.isWriting();
      Ready ready = node.takeReady(clock.now());
      trace(2, node.id + 31 * ready.number());
      checker.onReady(node, ready);
      ready.messages().forEach(this::send);
      if (idle) {
        scheduleWrite(node);
      }
      if (!ready.committedEntries().isEmpty()) {
        scheduleApply(node);
      }
      if (node.disk.takeSnapshotRequested()) {
        node.disk.flush(node.machine());
      }
      if (node.disk.isFetching()) {
        int incarnation = node.incarnation;
        clock.after(1 + random.nextInt(300), () -> onNode(node, incarnation, () -> fetch(node)));
      }
      checker.onStep(node);
    }
  }

  private void fetch(SimNode node) {
    if (node.disk.isFetching()) {
      node.disk.finishFetches();
      node.raft().replication().onEntriesFetched();
      processReadys(node);
    }
  }

  private void scheduleWrite(SimNode node) {
    int incarnation = node.incarnation;
    boolean slow = node.nextWrite().hasWrites();
    int max =
        faultsStopped
            ? Math.min(options.maxDiskDelay(), SimOptions.TICK / 4)
            : options.maxDiskDelay();
    long delay = slow ? Math.max(1 + random.nextInt(max), node.diskHangsUntil - clock.now()) : 0;
    clock.after(delay, () -> onNode(node, incarnation, () -> write(node)));
  }

  private void write(SimNode node) {
    long number = node.nextWrite().number();
    trace(3, node.id + 31 * number);
    Ready written = node.nextWrite();
    node.finishWrite().forEach(this::send);
    if (node.isWriting()) {
      scheduleWrite(node);
    }
    // The node may be notified of the write after its persisted messages have been sent.
    int incarnation = node.incarnation;
    if (written.snapshot() == null && random.nextInt(4) == 0) {
      clock.after(
          random.nextInt(200), () -> onNode(node, incarnation, () -> reportWritten(node, number)));
    } else {
      reportWritten(node, number);
      if (written.snapshot() != null) {
        node.raft().advanceApplied(written.snapshot().getMetadata().getIndex());
        checker.onApplied(node);
        reportSnapshot(node.id, true);
        processReadys(node);
      }
    }
  }

  private void reportWritten(SimNode node, long number) {
    node.raft().onPersisted(number);
    processReadys(node);
  }

  private void scheduleApply(SimNode node) {
    int incarnation = node.incarnation;
    clock.after(1 + random.nextInt(300), () -> onNode(node, incarnation, () -> apply(node)));
  }

  private void apply(SimNode node) {
    for (Entry entry : node.apply(1 + random.nextInt(8))) {
      trace(4, node.id + 31 * entry.getIndex());
    }
    checker.onApplied(node);
    if (random.nextInt(3) == 0) {
      node.disk.flush(node.machine());
    }
    if (node.isApplying()) {
      scheduleApply(node);
    }
    processReadys(node);
  }

  // Messages.

  private void send(Message message) {
    checker.onSent(message);
    if (message.getMsgType() == MessageType.MsgSnapshot) {
      snapshots++;
    }
    network.send(message);
  }

  private void receive(Message message) {
    SimNode node = nodes.get((int) message.getTo() - 1);
    if (!node.isUp()) {
      onMessageLost(message);
      return;
    }
    onNode(
        node,
        node.incarnation,
        () -> {
          trace(5, hash(message));
          node.raft().step(message);
          if (message.getMsgType() == MessageType.MsgSnapshot) {
            clock.after(20L * SimOptions.TICK, () -> reportSnapshot(node.id, false));
          }
          processReadys(node);
        });
  }

  private static long hash(Message message) {
    long hash = message.getMsgTypeValue();
    hash = hash * 31 + message.getFrom();
    hash = hash * 31 + message.getTo();
    hash = hash * 31 + message.getTerm();
    hash = hash * 31 + message.getIndex();
    hash = hash * 31 + message.getLogTerm();
    hash = hash * 31 + message.getCommit();
    hash = hash * 31 + message.getEntriesCount();
    return hash * 31 + (message.getReject() ? 1 : 0);
  }

  private void onMessageLost(Message message) {
    if (message.getMsgType() == MessageType.MsgSnapshot) {
      clock.after(2L * SimOptions.TICK, () -> reportSnapshot(message.getTo(), false));
    } else if (random.nextInt(10) == 0) {
      SimNode from = nodes.get((int) message.getFrom() - 1);
      if (from.isUp() && !isPaused(from)) {
        from.raft().reportUnreachable(message.getTo());
      }
    }
  }

  /**
   * Reports a snapshot's status to every node, waiting for a paused node to resume. Only a leader
   * acts on the report.
   */
  private void reportSnapshot(long peer, boolean ok) {
    for (SimNode node : nodes) {
      onNode(node, node.incarnation, () -> node.raft().reportSnapshot(peer, ok));
    }
  }

  // Clients.

  private void runClient() {
    clock.after(1 + random.nextInt(faultsStopped ? 5 * SimOptions.TICK : 600), this::runClient);
    SimNode node = nodes.get(random.nextInt(nodes.size()));
    if (!node.isUp() || isPaused(node) || clientsStopped) {
      return;
    }
    onNode(node, node.incarnation, () -> request(node));
  }

  private void request(SimNode node) {
    ByteString content = ByteString.copyFromUtf8("r" + requests++);
    RaftNode raft = node.raft();
    if (random.nextInt(4) == 0) {
      checker.onReadRequested(content);
      if (node.inLease(clock.now())) {
        checker.checkRead(node, content, raft.commitIndex());
      } else {
        raft.readIndex(content);
      }
    } else if (raft.isLeader()) {
      try {
        node.propose(content, clock.now());
      } catch (ProposalDroppedException e) {
        trace(6, e.reason().ordinal());
      }
    }
    processReadys(node);
  }

  void restart(SimNode node) {
    node.start(true);
    checker.onStart(node);
    trace(7, node.id);
    processReadys(node);
  }
}
