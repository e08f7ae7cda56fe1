package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.verify.workload.CommitMode;
import io.rutile.verify.workload.Keys;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Checks that the cluster stays available under faults and recovers from them. Owned by: the test
 * thread.
 */
final class Health {
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(20);

  private final Testbed bed;
  private final Admin admin;
  private final Supervisor supervisor;
  private final Topology topology;
  private int probes;

  Health(Testbed bed) {
    this.bed = bed;
    admin = bed.admin();
    topology = bed.plan().topology();
    supervisor = bed.supervisor();
  }

  /**
   * Waits until every key range accepts a write, unless the impaired servers may leave the range's
   * region or PD without a majority.
   */
  void awaitService(Set<Server> impaired) throws IOException {
    List<Server> pds = bed.cluster().memberPds();
    if (2 * pds.stream().filter(impaired::contains).count() >= pds.size()) {
      return;
    }
    for (int range = 0; range < Testbed.RANGES; range++) {
      byte[] key = Keys.key("probe", probes++);
      byte[] stored = bed.api().regionKey(bed.plan().isRaw(), Bytes.of(key));
      AtomicReference<CompletableFuture<?>> write = new AtomicReference<>(write(key));
      supervisor.await(
          "the region of " + Bytes.of(key) + " serves without " + impaired,
          () -> {
            if (write.get().isCompletedExceptionally()) {
              write.set(write(key));
            }
            return succeedsSoon(write.get()) || mayLackMajority(stored, impaired);
          });
    }
  }

  /** After a power cut, PD may not know a region until its leader reports. */
  private boolean mayLackMajority(byte[] key, Set<Server> impaired) {
    return bed.regionOf(key)
        .map(info -> !hasHealthyMajority(info.region(), impaired))
        .orElseGet(() ->
            2 * impaired.stream().filter(server -> !server.isPd).count() >= topology.voters());
  }

  private static boolean succeedsSoon(CompletableFuture<?> write) {
    return write
        .handle((_, failure) -> failure == null)
        .completeOnTimeout(false, 100, TimeUnit.MILLISECONDS)
        .join();
  }

  private CompletableFuture<?> write(byte[] key) {
    Bytes row = Bytes.of(key);
    if (bed.plan().isRaw()) {
      return bed.connections().raw().withTimeout(PROBE_TIMEOUT).putAsync(row, row);
    }
    return bed.connections()
        .db()
        .beginAsync(new CommitMode(false, true, true).options().withTimeout(PROBE_TIMEOUT))
        .thenCompose(txn -> {
          txn.put(row, row);
          return txn.commitAsync();
        });
  }

  /** Impaired learners count too, because PD may not have learned of a promotion yet. */
  private boolean hasHealthyMajority(Region region, Set<Server> impaired) {
    long impairedPeers =
        region.getPeersList().stream()
            .filter(peer -> admin.storeOf(peer).map(impaired::contains).orElse(true))
            .count();
    long before = count(region, PeerRole.Voter) + count(region, PeerRole.DemotingVoter);
    long after = count(region, PeerRole.Voter) + count(region, PeerRole.IncomingVoter);
    return 2 * impairedPeers < Math.min(before, after);
  }

  private static long count(Region region, PeerRole role) {
    return region.getPeersList().stream().filter(peer -> peer.getRole() == role).count();
  }

  /** Checks that no region has shrunk so that its majority depends on an already dead store. */
  void checkNoRegionDependsOn(Set<Server> dead) {
    for (RegionInfo info : bed.regions()) {
      List<Peer> voters =
          info.region().getPeersList().stream()
              .filter(peer -> peer.getRole() != PeerRole.Learner)
              .toList();
      List<Server> stores = voters.stream().flatMap(peer -> admin.storeOf(peer).stream()).toList();
      if (voters.size() < topology.voters()
          && 2 * stores.stream().filter(dead::contains).count() >= voters.size()) {
        throw new AssertionError(
            "region "
                + info.region().getId()
                + " was reduced to "
                + stores
                + " while "
                + dead
                + " was down");
      }
    }
  }

