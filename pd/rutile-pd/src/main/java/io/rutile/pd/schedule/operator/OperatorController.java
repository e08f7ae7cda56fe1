package io.rutile.pd.schedule.operator;

import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.OperatorStatus;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Runs operators, and keeps records of those that ended recently. Each region heartbeat advances
 * the region's operator. Without heartbeats, the current command is resent every few seconds.
 *
 * <p>An operator is canceled if its region changes in a way that its own steps do not explain, or
 * if its current step waits for a store that is disconnected or removed.
 *
 * <p>Owned by: the cluster loop.
 */
public final class OperatorController {
  private static final long RECORD_RETENTION_NANOS = 600_000_000_000L;
  private static final int MAX_RECORDS = 10_000;
  private static final long RESEND_FAST_NANOS = 2_000_000_000L;
  private static final long RESEND_SLOW_NANOS = 5_000_000_000L;

  /**
   * How long a step runs before the state of its stores can cancel it. This is one store heartbeat
   * interval, since a new PD leader considers a store disconnected until it has reported.
   */
  private static final long MIN_STEP_NANOS = 10_000_000_000L;

  /**
   * How long a disconnected store may take to restart before the operator that waits for it is
   * canceled.
   */
  private static final long RESTART_NANOS = 20_000_000_000L;

  private final MemoryQuota splitKeyQuota = new MemoryQuota(Share.REQUESTS.bytes() / 8);
  private final CommandSender sender;
  private final OperatorJournal journal;
  private final StoreLimits limits = new StoreLimits();
  private final Map<Long, Integer> incomingLeaders = new HashMap<>();
  private final TreeMap<Long, Operator> running = new TreeMap<>();
  private final Map<Long, Long> resendAtNanos = new TreeMap<>();

