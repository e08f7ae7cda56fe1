package io.rutile.store.loop;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.DemoteFailedVoters;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.pdpb.RangeReport;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.Remnants;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes PD's unsafe recovery plans one step at a time, and reports all of the store's peers
 * after each step. Thread-safe: plans arrive with heartbeat responses, and results come from the
 * store loops.
 *
 * <p>PD repeats a plan until it has the report, so a plan that is still running is ignored, and a
 * finished plan is only reported again. An empty plan asks for a report and makes all peers exit
 * the force leader state. A plan that names force leaders does not count as empty, even if none of
 * them is on this store.
 */
final class RecoveryPlanExecutor {
  private static final Logger LOG = LoggerFactory.getLogger(RecoveryPlanExecutor.class);

  private final StoreContext store;
  private final List<Mailbox<StoreCommand>> loops;
  private final LongFunction<Mailbox<StoreCommand>> loopOf;
  private final Consumer<StoreReport> report;
  private @Nullable RecoveryPlan latestPlan;
  private boolean running;

  /** {@code report} receives each report, on any thread. */
  RecoveryPlanExecutor(
      StoreContext store,
      List<Mailbox<StoreCommand>> loops,
      LongFunction<Mailbox<StoreCommand>> loopOf,
      Consumer<StoreReport> report) {
    this.store = store;
    this.loops = loops;
    this.loopOf = loopOf;
    this.report = report;
  }

  void onPlan(RecoveryPlan plan) {
    boolean isRepeat;
    synchronized (this) {
      if (running) {
        return;
      }
      running = true;
      isRepeat = plan.equals(latestPlan);
      latestPlan = plan;
    }
    List<Consumer<Runnable>> tasks = isRepeat ? new ArrayList<>() : tasks(plan);
    RangeReport.Builder ranges = RangeReport.newBuilder();
    if (plan.getChecksCount() > 0) {
      tasks.add(done -> store.workers().scan(() -> check(plan, ranges, done)));
    }
    if (!tasks.isEmpty()) {
      LOG.atWarn()
          .addKeyValue("step", plan.getStep())
          .addKeyValue("plan", plan)
          .log("unsafe recovery: executing plan from PD");
    }
    boolean empty = tasks.isEmpty() && !plan.hasForceLeader();
    Countdown countdown =
        new Countdown(tasks.size(), () -> collect(plan, ranges, empty && !isRepeat));
    tasks.forEach(task -> task.accept(countdown::done));
  }

  private List<Consumer<Runnable>> tasks(RecoveryPlan plan) {
    List<Consumer<Runnable>> tasks = new ArrayList<>();
    Set<Long> failed = Set.copyOf(plan.getForceLeader().getFailedStoresList());
    for (long regionId : plan.getForceLeader().getEnterForceLeadersList()) {
      tasks.add(done -> offer(new PeerCommand.ForceLeader(regionId, failed, done)));
    }
    for (DemoteFailedVoters demote : plan.getDemotesList()) {
      tasks.add(done ->
          offer(
              new PeerCommand.DemoteFailed(
                  demote.getRegionId(), demote.getFailedVotersList(), done)));
    }
    for (long regionId : plan.getTombstonesList()) {
      tasks.add(done -> offer(new PeerCommand.Tombstone(regionId, done)));
    }
    for (Region region : plan.getCreatesList()) {
      tasks.add(
          done -> loopOf.apply(region.getId()).offer(new StoreCommand.CreateRegion(region, done)));
    }
    return tasks;
  }

  private void check(RecoveryPlan plan, RangeReport.Builder ranges, Runnable done) {
    for (var requested : plan.getChecksList()) {
      KeyRange range =
          new KeyRange(requested.getStartKey().toByteArray(), requested.getEndKey().toByteArray());
      if (store.quarantine().isIntact(store.engine(), range)) {
        ranges.addIntact(requested);
      } else {
        ranges.addCorrupt(requested);
      }
    }
    done.run();
  }

  private void offer(PeerCommand command) {
    loopOf.apply(command.regionId()).offer(command);
  }

