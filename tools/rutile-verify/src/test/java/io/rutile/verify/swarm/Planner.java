package io.rutile.verify.swarm;

import io.rutile.verify.cluster.Coverage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates a random {@link Plan} that stays within {@code docs/fault-model.md}. Any number of
 * servers may be unavailable at once, but no region loses data on two replicas: only the last round
 * corrupts files, and only with one fault. After that, some plans lose a majority permanently.
 */
final class Planner {

  private static final int MIN_STORES = 3;
  private static final int MAX_SPARE_STORES = 2;
  private static final int MAX_STORES = 9;

  /**
   * The workloads that can share a cluster with {@link Tables}, which runs its own GC and log
   * backup. The others read old versions, or make bulk changes that its model does not cover.
   */
  private static final Set<Plan.Load> COMPATIBLE_WITH_TABLES =
      EnumSet.of(Plan.Load.ONE_PHASE, Plan.Load.LONG_VALUES, Plan.Load.LARGE_TRANSACTIONS);

  /** The faults that a TiKV store must survive too. The others test Rutile's own repairs. */
  private static final List<Plan.Kind> MIGRATION_FAULTS =
      List.of(
          Plan.Kind.KILL,
          Plan.Kind.STOP,
          Plan.Kind.PAUSE,
          Plan.Kind.POWER_CUT,
          Plan.Kind.SLOW_DISK,
          Plan.Kind.HUNG_DISK,
          Plan.Kind.PARTITION,
          Plan.Kind.PD_REPLACE);

  private final SplittableRandom random;
  private final Set<Setting> settings = EnumSet.noneOf(Setting.class);
  private final List<Integer> members = new ArrayList<>();
  private final Api api;
  private final Topology topology;
  private int pds;

  /** PD's membership changes at most once, so that every store knows a member that stays. */
  private boolean pdsChanged;

  private int nextStore;

  /** The stores that no fault of this round targets yet, in random order. */
  private final List<Integer> freeStores = new ArrayList<>();

  private boolean pdFree;

  private Planner(long seed, boolean isMigration) {
    random = new SplittableRandom(seed);
    api = pick(List.of(Api.V1, Api.V1, Api.V1, Api.V1TTL, Api.V2, Api.V2));
    pds = chance(35) ? 3 : 1;
    // A migration runs up to twice as many stores at once.
    topology =
        isMigration
            ? new Topology(3, chance(20) ? 1 : 0, pick(List.of(1, 3)), chance(75))
            : topology();
    int spares = isMigration ? 0 : pick(List.of(0, 0, 0, 1, 1, MAX_SPARE_STORES));
    nextStore = Math.min(maxStores(), minStores() + spares);
    IntStream.range(0, nextStore).forEach(members::add);
    Stream.of(Setting.values()).filter(setting -> chance(setting.percent)).forEach(settings::add);
  }

  private Topology topology() {
    int voters = pick(List.of(1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 6, 7));
    int learners = Math.min(pick(List.of(0, 0, 0, 1, 1, 2)), MAX_STORES - 1 - voters);
    return new Topology(voters, learners, pick(List.of(1, 1, 2, 3, 3)), chance(75));
  }

  private int minStores() {
    return Math.max(MIN_STORES, topology.replicas());
  }

  private int maxStores() {
    return Math.min(MAX_STORES, minStores() + MAX_SPARE_STORES);
  }

  static Plan generate(long seed) {
    return new Planner(seed, false).plan(seed);
  }

  /** Generates a plan that starts on TiKV stores, moves to Rutile in two rounds, and moves back. */
  static Plan generateMigration(long seed) {
    return new Planner(seed, true).migration(seed);
  }

  private Plan migration(long seed) {
    int firstStores = members.size();
    int firstPds = pds;
    // A migration refuses encryption at rest.
    settings.remove(Setting.ENCRYPTION);
    // It keeps starting JVMs, whose compilers would starve the cluster.
    settings.add(Setting.CHEAP_JVM);
    Set<Plan.Load> loads = loadsWithTikv();
    Coverage coverage = api == Api.V1TTL || chance(40) ? Coverage.TABLE_CHANGES : Coverage.STREAMS;
    boolean hasTables = loads.contains(Plan.Load.TABLES);
    Set<Integer> tikv = new TreeSet<>(members);
    List<List<Plan.Step>> rounds = new ArrayList<>();
    rounds.add(replaceOldest(random.nextInt(1, firstStores)));
    rounds.add(replaceOldest((int) members.stream().filter(tikv::contains).count()));
    // Without TiDB, only a Rutile store advances a log backup's checkpoint.
    boolean hasLog =
        loads.contains(Plan.Load.LOG_BACKUP) || (hasTables && coverage == Coverage.STREAMS);
    int returning = hasLog ? firstStores - 1 : firstStores;
    IntStream.range(nextStore, nextStore + returning).forEach(tikv::add);
    rounds.add(replaceOldest(returning));
    boolean destroysTable =
        hasTables && coverage == Coverage.TABLE_CHANGES && api != Api.V1TTL && chance(70);
    return new Plan(
        seed,
        firstStores,
        firstPds,
        topology,
        tikv,
        coverage,
        api,
        settings,
        loads,
        rounds,
        destroysTable,
        Optional.empty());
  }

