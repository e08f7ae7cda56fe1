package io.rutile.verify.swarm;

import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.verify.process.ChaosProxy;
import io.rutile.verify.process.Links;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Builds the {@link Fault} for one event of a plan. */
final class Faults {
  private enum PartitionType {
    ISOLATED,
    DEAF,
    MUTE,
    ONE_LINK,
    ONE_WAY,
    FROM_PD,
    SLOW
  }

  private final Testbed bed;
  private final List<Server> victims;
  private final Server victim;
  private final SplittableRandom random;

  Faults(Testbed bed, List<Server> victims, long seed) {
    this.bed = bed;
    this.victims = victims;
    this.victim = victims.getFirst();
    this.random = new SplittableRandom(seed);
  }

  Fault create(Plan.Kind kind, Environment environment) {
    return switch (kind) {
      case KILL -> Fault.of(this::kill, this::start);
      case STOP -> Fault.of(() -> bed.supervisor().stop(victim), this::start);
      case PAUSE ->
          Fault.of(
              () -> victims.forEach(server -> server.setPaused(true)),
              () -> victims.forEach(server -> server.setPaused(false)));
      case POWER_CUT -> Fault.of(this::cutPower, this::start);
      case SLOW_DISK -> slowDisk();
      case HUNG_DISK -> Fault.of(() -> disk().setFrozen(true), () -> disk().setFrozen(false));
      case FULL_DISK -> Fault.of(disk()::fill, disk()::makeRoom);
      case PARTITION -> Fault.of(this::partition, bed.cluster().links::heal);
      case ADDRESS_SWAP ->
          Fault.of(this::swapAddresses, () -> victims.forEach(server -> server.resolveTo(server)));
      case STALLED_CLIENT -> new StalledClient(bed, victim);
      case SCALE_OUT -> Fault.of(() -> scaleOut(victim), () -> {});
      case SCALE_IN -> scaleIn(victim);
      case MIGRATE -> migrate();
      case OLD_MEMBER -> Fault.of(this::replaceWhileDown, this::start);
      case PD_ADD, PD_REMOVE, PD_REPLACE -> new PdMembership(bed, kind, victims, random);
      case MISSING_MOUNT -> new MissingMount(bed, victim, random);
      case BAD_BLOCK, CORRUPT_FILE ->
          new Corruption(bed, victims, kind == Plan.Kind.BAD_BLOCK, random);
      case UPGRADE -> new RollingUpgrade(bed, victims, environment.launcher(), random);
    };
  }

  private LoopDisk disk() {
    return victim.disk.orElseThrow();
  }

  private void kill() {
    victims.forEach(server -> server.signal(true));
    victims.forEach(Server::kill);
  }

  private void start() {
    victims.forEach(Server::start);
  }

  private void cutPower() throws IOException {
    kill();
    for (Server server : victims) {
      server.disk.orElseThrow().cutPower();
    }
  }

  /** Returns a fault that hangs the disk repeatedly, mostly for less than the stall timeout. */
  private Fault slowDisk() {
    return new Fault() {
      @Override
      public void inject() throws IOException {
        disk().setFrozen(true);
      }

      @Override
      public void tick() throws IOException {
        disk().setFrozen(random.nextInt(3) > 0);
      }

      @Override
      public void heal() throws IOException {
        disk().setFrozen(false);
      }
    };
  }

