package io.rutile.verify.raft;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeSingle;
import io.rutile.proto.eraftpb.ConfChangeTransition;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.raft.core.RaftNode;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Injects random faults and admin operations into a {@link RaftSim}. */
final class FaultInjector {
  private static final int MAX_DOWN_TICKS = 60;
  private static final int QUICK_RESTART_TICKS = 2;
  private static final int MAX_PARTITION_TICKS = 60;
  private static final int MAX_PAUSE_TICKS = 30;
  private static final int MAX_HANG_TICKS = 20;

  private final RaftSim sim;
  private final SimOptions options;
  private final RandomGenerator random;
  private boolean stopped;
  private long crashes;
  private long confChanges;
  private long transfers;

  FaultInjector(RaftSim sim) {
    this.sim = sim;
    this.options = sim.options;
    this.random = sim.random;
  }

  long crashes() {
    return crashes;
  }

  long confChanges() {
    return confChanges;
  }

  long transfers() {
    return transfers;
  }

  void start() {
    List<Runnable> kinds = new ArrayList<>();
    add(kinds, options.crashes(), this::crash);
    add(kinds, options.crashes(), this::restartAllButOne);
    add(kinds, options.partitions(), this::partition);
    add(kinds, options.pauses(), this::pause);
    add(kinds, options.confChanges(), this::changeMembers);
    add(kinds, options.confChanges(), this::changeMembers);
    add(kinds, options.transfers(), this::transfer);
    add(kinds, options.compaction(), this::compact);
    add(kinds, options.compaction(), this::delaySnapshots);
    kinds.add(this::hangDisk);
    kinds.add(this::toggleColdCache);
    kinds.add(this::campaign);
    schedule(kinds);
  }

  private static void add(List<Runnable> kinds, boolean enabled, Runnable kind) {
    if (enabled) {
      kinds.add(kind);
    }
  }

  private void schedule(List<Runnable> kinds) {
    sim.clock.after(
        1 + random.nextInt(12 * SimOptions.TICK),
        () -> {
          if (!stopped) {
            kinds.get(random.nextInt(kinds.size())).run();
            schedule(kinds);
          }
        });
  }

  void stop() {
    stopped = true;
  }

  private SimNode randomNode() {
    return sim.nodes.get(random.nextInt(sim.nodes.size()));
  }

  private boolean isRunning(SimNode node) {
    return node.isUp() && node.pausedUntil <= sim.clock.now() && node.missedTicks == 0;
  }

  private void crash() {
    crash(randomNode(), random.nextBoolean() ? QUICK_RESTART_TICKS : MAX_DOWN_TICKS);
  }

  private void crash(SimNode node, int maxDownTicks) {
    if (!node.isUp()) {
      return;
    }
    sim.trace(10, node.id);
    crashes++;
    node.crash();
    sim.clock.after(
        (long) random.nextInt(maxDownTicks) * SimOptions.TICK + 1,
        () -> {
          if (!node.isUp()) {
            node.pausedUntil = 0;
            node.missedTicks = 0;
            sim.restart(node);
          }
        });
  }

  /** Quickly restarts all nodes but one, then makes a random node campaign. */
  private void restartAllButOne() {
    long survivorId = randomNode().id;
    for (SimNode node : sim.nodes) {
      if (node.id != survivorId) {
        crash(node, 1);
      }
    }
    sim.clock.after(SimOptions.TICK / 10, this::campaign);
  }

  /** Cuts one link one way, or isolates a node, or splits the group. */
  private void partition() {
    int kind = random.nextInt(3);
    long a = randomNode().id;
    long b = randomNode().id;
    int side = random.nextInt(1 << sim.nodes.size());
    for (SimNode from : sim.nodes) {
      for (SimNode to : sim.nodes) {
        boolean cut =
            switch (kind) {
              case 0 -> from.id == a && to.id == b;
              case 1 -> from.id == a || to.id == a;
              default -> (side >> from.id & 1) != (side >> to.id & 1);
            };
        if (cut) {
          sim.network.cut(from.id, to.id);
        }
      }
    }
    sim.trace(11, kind);
    sim.clock.after(
        (long) random.nextInt(MAX_PARTITION_TICKS) * SimOptions.TICK, () -> sim.network.heal());
  }

  private void pause() {
    SimNode node = randomNode();
    node.pausedUntil = sim.clock.now() + (long) random.nextInt(MAX_PAUSE_TICKS) * SimOptions.TICK;
    sim.trace(12, node.id);
  }

  /** Stalls the log writes of a node, usually the leader, and may crash it during the stall. */
  private void hangDisk() {
    SimNode leader = sim.leader();
    SimNode node = leader == null || random.nextInt(4) == 0 ? randomNode() : leader;
    int length = 1 + random.nextInt(MAX_HANG_TICKS * SimOptions.TICK);
    node.diskHangsUntil = sim.clock.now() + length;
    sim.trace(14, node.id);
    if (options.crashes() && random.nextBoolean()) {
      sim.clock.after(
          random.nextInt(length),
          () -> {
            if (!stopped) {
              crash(node, QUICK_RESTART_TICKS);
            }
          });
    }
  }

  private void toggleColdCache() {
    randomNode().disk.setCold(random.nextBoolean());
  }

  private void changeMembers() {
    SimNode node = randomNode();
    if (!isRunning(node) || !node.raft().isLeader()) {
      return;
    }
    RaftNode raft = node.raft();
    ConfChangeV2.Builder change = ConfChangeV2.newBuilder();
    if (raft.status().confState().getVotersOutgoingCount() == 0) {
      int count = 1 + random.nextInt(3);
      for (int i = 0; i < count; i++) {
        change.addChanges(randomChange());
      }
      if (random.nextInt(3) == 0) {
        change.setTransition(
            random.nextBoolean() ? ConfChangeTransition.Explicit : ConfChangeTransition.Implicit);
      }
    }
    try {
      raft.proposeConfChange(ByteString.EMPTY, change.build());
      confChanges++;
    } catch (ProposalDroppedException e) {
      sim.trace(13, e.reason().ordinal());
    }
    sim.processReadys(node);
  }

  private ConfChangeSingle randomChange() {
    ConfChangeType type =
        switch (random.nextInt(5)) {
          case 0 -> ConfChangeType.RemoveNode;
          case 1 -> ConfChangeType.AddLearnerNode;
          default -> ConfChangeType.AddNode;
        };
    return ConfChangeSingle.newBuilder().setChangeType(type).setNodeId(randomNode().id).build();
  }

  private void transfer() {
    SimNode node = randomNode();
    if (isRunning(node)) {
      transfers++;
      node.raft().transferLeader(randomNode().id);
      sim.processReadys(node);
    }
  }

  private void compact() {
    for (SimNode node : sim.nodes) {
      if (isRunning(node)) {
        node.disk.flush(node.machine());
        long last = Math.min(node.machine().index(), node.raft().replication().persistedIndex());
        node.disk.compactTo(last - random.nextInt(5));
      }
    }
  }

  private void delaySnapshots() {
    randomNode().disk.setSnapshotReady(random.nextBoolean());
  }

  private void campaign() {
    SimNode node = randomNode();
    if (isRunning(node)) {
      node.raft().campaign();
      sim.processReadys(node);
    }
  }
}
