package io.rutile.store.liveness;

import io.rutile.base.clock.Clock;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.livenesspb.SupportRequest;
import io.rutile.store.agent.Agent;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.liveness.LivenessView.NeighborStatus;
import io.rutile.store.liveness.LivenessView.State;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Store-level failure detection. Exchanges heartbeats with this store's neighbors (the stores that
 * share regions with it), and publishes the result as a {@link LivenessView}. In its heartbeats a
 * store requests and grants <em>support</em>: a time-limited promise not to declare the other
 * store's leaders failed. Leader leases are bounded by that support.
 *
 * <p>It has its own thread and touches no disk, so neither a busy store loop nor a hung write
 * delays a heartbeat.
 *
 * <p>The order within an iteration keeps leases safe: end the lease bounds, publish the view, and
 * only then send heartbeats. A neighbor therefore learns that its support was released only after
 * every lease that relied on it has ended, and learns of a grant only after local peers can see
 * that grant.
 *
 * <p>Owned by: the liveness thread. Public methods other than {@link Agent}'s are thread-safe.
 */
public final class StoreLiveness implements Agent {
  private static final Logger LOG = LoggerFactory.getLogger(StoreLiveness.class);

  /**
   * Three heartbeats in a row may be lost before leases lapse, four before support is withdrawn.
   */
  private static final int HEARTBEATS_PER_TIMEOUT = 5;

  /** Callbacks into the rest of the store. Called on the liveness thread; must not block. */
  public interface Host {
    void send(Heartbeat heartbeat);

    /** A new view has been published. */
    void onViewChanged();

    /** A store that supported this one has stopped answering. */
    void onDown(long storeId);

    /** Whether that store holds a replica of one of this store's regions. */
    boolean sharesRegionWith(long storeId);
  }

  /**
   * This store's identity and liveness settings.
   *
   * @param incarnation a random number that differs after every restart
   * @param timeout the liveness timeout, or zero if store liveness is disabled
   * @param maxTimeout the maximum {@link GracePeriod}
   * @param notice how long a follower still withholds its vote after {@link #reportDoubt}
   */
  public record Identity(
      long clusterId,
      long storeId,
      long incarnation,
      Duration timeout,
      Duration maxTimeout,
      Duration notice) {}

  private sealed interface Input {
    record Received(Heartbeat heartbeat) implements Input {}

    record Unsupported(long storeId) implements Input {}

    record Watch(long storeId) implements Input {}

    record Fitness(boolean unfit) implements Input {}
  }

  private final Identity self;
  private final Clock clock;
  private final RunningTime time;
  private final GracePeriod gracePeriod;
  private final SupportEpochs epochs;
  private final Mailbox<Input> mailbox = new Mailbox<>();
  private final Map<Long, Neighbor> neighbors = new TreeMap<>();
  private final Map<Long, Long> doubts = new ConcurrentHashMap<>();
  private @Nullable Host host;
  private volatile LivenessView view;
  private volatile long longestPromiseNanos;
  private boolean unfit;
  private long prunedAt;

  public StoreLiveness(Identity self, Clock clock) {
    this.self = self;
    this.clock = clock;
    this.time = new RunningTime(clock, self.timeout().dividedBy(HEARTBEATS_PER_TIMEOUT));
    this.gracePeriod = new GracePeriod(time, self.maxTimeout());
    this.epochs = new SupportEpochs(self.incarnation());
    this.view = new LivenessView(self.incarnation(), newStatusMap(), false);
  }

  /** Sets the callbacks into the store, which is built later. Call before the first iteration. */
  public void attach(Host store) {
    host = store;
  }

  private Host host() {
    return Objects.requireNonNull(host);
  }

  public boolean isEnabled() {
    return !self.timeout().isZero();
  }

  public Duration timeout() {
    return self.timeout();
  }

  /** The longest period of support that this process has promised to any store. */
  public Duration longestPromise() {
    return Duration.ofNanos(Math.max(longestPromiseNanos, self.timeout().toNanos()));
  }

  public LivenessView view() {
    return view;
  }

