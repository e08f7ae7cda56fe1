package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.client.Bytes;
import io.rutile.verify.workload.Clients;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Permanently loses two or more stores at a random point of a split, merge or replica move, and
 * runs {@code pd-ctl unsafe remove-failed-stores}. That one command must show its plan, and restore
 * every row that a surviving store had. Once new stores have joined, every region must become fully
 * replicated again, with identical replicas.
 *
 * <p>Such a loss may break transactions, so this runs after the workloads have been verified, and
 * tracks its own rows in a {@link Ledger}. Owned by: the test thread.
 */
final class MajorityLoss {
  private static final String RECOVER = "unsafe remove-failed-stores ";
  private static final String PLAN = "Unsafe recovery plan";
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final Testbed bed;
  private final Admin admin;
  private final Supervisor supervisor;
  private final Health health;
  private final Plan.Loss loss;
  private final SplittableRandom random;
  private final Ledger ledger;
  private final List<Server> lost;
  private final List<Long> lostIds;
  private final List<Server> survivors;
  private final Clients writers = new Clients(() -> Thread.sleep(PAUSE));
  private final Clients churn = new Clients(() -> Thread.sleep(PAUSE.multipliedBy(3)));

  MajorityLoss(Testbed bed, Health health, Plan.Loss loss) {
    this.bed = bed;
    this.health = health;
    this.loss = loss;
    admin = bed.admin();
    supervisor = bed.supervisor();
    random = new SplittableRandom(loss.seed());
    ledger = new Ledger(bed);
    lost = loss.stores().stream().map(bed.cluster().stores::get).toList();
    lostIds = admin.idsOf(lost);
    survivors =
        bed.cluster().memberStores().stream().filter(store -> !lost.contains(store)).toList();
  }

  void execute() throws IOException {
    bed.cluster().stores.forEach(store -> store.exitPolicy = Server.ExitPolicy.NEVER);
    supervisor.watch(writers::check);
    supervisor.watch(churn::check);
    try {
      prepare();
      loseStores();
      recover();
      supervisor.runWithTimeout("the writers finish", writers::end);
    } finally {
      writers.abandon();
      churn.abandon();
    }
    health.awaitService(Set.of());
    Map<Bytes, Bytes> recovered = new HashMap<>();
    supervisor.runWithTimeout(
        "the survivors' rows are back", () -> recovered.putAll(ledger.verify()));
    supervisor.log("recovered " + recovered.size() + " rows, owed " + ledger);
    replaceLostStores();
    supervisor.runWithTimeout(
        "the new replicas have the same rows",
        () -> Testbed.assertSameRows("the refilled cluster", ledger.verify(), recovered));
  }

  private void prepare() throws IOException {
    // Split first, so that there are regions to merge.
    List<ByteString> firstSplits = ledger.splitKeys().subList(Testbed.RANGES, 2 * Testbed.RANGES);
    supervisor.await("the ledger's regions are split", () -> RegionChurn.split(bed, firstSplits));
    Queue<Bytes> deletable = new ConcurrentLinkedQueue<>();
    supervisor.runWithTimeout("the ledger is filled", () -> deletable.addAll(ledger.fill()));
    if (loss.lagging().isPresent()) {
      // The schedulers are still paused for the scrub, so the store keeps these peers.
      Server lagging = bed.cluster().stores.get(loss.lagging().get());
      inspect(List.of(lagging), ledger::requireRowsOfPeers);
      lagging.kill();
    }
    supervisor.await("balancing resumes", () -> admin.pauseSchedulers(Duration.ZERO));
    for (int i = 0; i < 2; i++) {
      SplittableRandom writerRandom = random.split();
      writers.start(
          "ledger-" + i,
          () ->
              Testbed.attempt(() -> {
                ledger.add(writerRandom.nextInt(Ledger.BUCKETS));
                if (writerRandom.nextInt(3) == 0) {
                  Optional.ofNullable(deletable.poll()).ifPresent(ledger::delete);
                }
              }));
    }
    churn.start("churn", new RegionChurn(bed, ledger.splitKeys(), random.split())::step);
    supervisor.tryAwait(Duration.ofMillis(random.nextInt(2_000, 6_000)), () -> false);
  }

