package io.rutile.verify.swarm;

import io.rutile.verify.cluster.Coverage;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The cluster, workloads and faults of one run, as generated from a seed. The plan does not depend
 * on the machine, but the timing of a run does.
 *
 * @param tikvStores the stores that run TiKV, including those that join later
 * @param coverage the operations that the {@link Tables} workload may use
 * @param rounds the rounds of faults; the cluster recovers completely after each round
 * @param destroysTable whether one of the {@link Tables} is destroyed after the last round
 * @param loss the majority loss that ends the run, after the workloads have been verified
 */
record Plan(
    long seed,
    int stores,
    int pds,
    Topology topology,
    Set<Integer> tikvStores,
    Coverage coverage,
    Api api,
    Set<Setting> settings,
    Set<Load> loads,
    List<List<Step>> rounds,
    boolean destroysTable,
    Optional<Loss> loss) {
  enum Load {
    REGISTERS,
    RAW_BATCHES,
    RANGE_DELETION,
    AGED_RAW,
    STALE_ROUTES,
    BANK,
    LIST_APPEND,
    ONE_PHASE,
    LONG_VALUES,
    LARGE_TRANSACTIONS,
    AGED_ROWS,
    INGEST,
    GC,
    CDC,
    LOG_BACKUP,
    TABLES,
    REGION_CHURN;

    boolean isRaw() {
      return EnumSet.range(REGISTERS, STALE_ROUTES).contains(this);
    }

    boolean isTransactional() {
      return EnumSet.range(BANK, INGEST).contains(this);
    }
  }

  enum Kind {
    KILL,
    STOP,
    PAUSE,
    POWER_CUT,
    SLOW_DISK,
    HUNG_DISK,
    FULL_DISK,
    PARTITION,
    ADDRESS_SWAP,
    STALLED_CLIENT,
    SCALE_OUT,
    SCALE_IN,
    OLD_MEMBER,
    PD_ADD,
    PD_REMOVE,
    PD_REPLACE,
    MISSING_MOUNT,
    BAD_BLOCK,
    CORRUPT_FILE,
    UPGRADE,
    /** Replaces the first half of the event's stores with the second half. */
    MIGRATE;

    boolean needsLoopDisk() {
      return EnumSet.range(POWER_CUT, FULL_DISK).contains(this);
    }

    boolean addsPd() {
      return this == PD_ADD || this == PD_REPLACE;
    }

    boolean corrupts() {
      return this == BAD_BLOCK || this == CORRUPT_FILE;
    }
  }

  /**
   * A fault and its targets.
   *
   * @param stores the stores that the fault hits
   * @param pds the PD members that the fault hits, counted from the leader at the start of the
   *     round; a member that joins has the next number
   * @param seed the seed for the fault's details
   */
  record Event(Kind kind, List<Integer> stores, List<Integer> pds, long seed) {
    @Override
    public String toString() {
      return kind
          + (stores.isEmpty() ? "" : " stores" + stores)
          + (pds.isEmpty() ? "" : " pd" + pds);
    }
  }

  /**
   * Injects or heals a fault.
   *
   * @param loadMillis how long the clients then run at full speed; with 0, the next step follows at
   *     once
   */
  record Step(Event event, boolean isInjection, int loadMillis) {
    @Override
    public String toString() {
      return (isInjection ? "+" : "-") + event;
    }
  }

  /**
   * The permanent loss of two or more stores.
   *
   * @param lagging a surviving store that is down while the regions change
   * @param regionChange the region change that is requested just before the loss
   */
  record Loss(
      List<Integer> stores,
      Optional<Integer> lagging,
      RegionChurn.Change regionChange,
      boolean dryRun,
      long seed) {
    @Override
    public String toString() {
      return "stores"
          + stores
          + " during "
          + regionChange
          + lagging.map(store -> ", store " + store + " lags").orElse("")
          + (dryRun ? ", dry run" : "");
    }
  }

  Stream<Event> events() {
    return rounds.stream().flatMap(List::stream).filter(Step::isInjection).map(Step::event);
  }

  /** The number of stores that join during the run. */
  int addedStores() {
    return events()
        .mapToInt(event ->
            switch (event.kind()) {
              case SCALE_OUT -> 1;
              case MIGRATE -> event.stores().size() / 2;
              default -> 0;
            })
        .sum();
  }

  boolean hasTikv() {
    return !tikvStores.isEmpty();
  }

  boolean has(Kind kind) {
    return events().anyMatch(event -> event.kind() == kind);
  }

  /** Whether the harness's own keys are raw, so that a raw run writes to one CF only. */
  boolean isRaw() {
    return loads.stream().anyMatch(Load::isRaw);
  }

  @Override
  public String toString() {
    return "seed %d: %d stores, %d PD, API %s\n  regions of %s\n  settings %s\n  workloads %s"
            .formatted(seed, stores, pds, api, topology, settings, loads)
        + (hasTikv() ? "\n  TiKV on stores " + tikvStores : "")
        + (hasTikv() && loads.contains(Load.TABLES) ? ", tables with " + coverage : "")
        + rounds.stream().map(round -> "\n  round " + round).collect(Collectors.joining())
        + (destroysTable ? "\n  a table is destroyed" : "")
        + loss.map(lost -> "\n  loss of " + lost).orElse("");
  }
}