  /** Whether the heartbeat is from another store of this cluster and for this store. */
  public boolean accepts(Heartbeat heartbeat) {
    return heartbeat.getClusterId() == self.clusterId()
        && heartbeat.getToStoreId() == self.storeId()
        && heartbeat.getFromStoreId() != self.storeId();
  }

  public void onHeartbeat(Heartbeat heartbeat) {
    if (accepts(heartbeat)) {
      offer(new Input.Received(heartbeat));
    }
  }

  /** Reports that a store has rejected heartbeats as unimplemented. */
  public void onUnsupported(long storeId) {
    offer(new Input.Unsupported(storeId));
  }

  /**
   * Reports that a local follower may soon vote against its leader on that store. Later heartbeats
   * no longer prolong the leases that rely on the follower's past acknowledgments.
   */
  public void reportDoubt(long storeId) {
    doubts.merge(storeId, 1L, Long::sum);
  }

  /** Starts monitoring a store that shares a region with this one. */
  public void watch(long storeId) {
    if (storeId != self.storeId() && !view.contains(storeId)) {
      offer(new Input.Watch(storeId));
    }
  }

  /**
   * Reports whether this store is unfit to lead because a store loop is blocked, as by a hung disk.
   * An unfit store stands down: it releases all support, so its leases end and its regions elect
   * other leaders at once. It stands down only while a majority of the stores are healthy, because
   * otherwise no other store could take over, and this store can still serve reads.
   */
  public void setUnfit(boolean unfit) {
    offer(new Input.Fitness(unfit));
  }

  private void offer(Input input) {
    if (isEnabled()) {
      mailbox.offer(input);
    }
  }

  @Override
  public String name() {
    return "store-liveness";
  }

  @Override
  public Mailbox<?> mailbox() {
    return mailbox;
  }

  @Override
  public long nextRunNanos() {
    return neighbors.isEmpty() ? Long.MAX_VALUE : time.nextTickNanos();
  }

  @Override
  public boolean runOnce() {
    boolean received = false;
    boolean changed = false;
    for (Input input = mailbox.poll(); input != null; input = mailbox.poll()) {
      received = true;
      changed |= handle(input);
    }
    boolean ticked = !neighbors.isEmpty() && time.tick();
    if (ticked) {
      gracePeriod.tick(majoritySilenceNanos());
      neighbors.values().forEach(Neighbor::tick);
      pruneUnusedNeighbors();
    }
    boolean urgent = (changed || ticked) && publish();
    if (ticked || urgent) {
      sendHeartbeats();
    }
    return received || ticked;
  }

  /** Handles an input, and returns whether the published view may now be outdated. */
  private boolean handle(Input input) {
    switch (input) {
      case Input.Received(Heartbeat heartbeat) -> {
        longestPromiseNanos = Math.max(longestPromiseNanos, heartbeat.getTimeoutNanos());
        Neighbor sender = neighbor(heartbeat.getFromStoreId());
        sender.onHeartbeat(heartbeat, view.isStandingDown());
        return !sender.status().equals(view.of(heartbeat.getFromStoreId()));
      }
      case Input.Unsupported(long storeId) -> neighbor(storeId).onUnsupported();
      case Input.Watch(long storeId) -> neighbor(storeId);
      case Input.Fitness fitness -> unfit = fitness.unfit();
    }
    return true;
  }

  private Neighbor neighbor(long storeId) {
    return neighbors.computeIfAbsent(
        storeId, _ -> new Neighbor(clock, time, self.timeout().toNanos(), gracePeriod, epochs));
  }

  /** The median time since each store last responded, counting this store's own as zero. */
  private long majoritySilenceNanos() {
    long[] silences =
        neighbors.values().stream()
            .filter(Neighbor::hasAnswered)
            .mapToLong(Neighbor::silenceNanos)
            .sorted()
            .toArray();
    return silences.length == 0 ? 0 : silences[(silences.length - 1) / 2];
  }