  /**
   * TiKV ignores {@code gc.retention}, and its API V1 is for raw or transactional keys, not both.
   */
  private Set<Plan.Load> loadsWithTikv() {
    Set<Plan.Load> loads = loads();
    loads.remove(Plan.Load.GC);
    if (api == Api.V1 && loads.stream().anyMatch(Plan.Load::isRaw)) {
      loads.removeIf(Plan.Load::isTransactional);
    }
    return loads;
  }

  /** Returns a round that replaces the oldest stores while one or two faults are active. */
  private List<Plan.Step> replaceOldest(int count) {
    startRound();
    List<Plan.Event> events = new ArrayList<>();
    for (int faults = random.nextInt(1, 3); events.size() < faults; ) {
      fault(pick(MIGRATION_FAULTS)).ifPresent(events::add);
    }
    List<Integer> stores = new ArrayList<>(members.subList(0, count));
    members.removeAll(stores);
    for (int i = 0; i < count; i++) {
      members.add(nextStore);
      stores.add(nextStore++);
    }
    events.add(event(Plan.Kind.MIGRATE, stores, List.of()));
    return overlap(events);
  }

  private void startRound() {
    freeStores.clear();
    freeStores.addAll(members);
    Collections.shuffle(freeStores, random);
    pdFree = true;
  }

  private Plan plan(long seed) {
    int firstStores = members.size();
    int firstPds = pds;
    Set<Plan.Load> loads = loads();
    if (loads.contains(Plan.Load.AGED_ROWS) || loads.contains(Plan.Load.AGED_RAW)) {
      settings.addAll(List.of(Setting.TINY_MEMTABLES, Setting.TINY_LEVELS));
    }
    boolean hasTables = loads.contains(Plan.Load.TABLES);
    boolean losesMajority = chance(hasTables ? 30 : 20);
    // A majority loss takes about as long as two rounds. The final checks of the tables take that
    // long too.
    int roundCount = losesMajority || hasTables ? 1 : pick(List.of(1, 1, 1, 2, 2, 3));
    // The tables are checked against this release's pair table, which older stores do not follow.
    boolean upgrades = !hasTables && chance(35);
    List<List<Plan.Step>> rounds = rounds(roundCount, upgrades);
    return new Plan(
        seed,
        firstStores,
        firstPds,
        topology,
        Set.of(),
        Coverage.ALL,
        api,
        settings,
        loads,
        rounds,
        hasTables && !losesMajority && api != Api.V1TTL && chance(70),
        losesMajority ? Optional.of(loss()) : Optional.empty());
  }

  private Plan.Loss loss() {
    Collections.shuffle(members, random);
    List<Integer> lost =
        List.copyOf(
            members.subList(
                0,
                random.nextInt(Math.max(2, Math.ceilDiv(topology.voters(), 2)), members.size())));
    Optional<Integer> lagging = Optional.of(members.getLast()).filter(_ -> chance(40));
    RegionChurn.Change regionChange =
        pick(List.of(RegionChurn.Change.SPLIT, RegionChurn.Change.MERGE, RegionChurn.Change.MOVE));
    if (members.size() == topology.replicas() && regionChange != RegionChurn.Change.SPLIT) {
      // A move needs a spare store, and a merge needs all of its peers to be up.
      regionChange = lagging.isPresent() ? RegionChurn.Change.SPLIT : RegionChurn.Change.MERGE;
    }
    return new Plan.Loss(lost, lagging, regionChange, chance(50), random.nextLong());
  }