  private void collect(RecoveryPlan plan, RangeReport.Builder ranges, boolean exitForceLeader) {
    List<PeerReport> peers = new ArrayList<>();
    Countdown countdown =
        new Countdown(loops.size(), () -> store.workers().install(() -> send(plan, peers, ranges)));
    for (Mailbox<StoreCommand> loop : loops) {
      loop.offer(
          new StoreCommand.ReportPeers(
              exitForceLeader,
              (found, uninitialized) -> {
                synchronized (peers) {
                  peers.addAll(found);
                  ranges.addAllUninitialized(uninitialized);
                }
                countdown.done();
              }));
    }
  }

  /** Reports one loop's peers. It also wakes them, so that regions with a quorum elect a leader. */
  static void reportPeers(Collection<Peer> peers, StoreCommand.ReportPeers query) {
    List<PeerReport> reports = new ArrayList<>();
    List<Long> uninitialized = new ArrayList<>();
    for (Peer peer : peers) {
      if (query.exitForceLeader()) {
        peer.exitForceLeader();
      }
      if (peer.image().initialized()) {
        peer.awaken();
        reports.add(peer.toPeerReport());
      } else {
        uninitialized.add(peer.regionId());
      }
    }
    query.listener().accept(reports, uninitialized);
  }

  private void send(RecoveryPlan plan, List<PeerReport> peers, RangeReport.Builder ranges) {
    for (KeyRange range : store.quarantine().ranges()) {
      ranges
          .addQuarantinedBuilder()
          .setStartKey(ByteString.copyFrom(range.start()))
          .setEndKey(ByteString.copyFrom(range.end()));
    }
    StoreReport.Builder storeReport =
        StoreReport.newBuilder().setStep(plan.getStep()).addAllPeerReports(peers);
    try {
      addStored(peers, ranges);
    } catch (EngineException e) {
      if (!EngineException.isCorruption(e)) {
        throw e;
      }
      ranges.setRecordsCorrupt(true);
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("unsafe recovery: failed to read the store's records");
    }
    synchronized (this) {
      running = false;
    }
    report.accept(storeReport.setRanges(ranges).build());
  }

  /**
   * Adds to the report the data left by removed peers, the peers that recovery has stopped, and the
   * regions whose range is changing. Reads from one engine snapshot, so that data that is changing
   * owner is not missed.
   */
  private void addStored(List<PeerReport> peers, RangeReport.Builder ranges) {
    Map<Long, Long> versions = new HashMap<>();
    for (PeerReport peer : peers) {
      Region region = peer.getRegionState().getRegion();
      versions.put(region.getId(), region.getRegionEpoch().getVersion());
    }
    try (EngineSnapshot snapshot = store.engine().snapshot()) {
      addStopped(snapshot, ranges);
      ranges.addAllRemnants(Remnants.overlapping(snapshot, Bytes.EMPTY, Bytes.EMPTY));
      for (RegionLocalState state : LocalRecords.regionStates(snapshot)) {
        Region region = state.getRegion();
        if (state.getState() != PeerState.Tombstone
            && versions.getOrDefault(region.getId(), 0L) != region.getRegionEpoch().getVersion()) {
          ranges.addChanging(region);
        }
      }
    }
  }

  /**
   * Adds the peers that recovery has stopped. Scans all of the store's records, so that corruption
   * is found now and not in a later stage.
   */
  private static void addStopped(EngineSnapshot snapshot, RangeReport.Builder ranges) {
    try (EngineIterator it =
        snapshot.iterator(Cf.RAFT, new byte[] {0}, DataKeys.of(Bytes.EMPTY), ReadOptions.DEFAULT)) {
      for (it.seekToFirst(); it.valid(); it.next()) {
        if (LocalKeys.isStoppedByRecovery(it.key()) && it.value().length == Long.BYTES) {
          ranges.addStoppedPeers(Longs.fromByteArray(it.value()));
        }
      }
    }
  }

  /** Runs an action once a number of tasks are done, or at once if there are none. */
  private static final class Countdown {
    private final Runnable onComplete;
    private int remaining;

    Countdown(int tasks, Runnable onComplete) {
      this.onComplete = onComplete;
      this.remaining = tasks;
      if (tasks == 0) {
        onComplete.run();
      }
    }

    void done() {
      boolean last;
      synchronized (this) {
        last = --remaining == 0;
      }
      if (last) {
        onComplete.run();
      }
    }
  }
}