  /**
   * Waits until all servers serve, no corruption is known, and every region has been seen with
   * exactly the configured number of replicas. The regions need not all be in that state at the
   * same instant, because under load PD may always be moving some region.
   */
  void awaitRecovery(Supervisor.Condition faultsFinished) throws IOException {
    Set<Long> fullyReplicated = new HashSet<>();
    Map<String, Integer> pollsByProblem = new LinkedHashMap<>();
    boolean recovered =
        supervisor.tryAwait(
            Supervisor.TIMEOUT,
            () -> {
              boolean finished = faultsFinished.holds();
              if (!finished) {
                fullyReplicated.clear();
              }
              Optional<String> problem =
                  finished ? findProblem(fullyReplicated) : Optional.of("a fault is not over");
              problem.ifPresent(text -> pollsByProblem.merge(text, 1, Integer::sum));
              return problem.isEmpty();
            });
    if (!recovered) {
      throw new AssertionError("the cluster did not recover; polls by problem: " + pollsByProblem);
    }
  }

  /**
   * Returns why the cluster has not recovered yet, or empty if it has.
   *
   * @param fullyReplicated the regions that were fully replicated at an earlier poll; updated in
   *     place
   */
  private Optional<String> findProblem(Set<Long> fullyReplicated) {
    for (Server server : bed.cluster().all()) {
      if (server.isMember && !admin.isReady(server)) {
        return Optional.of(server + " is not ready");
      }
      if (server.isMember && !server.isPd && !admin.isIntact(server)) {
        fullyReplicated.clear();
        return Optional.of(server + " reports corruption");
      }
    }
    List<Long> ids = admin.idsOf(bed.cluster().memberStores());
    List<RegionInfo> regions = bed.regions();
    if (regions.isEmpty() || ids.size() < bed.cluster().memberStores().size()) {
      return Optional.of("PD does not list the regions and stores");
    }
    List<Long> waiting = new ArrayList<>();
    for (RegionInfo info : regions) {
      Region region = info.region();
      if (info.leader() == null
          || region.getPeersCount() - count(region, PeerRole.Learner) < topology.voters()
          || !region.getPeersList().stream().allMatch(peer -> ids.contains(peer.getStoreId()))) {
        // A replica move cannot explain this state.
        fullyReplicated.remove(region.getId());
      } else if (info.pendingPeers().isEmpty()
          && count(region, PeerRole.Voter) == topology.voters()
          && count(region, PeerRole.Learner) == topology.learners()
          && region.getPeersCount() == topology.replicas()) {
        fullyReplicated.add(region.getId());
      }
      if (!fullyReplicated.contains(region.getId())) {
        waiting.add(region.getId());
      }
    }
    return waiting.isEmpty()
        ? Optional.empty()
        : Optional.of("regions " + waiting + " are not fully replicated");
  }

  void awaitCleanScrub(Supervisor.Condition faultsFinished) throws IOException {
    supervisor.await(
        "a scrub finds nothing",
        () -> {
          // A scrub skips a region whose leader moves meanwhile.
          admin.pauseSchedulers(Supervisor.TIMEOUT);
          awaitRecovery(faultsFinished);
          return scrub();
        });
    supervisor.log("scrubbed");
  }

  /**
   * Returns whether all stores verified their files and compared their regions, and the cluster is
   * still healthy.
   */
  private boolean scrub() throws IOException {
    long startMillis = System.currentTimeMillis();
    List<Server> stores = bed.cluster().memberStores();
    stores.forEach(store -> admin.status(store, "POST", "/scrub"));
    long compared = 0;
    for (Server store : stores) {
      supervisor.await(
          store + " has finished its scrub",
          () -> !scrubStatus(store).path("running").asBoolean(false));
      JsonNode status = scrubStatus(store);
      if (status.path("finished_millis").asLong(0) < startMillis) {
        return false;
      }
      compared += status.path("regions").asLong(0);
    }
    return compared >= bed.regions().size() && findProblem(new HashSet<>()).isEmpty();
  }

  private JsonNode scrubStatus(Server store) {
    return Admin.json(admin.status(store, "GET", "/scrub"));
  }

  /**
   * Checks the logs for signs of corruption that was not injected. A repair would otherwise hide
   * that a server has corrupted its own data.
   */
  void checkLogs(Set<Server> corrupted) throws IOException {
    for (Server server : bed.cluster().all()) {
      Pattern corruptionPattern =
          Pattern.compile(
              corrupted.contains(server)
                  ? "replicas differ"
                  : "replicas differ|corruption confirmed|starting the store empty|rebuilding the PD member");
      assertThat(server.logFrom(0).lines().filter(corruptionPattern.asPredicate()).limit(3))
          .as("the log of %s", server)
          .isEmpty();
    }
  }
}
