package io.rutile.verify.swarm;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Draws a {@link Plan} that stays within {@code docs/fault-model.md}. Any number of servers may be
 * unavailable at once, but no region loses data on two replicas: only the last round corrupts
 * files, and only with one fault. After that, some plans lose a majority permanently.
 */
final class Planner {

  private static final int MIN_STORES = 3;
  private static final int MAX_STORES = 5;

  private final SplittableRandom random;
  private final Set<Setting> settings = EnumSet.noneOf(Setting.class);
  private final List<Integer> members = new ArrayList<>();
  private final Api api;
  private int pds;

  /** PD's membership changes at most once, so that every store knows a member that stays. */
  private boolean pdsChanged;

  private int nextStore;

  /** The stores that no fault of this round has taken, in random order. */
  private final List<Integer> free = new ArrayList<>();

  private boolean pdFree;

  private Planner(long seed) {
    random = new SplittableRandom(seed);
    api = pick(List.of(Api.V1, Api.V1, Api.V1, Api.V1TTL, Api.V2, Api.V2));
    pds = chance(35) ? 3 : 1;
    nextStore = pick(List.of(3, 3, 3, 4, 4, 5));
    IntStream.range(0, nextStore).forEach(members::add);
    Stream.of(Setting.values()).filter(setting -> chance(setting.percent)).forEach(settings::add);
  }

  static Plan draw(long seed) {
    return new Planner(seed).plan(seed);
  }

  private Plan plan(long seed) {
    int firstStores = members.size();
    int firstPds = pds;
    Set<Plan.Load> loads = loads();
    if (loads.contains(Plan.Load.AGED_ROWS) || loads.contains(Plan.Load.AGED_RAW)) {
      settings.addAll(List.of(Setting.TINY_MEMTABLES, Setting.TINY_LEVELS));
    }
    // A loss takes about as long as two rounds.
    boolean loses = chance(20);
    List<List<Plan.Step>> rounds = rounds(loses ? 1 : pick(List.of(1, 1, 1, 2, 2, 3)));
    return new Plan(
        seed,
        firstStores,
        firstPds,
        api,
        settings,
        loads,
        rounds,
        loses ? Optional.of(loss()) : Optional.empty());
  }

  private Plan.Loss loss() {
    Collections.shuffle(members, random);
    List<Integer> lost = List.copyOf(members.subList(0, random.nextInt(2, members.size())));
    Optional<Integer> lagging = Optional.of(members.getLast()).filter(_ -> chance(40));
    RegionChurn.Change during =
        pick(List.of(RegionChurn.Change.SPLIT, RegionChurn.Change.MERGE, RegionChurn.Change.MOVE));
    if (members.size() == MIN_STORES && during != RegionChurn.Change.SPLIT) {
      // A move needs a spare store, and a merge needs all of its peers to be up.
      during = lagging.isPresent() ? RegionChurn.Change.SPLIT : RegionChurn.Change.MERGE;
    }
    return new Plan.Loss(lost, lagging, during, chance(50), random.nextLong());
  }

  private Set<Plan.Load> loads() {
    Set<Plan.Load> loads = EnumSet.noneOf(Plan.Load.class);
    int percent = pick(List.of(20, 40, 60));
    boolean raw = api == Api.V1TTL || chance(50);
    while (loads.stream().noneMatch(raw ? Plan.Load::isRaw : Plan.Load::isTransactional)) {
      loads.clear();
      Stream.of(Plan.Load.values())
          .filter(load -> (raw || !load.isRaw()) && chance(percent))
          .forEach(loads::add);
    }
    if (loads.contains(Plan.Load.AGED_ROWS) && chance(60)) {
      loads.add(Plan.Load.GC);
    }
    if (api == Api.V1TTL) {
      loads.removeIf(load -> !load.isRaw());
    } else if (raw && api == Api.V1) {
      // In API V1, CDC and log backup are for clusters without raw data.
      loads.removeAll(List.of(Plan.Load.CDC, Plan.Load.LOG_BACKUP));
    }
    // A restore refuses to cross an ingest, and the list checker reads old versions.
    keepOne(loads, List.of(Plan.Load.INGEST, Plan.Load.LOG_BACKUP));
    keepOne(loads, List.of(Plan.Load.LIST_APPEND, Plan.Load.GC));
    if (chance(50)) {
      loads.add(Plan.Load.REGION_CHURN);
    }
    return loads.stream().anyMatch(load -> load.isRaw() || load.isTransactional())
        ? loads
        : loads();
  }

  private void keepOne(Set<Plan.Load> loads, List<Plan.Load> rivals) {
    if (loads.containsAll(rivals)) {
      loads.remove(pick(rivals));
    }
  }

