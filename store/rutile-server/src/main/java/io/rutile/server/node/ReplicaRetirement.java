package io.rutile.server.node;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.store.pd.PdAnswers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has PD remove all peers of a store that cannot start, by reporting them as corrupt. The store
 * takes no part in Raft meanwhile, so each removal is committed by a majority of the other
 * replicas. That proves that they have every entry, and makes this store's lost votes and
 * acknowledgments irrelevant. Used by the thread that starts the store; methods block.
 */
final class ReplicaRetirement {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRetirement.class);
  private static final Duration POLL = Duration.ofSeconds(1);
  private static final int POLLS_PER_LOG_LINE = 30;
  private static final int PAGE = 1024;

  /** With fewer, the others are no majority. */
  private static final int VOTERS_MIN = 3;

  /**
   * @param complete whether the regions cover all keys and all have leaders, so that none is
   *     unknown
   * @param held the regions with a peer on the store
   */
  private record Survey(boolean complete, List<RegionInfo> held) {}

  private final PdClient pd;
  private final PdAnswers answers;
  private final Clock clock;

  ReplicaRetirement(PdClient pd, Clock clock) {
    this.pd = pd;
    this.answers = new PdAnswers(clock);
    this.clock = clock;
  }

  /** The store that last ran at this address and in this directory. */
  Optional<Store> find(String address, String deployPath) {
    if (!answers.await(pd::isBootstrapped)) {
      return Optional.empty();
    }
    return answers.await(() -> pd.getAllStores(true)).stream()
        .filter(store -> store.getAddress().equals(address))
        .filter(store -> store.getDeployPath().equals(deployPath))
        .findFirst();
  }

  /** A region that could not do without the store's replica. */
  Optional<Long> dependentRegion(long storeId) {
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

  /** Whether no process sends heartbeats as that store, as the original of a clone would. */
  boolean isSilent(Store store, Duration heartbeatInterval) {
    pause(heartbeatInterval.multipliedBy(2).plus(POLL));
    return answers.await(() -> pd.getStore(store.getId())).getLastHeartbeat()
        <= store.getLastHeartbeat();
  }

  /**
   * Returns once no region has a peer on the store. That takes as long as a region lacks a quorum.
   */
  void retireAll(long storeId) {
    for (long poll = 0; ; poll++) {
      Survey survey = survey(storeId);
      if (survey.complete() && survey.held().isEmpty()) {
        return;
      }
      List<Long> ids = survey.held().stream().map(region -> region.region().getId()).toList();
      if (poll % POLLS_PER_LOG_LINE == 0) {
        LOG.atWarn()
            .addKeyValue("replicas", ids.size())
            .addKeyValue("first_regions", ids.stream().limit(10).toList())
            .addKeyValue("all_regions_reported", survey.complete())
            .log("waiting for PD to remove this store's replicas; each needs a sound majority");
      }
      // PD places nothing on a busy store.
      StoreStats.Builder stats =
          StoreStats.newBuilder().setStoreId(storeId).setIsBusy(true).addAllDamagedRegionsId(ids);
      answers.await(
          () -> pd.storeHeartbeat(StoreHeartbeatRequest.newBuilder().setStats(stats).build()));
      pause(POLL);
    }
  }

  private Survey survey(long storeId) {
    List<RegionInfo> held = new ArrayList<>();
    boolean complete = true;
    byte[] reached = Bytes.EMPTY;
    do {
      byte[] from = reached;
      List<RegionInfo> page = answers.await(() -> pd.scanRegions(from, Bytes.EMPTY, PAGE));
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
