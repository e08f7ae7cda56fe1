package io.rutile.server.node;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.text.Causes;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.join.JsonHttpClient;
import io.rutile.store.pd.BlockingPdCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes PD remove all peers of a store that cannot start, by reporting them as corrupt. The store
 * takes no part in Raft meanwhile, so each removal is committed by a majority of the other
 * replicas. This proves that those replicas have every entry, so this store's lost votes and
 * acknowledgments no longer matter. The store ID is then retired permanently, which frees the
 * address. Used by the thread that starts the store; methods block.
 */
public final class ReplicaRetirement {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRetirement.class);
  private static final Duration POLL = Duration.ofSeconds(1);
  private static final int POLLS_PER_LOG_LINE = 30;
  private static final int PAGE_SIZE = 1024;

  /** With fewer voters, the remaining voters do not form a majority. */
  private static final int MIN_VOTERS = 3;

  /**
   * The result of scanning all regions in PD.
   *
   * @param complete whether the regions cover all keys and all have leaders, so that none is
   *     unknown
   * @param localRegions the regions with a peer on the store
   */
  private record RegionScan(boolean complete, List<RegionInfo> localRegions) {
    boolean hasNoPeers() {
      return complete && localRegions.isEmpty();
    }
  }

  /** The calls to PD. Methods that declare no exception retry until PD responds. */
  public interface Pd {
    Store store(long storeId);

    List<RegionInfo> scanRegions(byte[] startKey, int limit);

    void heartbeat(StoreHeartbeatRequest report);

    /** Marks the store as physically destroyed. */
    void destroy(long storeId) throws IOException;
  }

  private final Pd pd;
  private final Clock clock;

  public ReplicaRetirement(Pd pd, Clock clock) {
    this.pd = pd;
    this.clock = clock;
  }

  ReplicaRetirement(PdClient client, @Nullable TlsIdentity tls, Clock clock) {
    this(new RemotePd(client, new BlockingPdCalls(clock), tls), clock);
  }

  private record RemotePd(PdClient client, BlockingPdCalls calls, @Nullable TlsIdentity tls)
      implements Pd {
    @Override
    public Store store(long storeId) {
      return calls.await(() -> client.getStore(storeId));
    }

    @Override
    public List<RegionInfo> scanRegions(byte[] startKey, int limit) {
      return calls.await(() -> client.scanRegions(startKey, Bytes.EMPTY, limit));
    }

    @Override
    public void heartbeat(StoreHeartbeatRequest report) {
      calls.await(() -> client.storeHeartbeat(report));
    }

    @Override
    public void destroy(long storeId) throws IOException {
      JsonHttpClient.send(
          "DELETE", client.leaderAddress(), "/pd/api/v1/store/" + storeId + "?force=true", tls);
    }
  }

  boolean hasNoPeers(long storeId) {
    return scan(storeId).hasNoPeers();
  }

  /** Returns a region that would have no quorum without the store's replica, if there is one. */
  public Optional<Long> dependentRegion(long storeId) {
    return scan(storeId).localRegions().stream()
        .filter(region ->
            region.region().getPeersList().stream()
                .anyMatch(peer -> peer.getStoreId() == storeId && isVoter(peer)))
        .filter(region ->
            region.region().getPeersList().stream().filter(ReplicaRetirement::isVoter).count()
                < MIN_VOTERS)
        .map(region -> region.region().getId())
        .findFirst();
  }

  private static boolean isVoter(Peer peer) {
    return peer.getRole() != PeerRole.Learner;
  }

  /**
   * Returns whether no process is sending heartbeats for that store. If this store is a clone, the
   * original would be sending them.
   */
  boolean hasStoppedHeartbeating(Store store, Duration heartbeatInterval) {
    sleep(heartbeatInterval.multipliedBy(2).plus(POLL));
    return pd.store(store.getId()).getLastHeartbeat() <= store.getLastHeartbeat();
  }

  /**
   * Returns once the store ID is retired. This waits for as long as any region lacks a quorum.
   *
   * @return false if an administrator is scaling the store in, in which case it must not rejoin
   */
  public boolean retire(long storeId) {
    for (long poll = 0; ; poll++) {
      Store store = pd.store(storeId);
      if (store.getState() != StoreState.Up) {
        return store.getPhysicallyDestroyed();
      }
      RegionScan scan = scan(storeId);
      List<Long> ids = scan.localRegions().stream().map(region -> region.region().getId()).toList();
      if (poll % POLLS_PER_LOG_LINE == 0) {
        LOG.atWarn()
            .addKeyValue("replicas", ids.size())
            .addKeyValue("first_regions", ids.stream().limit(10).toList())
            .addKeyValue("all_regions_reported", scan.complete())
            .log(
                "waiting for PD to remove this store's replicas; each region needs a healthy majority");
      }
      // Report the store as busy, so that PD places no new peers on it.
      StoreStats.Builder stats =
          StoreStats.newBuilder().setStoreId(storeId).setIsBusy(true).addAllDamagedRegionsId(ids);
      pd.heartbeat(StoreHeartbeatRequest.newBuilder().setStats(stats).build());
      if (scan.hasNoPeers()) {
        try {
          pd.destroy(storeId);
          return true;
        } catch (IOException e) {
          LOG.atWarn()
              .addKeyValue("error", Causes.describe(e))
              .log("failed to delete the store in PD, retrying");
        }
      }
      sleep(POLL);
    }
  }

  private RegionScan scan(long storeId) {
    List<RegionInfo> localRegions = new ArrayList<>();
    boolean complete = true;
    byte[] nextKey = Bytes.EMPTY;
    do {

      List<RegionInfo> page = pd.scanRegions(nextKey, PAGE_SIZE);
      if (page.isEmpty()) {
        return new RegionScan(false, localRegions);
      }
      for (RegionInfo region : page) {
        Peer leader = region.leader();
        complete &= leader != null && leader.getId() != 0;
        complete &= Arrays.equals(region.region().getStartKey().toByteArray(), nextKey);
        nextKey = region.region().getEndKey().toByteArray();
        if (region.region().getPeersList().stream()
            .anyMatch(peer -> peer.getStoreId() == storeId)) {
          localRegions.add(region);
        }
      }
    } while (nextKey.length > 0);
    return new RegionScan(complete, localRegions);
  }

  private void sleep(Duration duration) {
    if (!clock.awaitMonotonic(clock.monotonicNanos() + duration.toNanos())) {
      throw new IllegalStateException("interrupted while waiting for PD");
    }
  }
}