  /** Partitions the servers. Clients still reach all of them, so a deposed leader gets requests. */
  private void partition() throws IOException {
    Cluster cluster = bed.cluster();
    PartitionType type = PartitionType.values()[random.nextInt(PartitionType.values().length)];
    Links.State state = random.nextBoolean() ? Links.State.CUT : Links.State.STALL;
    List<Server> others =
        new ArrayList<>(
            victim.isPd || type == PartitionType.FROM_PD
                ? cluster.memberPds()
                : cluster.memberStores());
    others.remove(victim);
    Collections.shuffle(others, random);
    if (type == PartitionType.ONE_LINK || type == PartitionType.ONE_WAY) {
      others = others.subList(0, 1);
    }
    bed.supervisor()
        .log(
            victim
                + " and "
                + others
                + ": "
                + type
                + (type == PartitionType.SLOW ? "" : ", " + state));
    for (Server other : others) {
      if (type == PartitionType.SLOW) {
        cluster.links.delay(victim.name, other.name, 200);
        cluster.links.delay(other.name, victim.name, 200);
        continue;
      }
      if (type != PartitionType.DEAF) {
        cluster.links.set(victim.name, other.name, state);
      }
      if (type != PartitionType.MUTE && type != PartitionType.ONE_WAY) {
        cluster.links.set(other.name, victim.name, state);
      }
    }
  }

  /**
   * Simulates two pods that get each other's IP address. When DNS catches up, the connections to
   * the wrong pod stay open.
   */
  private void swapAddresses() {
    victim.resolveTo(victims.getLast());
    victims.getLast().resolveTo(victim);
    victims.forEach(server -> server.proxies.forEach(ChaosProxy::dropConnections));
  }

  private static void scaleOut(Server store) {
    store.isMember = true;
    store.start();
  }

  /** Starts the new stores and removes the old ones, as the migration guide says. */
  private Fault migrate() {
    int count = victims.size() / 2;
    List<Fault> removals = victims.subList(0, count).stream().map(this::scaleIn).toList();
    List<Server> joining = victims.subList(count, victims.size());
    return new Fault() {
      @Override
      public void inject() throws IOException {
        for (Server store : joining) {
          // A store refuses to join while no TiKV store responds. Its service manager restarts it.
          store.exitPolicy =
              log -> {
                boolean restarts =
                    log.contains("failed to read the configuration of any TiKV store");
                if (restarts) {
                  store.start();
                }
                return restarts;
              };
          scaleOut(store);
        }
        for (Fault removal : removals) {
          removal.inject();
        }
      }

      @Override
      public boolean finish() throws IOException {
        boolean finished = true;
        for (Fault removal : removals) {
          finished &= removal.finish();
        }
        return finished;
      }
    };
  }

  private Fault scaleIn(Server store) {
    long id = bed.admin().idOf(store).orElseThrow();
    String path = "store/" + id;
    return new Fault() {
      @Override
      public void inject() {
        store.exitPolicy =
            log ->
                Server.exitReason(log)
                    .filter(reason -> reason.matches("(?i).*(tombstone|removed).*"))
                    .isPresent();
        bed.admin().pd("DELETE", path, Map.of());
      }

      @Override
      public boolean finish() {
        if (!bed.admin().stateOf(id).equals("Tombstone")) {
          // Retry, because PD may have been down or had too few stores.
          bed.admin().pd("DELETE", path, Map.of());
          return false;
        }
        store.isMember = false;
        store.kill();
        return true;
      }
    };
  }

  /**
   * Moves a dead store's replicas away, as PD does after half an hour. The store later restarts
   * with all of those replicas still on its disk.
   */
  private void replaceWhileDown() throws IOException {
    long id = bed.admin().idOf(victim).orElseThrow();
    victim.kill();
    boolean moved =
        bed.supervisor()
            .tryAwait(
                Duration.ofSeconds(10),
                () -> {
                  List<RegionInfo> regions = bed.regions();
                  List<Region> remaining =
                      regions.stream()
                          .map(RegionInfo::region)
                          .filter(region -> Admin.hasPeer(region, id))
                          .toList();
                  for (Region region : remaining) {
                    bed.admin().spareStoresFor(region).stream()
                        .findFirst()
                        .ifPresent(spare -> bed.admin().movePeer(region, id, spare));
                  }
                  return !regions.isEmpty() && remaining.isEmpty();
                });
    bed.supervisor().log(victim + (moved ? " has lost all its replicas" : " keeps some replicas"));
  }
}
