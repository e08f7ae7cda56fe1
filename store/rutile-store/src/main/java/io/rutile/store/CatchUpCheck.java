package io.rutile.store;

import io.rutile.base.clock.Clock;
import io.rutile.proto.metapb.Peer;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.store.disk.StoreHealth.Condition;
import io.rutile.store.region.RegionImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects when a restarted store has caught up, so that a rolling restart may stop the next store.
 * It only observes the store. Owned by: the thread that calls {@link #poll}.
 *
 * <p>To count as caught up, the store must be healthy enough to accept leaders. Each follower must
 * also have served a follower read, or be hibernating (which requires the whole log) under a leader
 * whose store has responded to such a read for some region. A replica's own indexes would prove
 * nothing: a replica that its leader cannot reach, or that needs a snapshot, cannot tell how far
 * behind it is. Only PD knows which replicas a new or rebuilt store still lacks, so the caller
 * passes their number to {@link #poll}.
 *
 * <p>A region is ignored while most of its stores are down, so that stores can be started one after
 * another. Those stores are probed directly, because the store liveness service also reports a
 * store as down if that store still dials this store's old IP address.
 *
 * <p>A store with corrupt data has not caught up, since PD may remove its replicas at any time.
 * Repairing the corruption also invalidates what this check has confirmed, so the caller must then
 * start a new check.
 */
public final class CatchUpCheck {
  private static final Logger LOG = LoggerFactory.getLogger(CatchUpCheck.class);
  private static final ReadGuard FOLLOWER_READ = new ReadGuard.Replica(0, List.of());
  private static final int MAX_CONCURRENT_READS = 1_024;
  private static final long READ_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * How long to wait without progress before reporting ready anyway. A stale replica never catches
   * up, and may not be destroyed for hours.
   */
  private static final long STALLED_NANOS = TimeUnit.MINUTES.toNanos(5);

  /**
   * The number of regions that lack a voter which PD may place on this store, split by whether they
   * still have a quorum.
   */
  public record Missing(int repairable, int withoutQuorum) {
    public static final Missing NONE = new Missing(0, 0);
  }

  private final Store store;
  private final Clock clock;
  private final LongFunction<CompletionStage<Boolean>> probe;
  private final long quarantineVersion;
  private final Set<Long> confirmed = new HashSet<>();
  private final Map<Long, CompletableFuture<Void>> reads = new HashMap<>();
  private final Map<Long, CompletableFuture<Boolean>> probes = new HashMap<>();
  private final Set<Long> downStores = new HashSet<>();
  private final Set<Long> reachableStores = ConcurrentHashMap.newKeySet();
  private int lastRepairable;
  private long progressNanos;
  private volatile boolean caughtUp;

  /**
   * Starts a check.
   *
   * @param probe tests whether the store with a given ID responds; its stage fails if that is
   *     unknown
   */
  public CatchUpCheck(Store store, Clock clock, LongFunction<CompletionStage<Boolean>> probe) {
    this.store = store;
    this.clock = clock;
    this.probe = probe;
    this.quarantineVersion = store.quarantine().version();
  }

  /** Whether the store has caught up. Thread-safe. */
  public boolean isCaughtUp() {
    return caughtUp && store.quarantine().isEmpty() && !isOutdated();
  }

  /** Whether corruption has entered or left the quarantine since this check began. Thread-safe. */
  public boolean isOutdated() {
    return store.quarantine().version() != quarantineVersion;
  }

  /**
   * Advances the check without blocking. Returns true to be called again: some region is behind or
   * ignored.
   */
  public boolean poll(Missing missing) {
    long now = clock.monotonicNanos();
    collectResponses(now);
    if (store.health().condition() != Condition.HEALTHY || !store.quarantine().isEmpty()) {
      caughtUp = false;
      progressNanos = now;
      return true;
    }
    if (missing.repairable() != lastRepairable) {
      lastRepairable = missing.repairable();
      progressNanos = now;
    }
    int behind = missing.repairable();
    int ignored = missing.withoutQuorum();
    for (long id : store.regionIds()) {
      if (confirmed.contains(id)) {
        continue;
      }
      RegionStatus region = store.region(id).orElse(null);
      if (region == null) {
        behind++; // The peer is waiting for a snapshot, or installing one.
      } else if (region.isLeader() || isHibernatingUnderReachableLeader(region)) {
        confirm(id, now);
      } else if (region.leader() == null
          && (region.region().getPeersCount() == 1 || lacksQuorum(region))) {
        ignored++;
      } else {
        behind++;
        read(region, now);
      }
    }
    boolean stalled = behind > 0 && !confirmed.isEmpty() && now - progressNanos >= STALLED_NANOS;
    if (stalled) {
      LOG.atWarn()
          .addKeyValue("regions", behind)
          .log("some replicas are not catching up, reporting the store as ready without them");
    } else if (behind == 0) {
      progressNanos = now;
    }
    caughtUp = behind == 0 || stalled;
    return behind + ignored > 0 && !stalled;
  }

  private boolean isHibernatingUnderReachableLeader(RegionStatus region) {
    Peer leader = region.leader();
    return region.hibernating() && leader != null && reachableStores.contains(leader.getStoreId());
  }

  private void collectResponses(long now) {
    Map.copyOf(reads)
        .forEach((id, read) -> {
          if (read.isDone()) {
            reads.remove(id);
            if (read.state() == Future.State.SUCCESS) {
              confirm(id, now);
            }
          }
        });
    Map.copyOf(probes)
        .forEach((id, result) -> {
          if (result.isDone()) {
            probes.remove(id);
            if (result.state() == Future.State.SUCCESS && !result.resultNow()) {
              downStores.add(id);
            } else {
              downStores.remove(id);
            }
          }
        });
  }

  private void confirm(long regionId, long now) {
    confirmed.add(regionId);
    progressNanos = now;
  }

  private void read(RegionStatus region, long now) {
    Peer leader = region.leader();
    if (leader != null && reads.size() < MAX_CONCURRENT_READS) {
      var context = RegionContext.of(region.context()).withDeadlineNanos(now + READ_TIMEOUT_NANOS);
      reads.computeIfAbsent(
          context.regionId(),
          _ ->
              store
                  .snapshot(context, FOLLOWER_READ)
                  .thenAccept(RegionSnapshot::close)
                  .thenRun(() -> onReadServed(context.regionId(), leader))
                  .toCompletableFuture());
    }
  }

  /**
   * Marks the leader's store as reached. A read is retried if the leader changes, so the response
   * counts only if the leader is still the same. Thread-safe.
   */
  private void onReadServed(long regionId, Peer leader) {
    if (store.region(regionId).filter(status -> leader.equals(status.leader())).isPresent()) {
      reachableStores.add(leader.getStoreId());
    }
  }

  private boolean lacksQuorum(RegionStatus region) {
    int voters = 0;
    int up = 0;
    for (Peer peer : region.region().getPeersList()) {
      if (RegionImage.isVoter(peer)) {
        if (peer.getStoreId() != store.storeId()) {
          probes.computeIfAbsent(peer.getStoreId(), id -> probe.apply(id).toCompletableFuture());
        }
        voters++;
        up += downStores.contains(peer.getStoreId()) ? 0 : 1;
      }
    }
    return up <= voters / 2;
  }
}