  private Set<Plan.Load> loads() {
    Set<Plan.Load> loads = EnumSet.noneOf(Plan.Load.class);
    int percent = pick(List.of(20, 40, 60));
    boolean raw = api == Api.V1TTL || chance(50);
    while (loads.stream().noneMatch(raw ? Plan.Load::isRaw : Plan.Load::isTransactional)) {
      loads.clear();
      Stream.of(Plan.Load.values())
          .filter(load -> load != Plan.Load.TABLES)
          .filter(load -> (raw || !load.isRaw()) && chance(percent))
          .forEach(loads::add);
    }
    if (loads.contains(Plan.Load.AGED_ROWS) && chance(60)) {
      loads.add(Plan.Load.GC);
    }
    if (api == Api.V1TTL) {
      loads.removeIf(load -> !load.isRaw());
    } else if (raw && api == Api.V1) {
      // In API V1, CDC and log backup support only clusters without raw data.
      loads.removeAll(List.of(Plan.Load.CDC, Plan.Load.LOG_BACKUP));
    }
    // A point-in-time restore refuses to cross an SST ingest, and the list-append checker reads old
    // versions.
    keepOne(loads, List.of(Plan.Load.INGEST, Plan.Load.LOG_BACKUP));
    keepOne(loads, List.of(Plan.Load.LIST_APPEND, Plan.Load.GC));
    if (chance(50)) {
      addTables(loads);
    }
    if (chance(loads.contains(Plan.Load.TABLES) ? 80 : 50)) {
      loads.add(Plan.Load.REGION_CHURN);
    }
    return loads.stream().anyMatch(load -> load.isRaw() || load.isTransactional())
        ? loads
        : loads();
  }

  private void addTables(Set<Plan.Load> loads) {
    // In API V1, a feed of all keys cannot tell the raw keys of other loads from long values.
    loads.removeIf(load -> load.isRaw() ? api == Api.V1 : !COMPATIBLE_WITH_TABLES.contains(load));
    if (loads.isEmpty()) {
      loads.add(Plan.Load.ONE_PHASE);
    }
    loads.add(Plan.Load.TABLES);
  }

  private void keepOne(Set<Plan.Load> loads, List<Plan.Load> conflicting) {
    if (loads.containsAll(conflicting)) {
      loads.remove(pick(conflicting));
    }
  }

  private List<List<Plan.Step>> rounds(int count, boolean upgrades) {
    List<List<Plan.Step>> rounds = new ArrayList<>();

    for (int round = 0; round < count; round++) {
      startRound();
      rounds.add(
          overlap(
              round == 0 && upgrades
                  ? upgrade()
                  : faults(round == count - 1 && topology.toleratesLoss() && chance(65))));
    }
    return rounds;
  }

  /** An upgrade restarts every server, so the only fault that can overlap it is a network fault. */
  private List<Plan.Event> upgrade() {
    return List.of(
        event(Plan.Kind.UPGRADE, List.copyOf(freeStores), List.of()),
        onStores(Plan.Kind.PARTITION, 1).orElseThrow());
  }

  private List<Plan.Event> faults(boolean corrupts) {
    List<Plan.Event> events = new ArrayList<>();
    if (corrupts) {
      // The block to corrupt is found by its contents, which encryption hides.
      boolean block = !settings.contains(Setting.ENCRYPTION) && chance(45);
      events.add(fault(block ? Plan.Kind.BAD_BLOCK : Plan.Kind.CORRUPT_FILE).orElseThrow());
    }
    List<Plan.Kind> kinds = new ArrayList<>(EnumSet.range(Plan.Kind.KILL, Plan.Kind.MISSING_MOUNT));
    kinds.addAll(
        List.of(Plan.Kind.KILL, Plan.Kind.KILL, Plan.Kind.POWER_CUT, Plan.Kind.OLD_MEMBER));
    kinds.add(Plan.Kind.PD_REPLACE);
    Collections.shuffle(kinds, random);
    int count = random.nextInt(2, 4);
    for (int i = 0; i < kinds.size() && events.size() < count; i++) {
      fault(kinds.get(i)).ifPresent(events::add);
    }
    return events;
  }

  /** Picks the targets of a fault. Returns empty if the round has no server left for it. */
  private Optional<Plan.Event> fault(Plan.Kind kind) {
    return switch (kind) {
      case KILL, POWER_CUT, PAUSE ->
          chance(25)
              ? onPd(kind, 1)
              : chance(25)
                  ? onAll(kind)
                  : topology.zones() > 1 && chance(60) ? onZone(kind) : onMinority(kind);
      case STOP, SLOW_DISK, HUNG_DISK -> chance(20) ? onPd(kind, 1) : onStores(kind, 1);
      case FULL_DISK, MISSING_MOUNT -> onStores(kind, 1);
      case PARTITION -> pds > 1 && chance(30) ? onPd(kind, 1) : onAnyStore(kind);
      case STALLED_CLIENT -> onAnyStore(kind);
      case ADDRESS_SWAP -> pds > 1 && chance(40) ? onPd(kind, 2) : onStores(kind, 2);
      case OLD_MEMBER ->
          members.size() > topology.replicas() ? onStores(kind, 1) : Optional.empty();
      case BAD_BLOCK -> onStores(kind, chance(40) ? 2 : 1);
      case CORRUPT_FILE -> pds > 2 && chance(50) ? onPd(kind, 1) : onStores(kind, 1);
      case PD_ADD, PD_REMOVE, PD_REPLACE -> changePds(kind);
      case SCALE_OUT -> scaleOut();
      case SCALE_IN -> scaleIn();
      case UPGRADE, MIGRATE -> throw new IllegalArgumentException(kind + " has its own rounds");
    };
  }