  /** The recently ended operators by region ID, in the order in which they ended. */
  private final SequencedMap<Long, Operator> records =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Operator> eldest) {
          return size() > MAX_RECORDS;
        }
      };

  /** The journal is notified when an operator starts or ends. */
  public OperatorController(CommandSender sender, OperatorJournal journal) {
    this.sender = sender;
    this.journal = journal;
  }

  public @Nullable Operator operator(long regionId) {
    return running.get(regionId);
  }

  /** The region's running operator, else its last finished one, else null. */
  public @Nullable Operator latest(long regionId) {
    Operator operator = running.get(regionId);
    return operator == null ? records.get(regionId) : operator;
  }

  public List<Operator> all() {
    return List.copyOf(running.values());
  }

  public List<Operator> ended() {
    return List.copyOf(records.values());
  }

  /** Whether no operator has run for this long, which must be under ten minutes. */
  public boolean isIdleFor(long nanos, long nowNanos) {
    return running.isEmpty()
        && (records.isEmpty() || nowNanos - records.lastEntry().getValue().endNanos() >= nanos);
  }

  public int count(OperatorKind kind) {
    int count = 0;
    for (Operator operator : running.values()) {
      count += operator.kind() == kind ? 1 : 0;
    }
    return count;
  }

  /** The net number of leaders that running operators bring to the store. */
  public int incomingLeaders(long storeId) {
    return incomingLeaders.getOrDefault(storeId, 0);
  }

  private void countTransfers(Operator operator, int sign) {
    for (OperatorStep step : operator.steps()) {
      if (step instanceof OperatorStep.MoveLeader move) {
        incomingLeaders.merge(move.toStore(), sign, Integer::sum);
        incomingLeaders.merge(move.fromStore(), -sign, Integer::sum);
      }
    }
  }

  /** Whether another operator of that kind may start. */
  public boolean isAllowed(OperatorKind kind, ScheduleConfig config) {
    long limit =
        switch (kind) {
          case ADMIN, LEAVE_JOINT, SPLIT -> Long.MAX_VALUE;
          case MERGE -> config.mergeScheduleLimit();
          case REPLICA, REPAIR -> config.replicaScheduleLimit();
          case HOT_REGION -> config.hotRegionScheduleLimit();
          case REGION -> config.regionScheduleLimit();
          case LEADER -> config.leaderScheduleLimit();
        };
    return count(kind) < limit;
  }

  /** Whether the store may gain (or lose) one more peer now. */
  public boolean hasStoreLimitTokens(StoreInfo store, boolean isAddPeer, ClusterImage image) {
    return limits.isAvailable(store, isAddPeer, image);
  }

  /** Whether every store that gains or loses a peer by the operator may do so now. */
  public boolean isWithinStoreLimits(ClusterImage image, Operator operator) {
    for (OperatorStep step : operator.steps()) {
      boolean allowed =
          step.receivingStores().stream().allMatch(store -> allows(image, store, true, operator))
              && step.losingStores().stream()
                  .allMatch(store -> allows(image, store, false, operator));
      if (!allowed) {
        return false;
      }
    }
    return true;
  }

  private boolean allows(ClusterImage image, long storeId, boolean isAddPeer, Operator operator) {
    StoreInfo store = image.store(storeId);
    return store == null || limits.allows(store, isAddPeer, operator.sizeMib(), image);
  }

  /**
   * Starts a group of operators, all or none. A merge, for example, has one for each region.
   *
   * @return why they were rejected, or null if they started
   */
  public @Nullable String add(ClusterImage image, List<Operator> operators) {
    for (Operator operator : operators) {
      String rejection = rejectionReason(image, operator);
      if (rejection != null) {
        return rejection;
      }
    }
    for (Operator operator : operators) {
      Operator old = running.remove(operator.regionId());
      if (old != null) {
        old.end(OperatorStatus.REPLACE, "replaced by " + operator.description(), image.nowNanos());
        record(old);
      }
    }
    operators.forEach(operator -> start(image, operator));
    return null;
  }

  /** Why the operator could not start now; null if it could. */
  public @Nullable String rejectionReason(ClusterImage image, Operator operator) {
    RegionInfo region = image.regions().region(operator.regionId());
    if (region == null) {
      return "region " + operator.regionId() + " not found";
    }
    RegionEpoch epoch = region.epoch();
    if (epoch.getVersion() != operator.epoch().getVersion()
        || epoch.getConfVer() != operator.epoch().getConfVer()) {
      return "region " + operator.regionId() + " has changed since the operator was created";
    }
    if (region.inJointState() && !operator.canRunInJointState()) {
      return "region " + operator.regionId() + " is in joint state; retry once it has left it";
    }
    Operator old = running.get(operator.regionId());
    if (old != null && !operator.kind().isUrgent()) {
      return "region " + operator.regionId() + " has an operator already";
    }
    if (!operator.kind().isUrgent() && !isAllowed(operator.kind(), image.config().schedule())) {
      return "too many operators of kind " + operator.kind().wireName();
    }
    if (!operator.kind().isUrgent() && !isWithinStoreLimits(image, operator)) {
      return "store limit exceeded";
    }
    if (splitKeyQuota.isExhausted() && operator.splitKeyBytes() > 0) {
      return "too many split keys are pending";
    }
    return unsafeRemovalReason(image, region, operator);
  }

  /**
   * Returns why the current step must not remove a replica: too many of the remaining voters are
   * corrupt. The leader cannot detect that, since they still acknowledge entries. Admin operators
   * are exempt.
   */
  private static @Nullable String unsafeRemovalReason(
      ClusterImage image, RegionInfo region, Operator operator) {
    List<Long> removedPeers = operator.currentStep().removedPeers();
    if (operator.kind() == OperatorKind.ADMIN || removedPeers.isEmpty()) {
      return null;
    }
    List<Peer> remaining =
        region.voters().stream().filter(peer -> !removedPeers.contains(peer.getId())).toList();
    long intact = remaining.stream().filter(peer -> !image.isCorrupt(region, peer)).count();
    return intact > remaining.size() / 2 ? null : "too many of the remaining voters are corrupt";
  }

  private void start(ClusterImage image, Operator operator) {
    long now = image.nowNanos();
    running.put(operator.regionId(), operator);
    operator.start(now);
    journal.started(operator);
    countTransfers(operator, 1);
    splitKeyQuota.charge(operator.splitKeyBytes());
    for (OperatorStep step : operator.steps()) {
      step.receivingStores().forEach(store -> consumeStoreLimit(image, store, true, operator));
      step.losingStores().forEach(store -> consumeStoreLimit(image, store, false, operator));
    }
    RegionInfo region = image.regions().region(operator.regionId());
    if (region != null) {
      dispatch(image, region);
    }
  }

  private void consumeStoreLimit(
      ClusterImage image, long storeId, boolean isAddPeer, Operator operator) {
    StoreInfo store = image.store(storeId);
    if (store != null) {
      limits.consume(store, isAddPeer, operator.sizeMib(), image);
    }
  }

  /** Advances the region's operator according to its reported state, and sends the next command. */
  public void dispatch(ClusterImage image, RegionInfo region) {
    Operator operator = running.get(region.id());
    if (operator == null) {
      return;
    }
    long now = image.nowNanos();
    OperatorStep step = operator.advance(region, now);
    if (step != null) {
      String staleReason = staleReason(image, operator, step, region);
      String reason =
          staleReason == null ? unsafeRemovalReason(image, region, operator) : staleReason;
      if (reason != null) {
        operator.end(OperatorStatus.CANCEL, reason, now);
      }
    }
    if (step == null || !operator.isRunning()) {
      running.remove(region.id());
      resendAtNanos.remove(region.id());
      record(operator);
      return;
    }
    RegionHeartbeatResponse.Builder command =
        operator.stepNanos(now) < RESEND_FAST_NANOS
            ? step.command(region)
            : step.retryCommand(region);
    if (command != null) {
      sender.send(region, command);
    }
    resendAtNanos.put(region.id(), now + (step.isSlow() ? RESEND_SLOW_NANOS : RESEND_FAST_NANOS));
  }

  private static @Nullable String staleReason(
      ClusterImage image, Operator operator, OperatorStep step, RegionInfo region) {
    String reason = step.unsafeReason(region);
    if (reason != null) {
      return reason;
    }
    if (isRedundantTransfer(operator, step, region)) {
      return "stale operator: store " + region.leaderStoreId() + " is already the leader";
    }
    Peer corruptPeer = operator.corruptPeer();
    if (corruptPeer != null && !image.isCorrupt(region, corruptPeer)) {
      return "the peer is no longer corrupt";
    }
    for (OperatorStep remainingStep : operator.remainingSteps()) {
      for (long storeId : remainingStep.receivingStores()) {
        StoreInfo store = image.store(storeId);
        // If the store is permanently gone, the step would block the region's repair until it times
        // out.
        if (store == null || !store.isUp()) {
          return "store " + storeId + " is not up";
        }
      }
    }
    if (operator.stepNanos(image.nowNanos()) >= MIN_STEP_NANOS && waitsForLostStore(image, step)) {
      return "cannot " + step + ": the store is down or removed";
    }
    long confVerDelta = region.epoch().getConfVer() - operator.epoch().getConfVer();
    if (confVerDelta > operator.confVersionsChanged(region)) {
      return "stale operator: conf version moved by " + confVerDelta;
    }
    return null;
  }

  private static boolean waitsForLostStore(ClusterImage image, OperatorStep step) {
    long graceNanos = step instanceof OperatorStep.MoveLeader ? 0 : RESTART_NANOS;
    return step.waitsFor(id -> {
      StoreInfo store = image.store(id);
      return store == null
          || store.isRemoved()
          || store.isDisconnected(image.nowNanos() - graceNanos);
    });
  }

  /**
   * Whether a balancing transfer's source store has already lost the leader, for example by
   * failing. Transferring it again would interrupt the region a second time.
   */
  private static boolean isRedundantTransfer(
      Operator operator, OperatorStep step, RegionInfo region) {
    boolean isBalanceOperator =
        operator.kind() == OperatorKind.LEADER || operator.kind() == OperatorKind.HOT_REGION;
    return isBalanceOperator
        && operator.steps().size() == 1
        && step instanceof OperatorStep.MoveLeader move
        && region.leaderStoreId() != move.fromStore();
  }

  private void record(Operator operator) {
    journal.ended(operator);
    countTransfers(operator, -1);
    splitKeyQuota.release(operator.splitKeyBytes());
    operator.dropSplitKeys();
    records.remove(operator.regionId());
    records.put(operator.regionId(), operator);
    OperatorStep.MergeRegion merge = mergeOf(operator);
    if (merge != null) {
      endPairedOperator(merge, operator);
    }
  }

  /** The operator's last step, if that is a merge. */
  private static OperatorStep.@Nullable MergeRegion mergeOf(Operator operator) {
    return operator.steps().getLast() instanceof OperatorStep.MergeRegion merge ? merge : null;
  }

  /**
   * Ends the other region's operator of a merge. The two always end together, because one alone
   * would block its region until it timed out.
   */
  private void endPairedOperator(OperatorStep.MergeRegion merge, Operator ended) {
    long otherId = merge.passive() ? merge.source().getId() : merge.target().getId();
    Operator other = running.get(otherId);
    OperatorStep.MergeRegion otherMerge = other == null ? null : mergeOf(other);
    if (otherMerge != null
        && otherMerge.source().getId() == merge.source().getId()
        && otherMerge.target().getId() == merge.target().getId()) {
      boolean merged = ended.status() == OperatorStatus.SUCCESS;
      end(
          otherId,
          merged ? OperatorStatus.SUCCESS : OperatorStatus.CANCEL,
          merged ? "" : "the merge operator of the other region was canceled",
          ended.endNanos());
    }
  }

  /** Resends commands that are due, and cancels the operators of regions that no longer exist. */
  public void tick(ClusterImage image) {
    long now = image.nowNanos();
    List<Long> due = new ArrayList<>();
    resendAtNanos.forEach((id, resendNanos) -> {
      if (now - resendNanos >= 0) {
        due.add(id);
      }
    });
    for (long id : due) {
      RegionInfo region = image.regions().region(id);
      if (region != null) {
        dispatch(image, region);
      } else {
        end(id, OperatorStatus.CANCEL, "region no longer exists", now);
      }
    }
    while (!records.isEmpty()
        && now - records.firstEntry().getValue().endNanos() > RECORD_RETENTION_NANOS) {
      records.pollFirstEntry();
    }
  }

  /** Cancels the region's operator, and returns whether there was one. */
  public boolean cancel(long regionId, String reason, long nowNanos) {
    return end(regionId, OperatorStatus.CANCEL, reason, nowNanos);
  }

  private boolean end(long regionId, OperatorStatus status, String reason, long nowNanos) {
    Operator operator = running.remove(regionId);
    resendAtNanos.remove(regionId);
    if (operator == null) {
      return false;
    }
    operator.end(status, reason, nowNanos);
    record(operator);
    return true;
  }

  /** The combined influence of all running operators. */
  public Influence influence(ClusterImage image) {
    Influence influence = new Influence();
    for (Operator operator : running.values()) {
      RegionInfo region = image.regions().region(operator.regionId());
      if (region != null) {
        influence.add(operator, region);
      }
    }
    return influence;
  }
}