  private void loseStores() throws IOException {
    // Stop the churn, so that it cannot cancel the change that is requested below. The changes that
    // it has already requested stay in flight.
    supervisor.runWithTimeout("the churn ends", churn::end);
    RegionChurn last = new RegionChurn(bed, ledger.splitKeys(), random.split());
    // With a store down, PD may refuse every merge or move.
    boolean begun =
        supervisor.tryAwait(Duration.ofSeconds(15), () -> last.request(loss.regionChange()));
    int delayMillis = random.nextInt(1 << random.nextInt(3, 10));
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delayMillis));
    lost.forEach(store -> store.signal(true));
    for (Server store : lost) {
      store.kill();
      store.isMember = false;
    }
    ledger.onLoss();
    inspect(survivors.stream().filter(Server::isStarted).toList(), ledger::requireRowsOfPeers);
    supervisor.log(
        "lost %s%s, with operators %s"
            .formatted(
                lost,
                begun ? " " + delayMillis + " ms into a " + loss.regionChange() : "",
                admin.pd("operators")));

    for (Server survivor : survivors) {
      if (random.nextInt(3) == 0) {
        survivor.kill();
      }
      survivor.start();
    }
    supervisor.await("the survivors serve", () -> survivors.stream().allMatch(admin::isReady));
    supervisor.await(
        "PD misses the lost stores",
        () -> lostIds.stream().map(admin::stateOf).allMatch("Disconnected"::equals));
    inspect(survivors, ledger::requireAllRows);
    supervisor.log("the survivors have " + ledger);
  }

  private void inspect(List<Server> stores, Consumer<Server> inspector) throws IOException {
    supervisor.runWithTimeout(
        stores + " show their rows",
        () -> stores.forEach(store -> Testbed.retry(() -> inspector.accept(store))));
  }

  private void recover() throws IOException {
    String ids = lostIds.stream().map(String::valueOf).collect(Collectors.joining(","));
    if (loss.dryRun()) {
      run(ids + " --dry-run", "Dry run finished");
      assertThat(lostIds)
          .as("the lost stores after a dry run")
          .map(admin::stateOf)
          .doesNotContain("Tombstone");
    }
    run(ids, "Unsafe recovery finished");
  }

  /**
   * Runs the command and waits for it to succeed. As the manual says, it is run again only if PD's
   * leader has changed.
   */
  private void run(String arguments, String success) throws IOException {
    begin(arguments);
    supervisor.await(
        "PD shows \"" + success + "\"",
        () -> {
          JsonNode stages = admin.pd("admin/unsafe/remove-failed-stores/show");
          String shown = stages.toString();
          assertThat(shown).doesNotContain("Unsafe recovery failed");
          if (shown.contains("No on-going recovery")) {
            begin(arguments);
          }
          if (!shown.contains(success)) {
            return false;
          }
          supervisor.log(shown);
          assertThat(shown).contains(PLAN);
          assertThat(stages.valueStream().takeWhile(stage -> !stage.toString().contains(PLAN)))
              .as("the actions before the plan")
              .flatMap(stage ->
                  stage.path("actions").valueStream().flatMap(JsonNode::valueStream).toList())
              .allMatch(action -> action.asString().matches("ranges to read: \\d+"));
          return true;
        });
  }

  private void begin(String arguments) throws IOException {
    supervisor.await(
        "PD accepts " + RECOVER + arguments,
        () -> {
          Command command = admin.pdCtl(RECOVER + arguments);
          supervisor.log(RECOVER + arguments + ": " + command.output().strip());
          return command.succeeded();
        });
  }

  /** Starts empty stores at the addresses of lost ones. */
  private void replaceLostStores() throws IOException {
    for (Server store :
        lost.subList(0, Math.max(0, bed.plan().topology().replicas() - survivors.size()))) {
      Files.move(store.data(), store.home.resolve("lost"));
      store.isMember = true;
      store.start();
    }
    health.awaitCleanScrub(() -> true);
  }
}