  /**
   * Forgets the stores that do not respond and share no region with this store, so that they do not
   * count towards a majority.
   */
  private void pruneUnusedNeighbors() {
    if (time.hasPassed(prunedAt, self.timeout().toNanos())) {
      prunedAt = time.now();
      neighbors
          .entrySet()
          .removeIf(e -> e.getValue().isDetached() && !host().sharesRegionWith(e.getKey()));
    }
  }

  /** Publishes a view if anything has changed. Returns whether to send heartbeats immediately. */
  private boolean publish() {
    LivenessView old = view;
    boolean standingDown = unfit && isMajorityFit();
    if (standingDown) {
      neighbors.values().forEach(Neighbor::release);
    }
    Long2ObjectHashMap<NeighborStatus> statuses = newStatusMap();
    neighbors.forEach((storeId, neighbor) -> statuses.put(storeId, neighbor.status()));
    boolean urgent = standingDown != old.isStandingDown();
    if (!urgent && old.hasSameStatuses(statuses)) {
      return false;
    }
    boolean supportChanged = false;
    for (long storeId : neighbors.keySet()) {
      NeighborStatus before = old.of(storeId);
      NeighborStatus after = statuses.getOrDefault(storeId, before);
      supportChanged |= activeEpoch(before) != activeEpoch(after);
      urgent |= before.grantedEpoch() != after.grantedEpoch() || !old.contains(storeId);
      onStateChange(storeId, before.state(), after.state());
    }
    view = new LivenessView(self.incarnation(), statuses, standingDown);
    if (standingDown != old.isStandingDown()) {
      LOG.warn(standingDown ? "store is unhealthy, giving up its leaders" : "store may lead again");
    }
    host().onViewChanged();
    return urgent || supportChanged;
  }

  private static long activeEpoch(NeighborStatus status) {
    return status.state() == State.SUPPORTING ? status.heldEpoch() : 0;
  }

  private static Long2ObjectHashMap<NeighborStatus> newStatusMap() {
    // Disable iterator caching, because many threads read the map.
    return new Long2ObjectHashMap<>(8, 0.65f, false);
  }

  /**
   * Whether a majority of the stores that use store liveness could take over this store's leaders.
   * The total includes this store.
   */
  private boolean isMajorityFit() {
    long stores = 1 + neighbors.values().stream().filter(n -> n.state() != State.LEGACY).count();
    return 2 * neighbors.values().stream().filter(Neighbor::isFit).count() > stores;
  }

  private void sendHeartbeats() {
    Heartbeat.Builder common =
        Heartbeat.newBuilder()
            .setClusterId(self.clusterId())
            .setFromStoreId(self.storeId())
            .setTimeoutNanos(self.timeout().toNanos())
            .setPatienceNanos(gracePeriod.nanos())
            .setUnfit(unfit);
    if (!view.isStandingDown()) {
      common.setRequest(
          SupportRequest.newBuilder()
              .setIncarnation(self.incarnation())
              .setSentNanos(clock.monotonicNanos()));
    }
    neighbors.forEach((storeId, neighbor) -> {
      if (neighbor.isSuspected()) {
        common.addSuspectedStoreIds(storeId);
      }
    });
    neighbors.forEach((storeId, neighbor) -> {
      Heartbeat.Builder heartbeat = common.clone().setToStoreId(storeId);
      neighbor.fillHeartbeat(heartbeat, doubts.getOrDefault(storeId, 0L), self.notice());
      host().send(heartbeat.build());
    });
  }

  private void onStateChange(long storeId, State before, State after) {
    if (before == after) {
      return;
    }
    switch (after) {
      case DOWN -> {
        if (before == State.SUPPORTING) {
          LOG.atWarn().addKeyValue("store_id", storeId).log("store is down");
          host().onDown(storeId);
        } else {
          LOG.atInfo()
              .addKeyValue("store_id", storeId)
              .log("waiting for store to answer heartbeats");
        }
      }
      case SUPPORTING -> LOG.atInfo().addKeyValue("store_id", storeId).log("store is up");
      case LEGACY ->
          LOG.atInfo()
              .addKeyValue("store_id", storeId)
              .log("store does not serve liveness heartbeats, its regions use Raft's timers");
      case PENDING -> {}
    }
  }
}
