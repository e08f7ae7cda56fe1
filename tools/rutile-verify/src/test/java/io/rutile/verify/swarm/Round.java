package io.rutile.verify.swarm;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs one round of overlapping faults, and tracks which servers they impair. Owned by: the test
 * thread.
 */
final class Round {
  /** After this long, no leader can mistake a dead store for a live one. */
  private static final Duration DEATH_DETECTION_TIME = Duration.ofSeconds(3);

  /** These faults impair their servers until the round is over. */
  private static final Set<Plan.Kind> LASTING =
      EnumSet.of(Plan.Kind.BAD_BLOCK, Plan.Kind.CORRUPT_FILE, Plan.Kind.MISSING_MOUNT);

  private static final Set<Plan.Kind> HARMLESS =
      EnumSet.of(
          Plan.Kind.STALLED_CLIENT,
          Plan.Kind.SCALE_OUT,
          Plan.Kind.SCALE_IN,
          Plan.Kind.PD_ADD,
          Plan.Kind.PD_REMOVE,
          Plan.Kind.PD_REPLACE,
          Plan.Kind.UPGRADE,
          Plan.Kind.MIGRATE);

  private final Testbed bed;
  private final Health health;
  private final List<Plan.Step> steps;
  private final Map<Plan.Event, Fault> faults = new LinkedHashMap<>();
  private final Map<Plan.Event, List<Server>> victims = new HashMap<>();
  private final Set<Plan.Event> active = new LinkedHashSet<>();
  private final Set<Server> deadBeforeCorruption = new HashSet<>();

  Round(Testbed bed, Health health, Environment environment, List<Plan.Step> steps) {
    this.bed = bed;
    this.health = health;
    this.steps = steps;
    List<Server> pds = new ArrayList<>(bed.cluster().memberPds());
    Collections.rotate(pds, -bed.admin().pdLeader().map(pds::indexOf).orElse(0));
    bed.cluster().pds.stream().filter(pd -> !pd.isMember).forEach(pds::add);
    for (Plan.Event event : steps.stream().map(Plan.Step::event).distinct().toList()) {
      List<Server> servers =
          Stream.concat(
                  event.stores().stream().map(bed.cluster().stores::get),
                  event.pds().stream().map(pds::get))
              .toList();
      victims.put(event, servers);
      faults.put(
          event,
          new Faults(bed, servers, event.seed())
              .create(environment.substitute(event.kind()), environment));
    }
  }

  void run(Workloads workloads) throws IOException {
    bed.supervisor().watch(this::tick);
    for (Fault fault : faults.values()) {
      fault.prepare();
    }
    workloads.runFor(Duration.ofSeconds(1));
    for (Plan.Step step : steps) {
      executeStep(step);
      if (step.loadMillis() > 0) {
        // A leader with a full disk refuses writes, as in TiKV.
        if (active.stream().noneMatch(event -> event.kind() == Plan.Kind.FULL_DISK)) {
          health.awaitService(impaired());
        }
        workloads.runFor(Duration.ofMillis(step.loadMillis()));
      }
    }
    active.clear();
    workloads.settling = true;
    for (Fault fault : faults.values()) {
      fault.afterHealing();
    }
    health.awaitRecovery(this::finish);
    health.awaitService(Set.of());
    bed.supervisor().log("recovered");
  }

  private void executeStep(Plan.Step step) throws IOException {
    Plan.Event event = step.event();
    bed.supervisor()
        .log((step.isInjection() ? "inject " : "heal ") + event.kind() + " " + victims.get(event));
    if (step.isInjection()) {
      if (event.kind().corrupts()) {
        List<Server> dead =
            bed.cluster().memberStores().stream().filter(store -> !store.isStarted()).toList();
        bed.supervisor()
            .tryAwait(
                DEATH_DETECTION_TIME,
                () ->
                    dead.stream()
                        .allMatch(store -> store.downtime().compareTo(DEATH_DETECTION_TIME) > 0));
        deadBeforeCorruption.addAll(dead);
      }
      faults.get(event).inject();
      active.add(event);
    } else {
      if (!LASTING.contains(event.kind())) {
        active.remove(event);
      }
      faults.get(event).heal();
    }
  }

  private Set<Server> impaired() {
    return active.stream()
        .filter(event -> !HARMLESS.contains(event.kind()))
        .flatMap(event -> victims.get(event).stream())
        .collect(Collectors.toSet());
  }

  Set<Server> corrupted() {
    return victims.keySet().stream()
        .filter(event -> event.kind().corrupts())
        .flatMap(event -> victims.get(event).stream())
        .collect(Collectors.toSet());
  }

  private void tick() throws IOException {
    for (Plan.Event event : active) {
      faults.get(event).tick();
    }
    deadBeforeCorruption.removeIf(Server::isStarted);
    if (!deadBeforeCorruption.isEmpty()) {
      health.checkNoRegionDependsOn(deadBeforeCorruption);
    }
  }

  boolean finish() throws IOException {
    boolean finished = true;
    for (Fault fault : faults.values()) {
      finished &= fault.finish();
    }
    return finished;
  }
}
