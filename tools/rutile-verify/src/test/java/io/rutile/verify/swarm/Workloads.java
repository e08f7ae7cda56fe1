package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.pd.PdClient;
import io.rutile.verify.check.LinearizabilityChecker;
import io.rutile.verify.workload.BankWorkload;
import io.rutile.verify.workload.Clients;
import io.rutile.verify.workload.ListAppendWorkload;
import io.rutile.verify.workload.RegisterWorkload;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Runs the workloads of a plan. Their clients run at full speed for the times that the plan gives,
 * and slowly while the harness waits. That leaves the CPU to recovering servers, and keeps a slow
 * machine from piling up data. Owned by: the test thread.
 */
final class Workloads implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(40);
  private static final int SLOWDOWN = 10;

  private final Testbed bed;
  private final Clients clients = new Clients(this::pause);
  private final Map<Plan.Load, Workload> running = new ConcurrentSkipListMap<>();
  private final List<Workload> preloaded = new ArrayList<>();
  private final Optional<Tables> tables;
  private volatile boolean fullSpeed;

  /** Whether the cluster is recovering from a round of faults, during which region churn pauses. */
  volatile boolean settling;

  Workloads(Testbed bed) {
    this.bed = bed;
    tables =
        bed.plan().loads().contains(Plan.Load.TABLES)
            ? Optional.of(new Tables(bed))
            : Optional.empty();
  }

  /** Rows in every range that no client touches, so that they are in files and not in caches. */
  static Batches.Shape coldRows(Plan plan) {
    return new Batches.Shape(
        "cold", plan.isRaw() ? Batches.Method.RAW : Batches.Method.ONE_PHASE, 400, 200, 1);
  }

  void start() throws IOException {
    bed.supervisor().watch(clients::check);
    bed.supervisor()
        .runWithTimeout(
            "the workloads start",
            () -> {
              preloaded.add(new Batches(bed, coldRows(bed.plan())).preload());
              if (bed.plan().settings().contains(Setting.BLOB_FILES)) {
                preloaded.add(
                    new Batches(
                            bed,
                            new Batches.Shape("blob", coldRows(bed.plan()).method(), 20, 2_000, 1))
                        .preload());
              }
              bed.plan().loads().forEach(this::start);
              startMonotonicityCheck(
                  "timestamps", () -> PdClient.await(bed.connections().pd().tso()));
              startMonotonicityCheck(
                  "IDs", () -> PdClient.await(bed.connections().pd().allocId(1)));
            });
    if (tables.isPresent()) {
      tables.get().start();
    }
    if (bed.plan().loads().contains(Plan.Load.GC)) {
      bed.supervisor()
          .await(
              "GC is on",
              () -> bed.admin().pd("POST", "config", Map.of("gc.retention", "10s")).isPresent());
    }
  }

  private void start(Plan.Load load) {
    switch (load) {
      case REGISTERS -> running.put(load, registers());
      case BANK -> running.put(load, bank());
      case LIST_APPEND -> running.put(load, lists());
      case RAW_BATCHES ->
          startBatchWriter(load, new Batches.Shape("raw", Batches.Method.RAW, 20, 400, 1));
      case RANGE_DELETION ->
          startBatchWriter(
              load, new Batches.Shape("deleted", Batches.Method.RAW_THEN_DELETE, 20, 100, 3));
      case ONE_PHASE ->
          startBatchWriter(load, new Batches.Shape("short", Batches.Method.ONE_PHASE, 50, 200, 1));
      case LONG_VALUES ->
          startBatchWriter(load, new Batches.Shape("long", Batches.Method.TWO_PHASE, 2, 10_000, 3));
      case LARGE_TRANSACTIONS ->
          startBatchWriter(
              load, new Batches.Shape("large", Batches.Method.TWO_PHASE, 1_500, 40, 15));
      case INGEST ->
          startBatchWriter(load, new Batches.Shape("ingest", Batches.Method.INGEST, 50, 100, 8));
      case AGED_ROWS -> {
        AgedRows rows = new AgedRows(bed).preload();
        running.put(load, rows);
        clients.start("aged-rows", rows::step);
      }
      case AGED_RAW -> {
        AgedRawKeys keys = new AgedRawKeys(bed).preload();
        running.put(load, keys);
        clients.start("aged-raw", keys::step);
      }
      case STALE_ROUTES -> {
        StaleRoutes routes = new StaleRoutes(bed);
        running.put(load, routes);
        clients.start("stale-routes", routes::step);
      }
      case CDC -> {
        ChangeFeed feed = new ChangeFeed(bed);
        running.put(load, feed);
        startOccasionalClient("feed", feed::step);
        clients.start("feed-locks", feed::resolveLocksIfStalled);
      }
      case LOG_BACKUP -> running.put(load, new LogBackup(bed));
      case TABLES -> running.put(load, Workload.of(tables.orElseThrow()::progress, () -> {}));
      case REGION_CHURN -> {
        startOccasionalClient("churn", RegionChurn.ofWorkloads(bed)::step);
        tables
            .map(Tables::splitKeys)
            .map(keys -> new RegionChurn(bed, keys, new SplittableRandom(bed.plan().seed())))
            .ifPresent(this::churnSteadily);
      }
      case GC -> {
        // PD runs GC, once the other workloads have set their safe points.
      }
    }
  }

  /** The tables are small, so their regions can keep changing while the harness waits. */
  private void churnSteadily(RegionChurn churn) {
    clients.start(
        "table-churn",
        () -> {
          if (!settling) {
            churn.step();
          }
          Thread.sleep(PAUSE.multipliedBy(SLOWDOWN));
        });
  }

  private Workload registers() {
    RegisterWorkload registers = new RegisterWorkload(bed.connections(), "register", clients);
    registers.start(bed.plan().seed());
    return Workload.of(
        registers::callCount,
        () -> {
          RegisterWorkload.Result result = registers.end();
          assertThat(result.verdict())
              .as("%s", result.failedHistory())
              .isEqualTo(LinearizabilityChecker.Verdict.LINEARIZABLE);
        });
  }

  private Workload bank() {
    BankWorkload bank = new BankWorkload(bed.connections(), "bank", clients);
    bank.start(bed.plan().seed());
    return Workload.of(bank::transfers, () -> assertThat(bank.end().violations()).isEmpty());
  }

  private Workload lists() {
    ListAppendWorkload lists = new ListAppendWorkload(bed.connections().db(), "list", clients);
    lists.start(bed.plan().seed());
    return Workload.of(lists::fewestCommits, () -> assertThat(lists.end().anomalies()).isEmpty());
  }

  private void startBatchWriter(Plan.Load load, Batches.Shape shape) {
    Batches batches = new Batches(bed, shape);
    running.put(load, batches);
    clients.start(shape.name(), batches::step);
  }

  private void startMonotonicityCheck(String what, LongSupplier allocator) {
    AtomicLong last = new AtomicLong();
    clients.start(
        what,
        () ->
            Testbed.attempt(() -> {
              long next = allocator.getAsLong();
              assertThat(next).as("PD's %s", what).isGreaterThan(last.getAndSet(next));
            }));
  }

  /**
   * Starts a client that runs only during the full-speed periods, so that the cluster can settle in
   * between.
   */
  private void startOccasionalClient(String name, Runnable step) {
    clients.start(
        name,
        () -> {
          if (fullSpeed) {
            step.run();
            Thread.sleep(PAUSE.multipliedBy(SLOWDOWN));
          }
        });
  }

  private void pause() throws InterruptedException {
    int pauses = 0;
    do {
      Thread.sleep(PAUSE);
    } while (!fullSpeed && ++pauses < SLOWDOWN);
  }

  void runFor(Duration time) throws IOException {
    fullSpeed = true;
    bed.supervisor().tryAwait(time, () -> false);
    fullSpeed = false;
  }

  Map<Plan.Load, Long> progress() {
    Map<Plan.Load, Long> progress = new EnumMap<>(Plan.Load.class);
    running.forEach((load, workload) -> progress.put(load, workload.progress()));
    return progress;
  }

  /** Runs the clients until every workload has made progress. */
  void awaitProgress() throws IOException {
    settling = false;
    Map<Plan.Load, Long> before = progress();
    runFor(Duration.ofSeconds(1));
    for (var start : before.entrySet()) {
      bed.supervisor()
          .await(
              start.getKey() + " makes progress",
              () -> running.get(start.getKey()).progress() > start.getValue());
    }
  }

  Optional<Tables> tables() {
    return tables;
  }

  /** Stops all clients, and verifies every workload but the tables. */
  void verify() throws IOException {
    Supervisor supervisor = bed.supervisor();
    if (tables.isPresent()) {
      tables.get().stop();
    }
    supervisor.runWithTimeout("the clients finish", clients::end);
    supervisor.await(
        "GC is held back",
        () -> Testbed.attempt(() -> bed.holdGc("verify", bed.connections().db().timestamp())));
    for (Workload rows : preloaded) {
      supervisor.runWithTimeout("the cold rows are intact", rows::verify);
    }
    for (var workload : running.entrySet()) {
      supervisor.runWithTimeout(workload.getKey() + " is correct", workload.getValue()::verify);
    }
  }

  @Override
  public void close() {
    clients.abandon();
    tables.ifPresent(Tables::close);
    running.values().forEach(Workload::close);
  }
}