  private List<List<Plan.Step>> rounds(int count) {
    List<List<Plan.Step>> rounds = new ArrayList<>();

    for (int round = 0; round < count; round++) {
      free.clear();
      free.addAll(members);
      Collections.shuffle(free, random);
      pdFree = true;
      rounds.add(
          overlap(round == 0 && chance(20) ? upgrade() : faults(round == count - 1 && chance(65))));
    }
    return rounds;
  }

  /** An upgrade restarts every server, so only the network is left for another fault. */
  private List<Plan.Event> upgrade() {
    return List.of(
        event(Plan.Kind.UPGRADE, List.copyOf(free), List.of()),
        onStores(Plan.Kind.PARTITION, 1).orElseThrow());
  }

  private List<Plan.Event> faults(boolean corrupts) {
    List<Plan.Event> events = new ArrayList<>();
    if (corrupts) {
      // A block is found by its contents, which encryption hides.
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

  /** Draws the targets of a fault. Empty if the round has no server left for it. */
  private Optional<Plan.Event> fault(Plan.Kind kind) {
    return switch (kind) {
      case KILL, POWER_CUT, PAUSE ->
          chance(25)
              ? onPd(kind, 1)
              : chance(25) ? onAll(kind) : onStores(kind, chance(20) ? 2 : 1);
      case STOP, SLOW_DISK, HUNG_DISK -> chance(20) ? onPd(kind, 1) : onStores(kind, 1);
      case FULL_DISK, MISSING_MOUNT -> onStores(kind, 1);
      case PARTITION -> pds > 1 && chance(30) ? onPd(kind, 1) : onAnyStore(kind);
      case STALLED_CLIENT -> onAnyStore(kind);
      case ADDRESS_SWAP -> pds > 1 && chance(40) ? onPd(kind, 2) : onStores(kind, 2);
      case OLD_MEMBER -> members.size() > MIN_STORES ? onStores(kind, 1) : Optional.empty();
      case BAD_BLOCK -> onStores(kind, chance(40) ? 2 : 1);
      case CORRUPT_FILE -> pds > 2 && chance(50) ? onPd(kind, 1) : onStores(kind, 1);
      case PD_ADD, PD_REMOVE, PD_REPLACE -> changePds(kind);
      case SCALE_OUT -> scaleOut();
      case SCALE_IN -> scaleIn();
      case UPGRADE -> throw new IllegalArgumentException("an upgrade has its own round");
    };
  }

  /** Lists the member that joins, the one that leaves, and one that is down meanwhile. */
  private Optional<Plan.Event> changePds(Plan.Kind kind) {
    int leaving = kind == Plan.Kind.PD_ADD ? 0 : 1;
    if (!pdFree || pdsChanged || pds == leaving) {
      return Optional.empty();
    }
    pdsChanged = true;
    List<Integer> hit =
        new ArrayList<>(takePds(leaving + (kind.addsPd() && pds > 2 && chance(60) ? 1 : 0)));
    if (kind.addsPd()) {
      hit.addFirst(pds++);
    }
    pds -= leaving;
    return Optional.of(event(kind, List.of(), hit));
  }

  private Optional<Plan.Event> scaleOut() {
    if (members.size() == MAX_STORES) {
      return Optional.empty();
    }
    members.add(nextStore);
    return Optional.of(event(Plan.Kind.SCALE_OUT, List.of(nextStore++), List.of()));
  }

  private Optional<Plan.Event> scaleIn() {
    Optional<Plan.Event> event =
        members.size() > MIN_STORES ? onStores(Plan.Kind.SCALE_IN, 1) : Optional.empty();
    event.ifPresent(leaving -> members.removeAll(leaving.stores()));
    return event;
  }

  private Optional<Plan.Event> onStores(Plan.Kind kind, int count) {
    return free.size() < count
        ? Optional.empty()
        : Optional.of(event(kind, takeStores(count), List.of()));
  }

  private Optional<Plan.Event> onAnyStore(Plan.Kind kind) {
    return Optional.of(event(kind, List.of(pick(members)), List.of()));
  }

  private Optional<Plan.Event> onPd(Plan.Kind kind, int count) {
    return pdFree ? Optional.of(event(kind, List.of(), takePds(count))) : Optional.empty();
  }

  private Optional<Plan.Event> onAll(Plan.Kind kind) {
    return free.isEmpty()
        ? Optional.empty()
        : Optional.of(
            event(kind, takeStores(free.size()), pdFree && chance(50) ? takePds(pds) : List.of()));
  }

  private List<Integer> takeStores(int count) {
    List<Integer> taken = List.copyOf(free.subList(0, count));
    free.removeAll(taken);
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
