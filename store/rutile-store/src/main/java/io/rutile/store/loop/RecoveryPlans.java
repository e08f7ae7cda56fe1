package io.rutile.store.loop;

import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.DemoteFailedVoters;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.peer.PeerCommand;
import io.rutile.store.peer.StoreCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out what the placement driver plans to recover regions whose majority is lost, one step
 * at a time, and reports all peers of the store after each. Safe for use by any thread: plans come
 * with the answers to heartbeats, results from the loops.
 *
 * <p>A plan is repeated until its report has arrived, so one that is being carried out is ignored,
 * and for one that is done the peers are only reported again. An empty plan asks for the report and
 * ends forced leaderships; one that names forced leaders, if only none on this store, does not.
 */
final class RecoveryPlans {
  private static final Logger LOG = LoggerFactory.getLogger(RecoveryPlans.class);

  private final List<Mailbox<StoreCommand>> loops;
  private final LongFunction<Mailbox<StoreCommand>> loopOf;
  private final Consumer<StoreReport> report;
  private @Nullable RecoveryPlan newest;
  private boolean running;

  /**
   * @param loops of all peers
   * @param loopOf finds the loop of a region
   * @param report takes each report, on any thread
   */
  RecoveryPlans(
      List<Mailbox<StoreCommand>> loops,
      LongFunction<Mailbox<StoreCommand>> loopOf,
      Consumer<StoreReport> report) {
    this.loops = loops;
    this.loopOf = loopOf;
    this.report = report;
  }

  void onPlan(RecoveryPlan plan) {
    boolean known;
    synchronized (this) {
      if (running) {
        return;
      }
      running = true;
      known = plan.equals(newest);
      newest = plan;
    }
    List<Consumer<Runnable>> parts = known ? List.of() : parts(plan);
    if (!parts.isEmpty()) {
      LOG.atWarn()
          .addKeyValue("step", plan.getStep())
          .addKeyValue("plan", plan)
          .log("unsafe recovery: executing plan from PD");
    }
    boolean empty = parts.isEmpty() && !plan.hasForceLeader();
    Countdown all = new Countdown(parts.size(), () -> collect(plan, empty && !known));
    parts.forEach(part -> part.accept(all::done));
  }

  private List<Consumer<Runnable>> parts(RecoveryPlan plan) {
    List<Consumer<Runnable>> parts = new ArrayList<>();
    Set<Long> failed = Set.copyOf(plan.getForceLeader().getFailedStoresList());
    for (long regionId : plan.getForceLeader().getEnterForceLeadersList()) {
      parts.add(done -> offer(new PeerCommand.ForceLeader(regionId, failed, done)));
    }
    for (DemoteFailedVoters demote : plan.getDemotesList()) {
      parts.add(done ->
          offer(
              new PeerCommand.DemoteFailed(
                  demote.getRegionId(), demote.getFailedVotersList(), done)));
    }
    for (long regionId : plan.getTombstonesList()) {
      parts.add(done -> offer(new PeerCommand.Bury(regionId, done)));
    }
    for (Region region : plan.getCreatesList()) {
      parts.add(
          done -> loopOf.apply(region.getId()).offer(new StoreCommand.FoundEmpty(region, done)));
    }
    return parts;
  }

  private void offer(PeerCommand command) {
    loopOf.apply(command.regionId()).offer(command);
  }

  private void collect(RecoveryPlan plan, boolean resign) {
    List<PeerReport> peers = new ArrayList<>();
    Countdown all =
        new Countdown(
            loops.size(),
            () -> {
              synchronized (this) {
                running = false;
              }
              report.accept(
                  StoreReport.newBuilder()
                      .setStep(plan.getStep())
                      .addAllPeerReports(peers)
                      .build());
            });
    for (Mailbox<StoreCommand> loop : loops) {
      loop.offer(
          new StoreCommand.ReportPeers(
              resign,
              found -> {
                synchronized (peers) {
                  peers.addAll(found);
                }
                all.done();
              }));
    }
  }

  /** Runs a task after a number of parts are done; at once when there are none. */
  private static final class Countdown {
    private final Runnable after;
    private int left;

    Countdown(int parts, Runnable after) {
      this.after = after;
      this.left = parts;
      if (parts == 0) {
        after.run();
      }
    }

    void done() {
      boolean last;
      synchronized (this) {
        last = --left == 0;
      }
      if (last) {
        after.run();
      }
    }
  }
}
