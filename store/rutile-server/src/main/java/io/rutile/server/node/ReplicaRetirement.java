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
import io.rutile.server.join.JsonPage;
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
  private static final int PAGE = 1024;

  /** With fewer voters, the remaining voters do not form a majority. */
  private static final int VOTERS_MIN = 3;

  /**
   * The result of scanning all regions in PD.
   *
   * @param complete whether the regions cover all keys and all have leaders, so that none is
   *     unknown
   * @param held the regions with a peer on the store
   */
  private record Survey(boolean complete, List<RegionInfo> held) {
    boolean isClear() {
      return complete && held.isEmpty();
    }
  }

  /** The calls to PD. Methods that declare no exception retry until PD responds. */
  public interface Pd {
    Store store(long storeId);

    List<RegionInfo> scanRegions(byte[] from, int limit);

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

  private record RemotePd(PdClient client, BlockingPdCalls answers, @Nullable TlsIdentity tls)
      implements Pd {
    @Override
    public Store store(long storeId) {
      return answers.await(() -> client.getStore(storeId));
    }

    @Override
    public List<RegionInfo> scanRegions(byte[] from, int limit) {
      return answers.await(() -> client.scanRegions(from, Bytes.EMPTY, limit));
    }

    @Override
    public void heartbeat(StoreHeartbeatRequest report) {
      answers.await(() -> client.storeHeartbeat(report));
    }

    @Override
    public void destroy(long storeId) throws IOException {
      JsonPage.send(
          "DELETE", client.leaderAddress(), "/pd/api/v1/store/" + storeId + "?force=true", tls);
    }
  }

  boolean holdsNothing(long storeId) {
    return survey(storeId).isClear();
  }

  /** Returns a region that would have no quorum without the store's replica, if there is one. */
  public Optional<Long> dependentRegion(long storeId) {
    return survey(storeId).held().stream()
        .filter(region ->
            region.region().getPeersList().stream()
                .anyMatch(peer -> peer.getStoreId() == storeId && votes(peer)))
        .filter(region ->
            region.region().getPeersList().stream().filter(ReplicaRetirement::votes).count()
                < VOTERS_MIN)
        .map(region -> region.region().getId())
        .findFirst();
  }

  private static boolean votes(Peer peer) {
    return peer.getRole() != PeerRole.Learner;
  }

  /**
   * Returns whether no process is sending heartbeats for that store. If this store is a clone, the
   * original would be sending them.
   */
  boolean isSilent(Store store, Duration heartbeatInterval) {
    pause(heartbeatInterval.multipliedBy(2).plus(POLL));
    return pd.store(store.getId()).getLastHeartbeat() <= store.getLastHeartbeat();
  }

  /**
   * Returns once the store ID is retired. This waits for as long as any region lacks a quorum.
   *
   * @return false if an operator is scaling the store in, in which case it must not rejoin
   */
  public boolean retire(long storeId) {
    for (long poll = 0; ; poll++) {
      Store store = pd.store(storeId);
      if (store.getState() != StoreState.Up) {
        return store.getPhysicallyDestroyed();
      }
      Survey survey = survey(storeId);
      List<Long> ids = survey.held().stream().map(region -> region.region().getId()).toList();
      if (poll % POLLS_PER_LOG_LINE == 0) {
        LOG.atWarn()
            .addKeyValue("replicas", ids.size())
            .addKeyValue("first_regions", ids.stream().limit(10).toList())
            .addKeyValue("all_regions_reported", survey.complete())
            .log(
                "waiting for PD to remove this store's replicas; each region needs a healthy majority");
      }
      // Report the store as busy, so that PD places no new peers on it.
      StoreStats.Builder stats =
          StoreStats.newBuilder().setStoreId(storeId).setIsBusy(true).addAllDamagedRegionsId(ids);
      pd.heartbeat(StoreHeartbeatRequest.newBuilder().setStats(stats).build());
      if (survey.isClear()) {
        try {
          pd.destroy(storeId);
          return true;
        } catch (IOException e) {
          LOG.atWarn()
              .addKeyValue("error", Causes.describe(e))
              .log("failed to delete the store in PD, retrying");
        }
      }
      pause(POLL);
    }
  }

  private Survey survey(long storeId) {
    List<RegionInfo> held = new ArrayList<>();
    boolean complete = true;
    byte[] reached = Bytes.EMPTY;
    do {

      List<RegionInfo> page = pd.scanRegions(reached, PAGE);
      if (page.isEmpty()) {
        return new Survey(false, held);
      }
      for (RegionInfo region : page) {
        Peer leader = region.leader();
        complete &= leader != null && leader.getId() != 0;
        complete &= Arrays.equals(region.region().getStartKey().toByteArray(), reached);
        reached = region.region().getEndKey().toByteArray();
        if (region.region().getPeersList().stream()
            .anyMatch(peer -> peer.getStoreId() == storeId)) {
          held.add(region);
        }
      }
    } while (reached.length > 0);
    return new Survey(complete, held);
  }

  private void pause(Duration length) {
    if (!clock.awaitMonotonic(clock.monotonicNanos() + length.toNanos())) {
      throw new IllegalStateException("interrupted while waiting for PD");
    }
  }
}