  /**
   * Plans a PD membership change. Its targets are the joining member, the leaving member, and a
   * member that is down meanwhile.
   */
  private Optional<Plan.Event> changePds(Plan.Kind kind) {
    int leaving = kind == Plan.Kind.PD_ADD ? 0 : 1;
    if (!pdFree || pdsChanged || pds == leaving) {
      return Optional.empty();
    }
    pdsChanged = true;
    List<Integer> targets =
        new ArrayList<>(takePds(leaving + (kind.addsPd() && pds > 2 && chance(60) ? 1 : 0)));
    if (kind.addsPd()) {
      targets.addFirst(pds++);
    }
    pds -= leaving;
    return Optional.of(event(kind, List.of(), targets));
  }

  private Optional<Plan.Event> scaleOut() {
    if (members.size() == maxStores()) {
      return Optional.empty();
    }
    members.add(nextStore);
    return Optional.of(event(Plan.Kind.SCALE_OUT, List.of(nextStore++), List.of()));
  }

  private Optional<Plan.Event> scaleIn() {
    Optional<Plan.Event> event =
        members.size() > minStores() ? onStores(Plan.Kind.SCALE_IN, 1) : Optional.empty();
    event.ifPresent(leaving -> members.removeAll(leaving.stores()));
    return event;
  }

  private Optional<Plan.Event> onStores(Plan.Kind kind, int count) {
    return freeStores.size() < count
        ? Optional.empty()
        : Optional.of(event(kind, takeStores(count), List.of()));
  }

  /** Usually targets as many stores as a region can lose, and sometimes one more. */
  private Optional<Plan.Event> onMinority(Plan.Kind kind) {
    return onStores(kind, Math.max(1, (topology.voters() - 1) / 2) + (chance(20) ? 1 : 0));
  }

  private Optional<Plan.Event> onZone(Plan.Kind kind) {
    int zone = random.nextInt(topology.zones());
    List<Integer> stores =
        freeStores.stream().filter(store -> topology.zoneOf(store) == zone).toList();
    freeStores.removeAll(stores);
    return stores.isEmpty() ? Optional.empty() : Optional.of(event(kind, stores, List.of()));
  }

  private Optional<Plan.Event> onAnyStore(Plan.Kind kind) {
    return Optional.of(event(kind, List.of(pick(members)), List.of()));
  }

  private Optional<Plan.Event> onPd(Plan.Kind kind, int count) {
    return pdFree ? Optional.of(event(kind, List.of(), takePds(count))) : Optional.empty();
  }

  private Optional<Plan.Event> onAll(Plan.Kind kind) {
    return freeStores.isEmpty()
        ? Optional.empty()
        : Optional.of(
            event(
                kind,
                takeStores(freeStores.size()),
                pdFree && chance(50) ? takePds(pds) : List.of()));
  }

  private List<Integer> takeStores(int count) {
    List<Integer> taken = List.copyOf(freeStores.subList(0, count));
    freeStores.removeAll(taken);
    return taken;
  }

  private List<Integer> takePds(int count) {
    pdFree = false;
    int first = chance(70) ? 0 : 1;
    return IntStream.range(first, first + count).mapToObj(member -> member % pds).toList();
  }

  private Plan.Event event(Plan.Kind kind, List<Integer> stores, List<Integer> pdMembers) {
    return new Plan.Event(kind, stores, pdMembers, random.nextLong());
  }

  /** Injects all faults in one random order, and heals them in another. */
  private List<Plan.Step> overlap(List<Plan.Event> events) {
    List<Plan.Step> steps = new ArrayList<>();
    for (boolean injects : List.of(true, false)) {
      List<Plan.Event> order = new ArrayList<>(events);
      Collections.shuffle(order, random);
      for (Plan.Event event : order) {
        boolean peak = injects && event.equals(order.getLast());
        boolean atOnce = !peak && chance(injects ? 25 : 50);
        steps.add(
            new Plan.Step(event, injects, atOnce ? 0 : random.nextInt(peak ? 2_000 : 500, 4_000)));
      }
    }
    return steps;
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  private <T> T pick(List<T> options) {
    return options.get(random.nextInt(options.size()));
  }
}
