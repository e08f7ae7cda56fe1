package io.rutile.bench.load;

import static java.util.Objects.requireNonNull;

import io.rutile.base.error.ErrorCategory;
import io.rutile.bench.error.BenchException;
import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.RutileClientException;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code rutile bench serializable}: measures the cost of validating reads. Each workload runs both
 * under snapshot isolation with two-phase commit and as serializable transactions, in short
 * interleaved rounds, so that changes in the machine's speed affect both equally.
 */
@Command(
    name = "serializable",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Compares the Java client's serializable transactions with two-phase commit under snapshot"
            + " isolation. Overwrites keys that start with bench/serializable/.")
final class SerializableBench implements Callable<Integer> {
  private static final String PREFIX = "bench/serializable/";
  private static final int KEYS_PER_CALLER = 100;
  private static final int SCANNED_KEYS = 10;
  private static final Bytes VALUE = Bytes.of(new byte[100]);
  private static final TransactionOptions TWO_PHASE =
      TransactionOptions.OPTIMISTIC.withAsyncCommit(false).withOnePhaseCommit(false);

  enum Workload {
    /** Reads two of the caller's own keys and writes two others. */
    GET,
    /** Scans ten of the caller's own keys and writes two others. */
    SCAN,
    /** Scans a range in which every caller writes one key, so all transactions conflict. */
    CONTENDED
  }

  @Spec @Nullable CommandSpec spec;

  @Option(
      names = "--pd",
      defaultValue = "${env:RUTILE_PD:-127.0.0.1:2379}",
      description = "PD endpoints (default: the variable RUTILE_PD, or 127.0.0.1:2379).")
  String pd = "";

  @Option(
      names = "--loads",
      split = ",",
      defaultValue = "get,scan,contended",
      description = "Workloads to run (default: ${DEFAULT-VALUE}).")
  List<Workload> loads = List.of();

  @Option(
      names = "--callers",
      defaultValue = "16",
      description = "Number of concurrent closed-loop callers (default: ${DEFAULT-VALUE}).")
  int callers;

  @Option(
      names = "--warmup",
      defaultValue = "5",
      description = "Number of unmeasured rounds before each workload (default: ${DEFAULT-VALUE}).")
  int warmupRounds;

  @Option(
      names = "--rounds",
      defaultValue = "15",
      description = "Number of measured rounds of each workload (default: ${DEFAULT-VALUE}).")
  int rounds;

  @Option(
      names = "--round-millis",
      defaultValue = "500",
      description =
          "Time for each isolation level in a round, in milliseconds (default: ${DEFAULT-VALUE}).")
  int roundMillis;

  /** One isolation level's results, and the commits of each caller. */
  private record Variant(TransactionOptions options, Measurement measurement, long[] commits) {}

  @Override
  public Integer call() throws InterruptedException {
    if (callers < 1 || rounds < 1 || roundMillis < 1 || warmupRounds < 0) {
      throw new ParameterException(
          requireNonNull(spec).commandLine(),
          "--callers, --rounds and --round-millis must be positive, and --warmup not negative");
    }
    PrintWriter out = requireNonNull(spec).commandLine().getOut();
    try (Rutile db = connect()) {
      IntStream.range(0, callers)
          .forEach(caller ->
              db.update(txn ->
                  IntStream.range(0, KEYS_PER_CALLER)
                      .forEach(i -> txn.put(key(caller, i), VALUE))));
      out.println(Measurement.tableHeader());
      for (Workload workload : loads) {
        compare(db, workload, out);
      }
    } catch (RutileClientException e) {
      throw new BenchException(ErrorCategory.RETRY_LATER, String.valueOf(e.getMessage()), e);
    }
    return 0;
  }

  private Rutile connect() {
    try {
      return Rutile.connect(pd);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(requireNonNull(spec).commandLine(), e.getMessage(), e);
    }
  }

  private void compare(Rutile db, Workload workload, PrintWriter out) throws InterruptedException {
    String name = workload.name().toLowerCase(Locale.ROOT);
    for (int round = 0; round < warmupRounds; round++) {
      run(db, workload, newVariant(name, TWO_PHASE));
      run(db, workload, newVariant(name, TransactionOptions.SERIALIZABLE));
    }
    Variant baseline = newVariant(name + " 2PC", TWO_PHASE);
    Variant serializable = newVariant(name + " serializable", TransactionOptions.SERIALIZABLE);
    List<Variant> variants = List.of(baseline, serializable);
    for (int round = 0; round < rounds; round++) {
      for (Variant variant : round % 2 == 0 ? variants : variants.reversed()) {
        run(db, workload, variant);
      }
    }
    for (Variant variant : variants) {
      variant.measurement().requireOperations();
      out.println(variant.measurement().toRow());
    }
    out.printf(
        Locale.ROOT,
        "%s: %.0f%% of 2PC; each caller committed %d to %d serializable transactions%n",
        name,
        100 * serializable.measurement().perSecond() / baseline.measurement().perSecond(),
        Arrays.stream(serializable.commits()).min().orElseThrow(),
        Arrays.stream(serializable.commits()).max().orElseThrow());
    out.flush();
  }

  private Variant newVariant(String name, TransactionOptions options) {
    return new Variant(options, new Measurement(name), new long[callers]);
  }

  /** Runs one round. It counts the transactions in flight at the end, which are the slowest. */
  private void run(Rutile db, Workload workload, Variant variant) throws InterruptedException {
    AtomicBoolean stop = new AtomicBoolean();
    List<Thread> threads = new ArrayList<>();
    variant.measurement().start();
    for (int i = 0; i < callers; i++) {
      int caller = i;
      threads.add(Thread.startVirtualThread(() -> loop(db, workload, variant, caller, stop)));
    }
    Thread.sleep(Duration.ofMillis(roundMillis));
    stop.set(true);
    for (Thread thread : threads) {
      thread.join();
    }
    variant.measurement().stop();
  }

  private static void loop(
      Rutile db, Workload workload, Variant variant, int caller, AtomicBoolean stop) {
    RandomGenerator random = new SplittableRandom(caller + variant.commits()[caller]);
    do {
      long start = System.nanoTime();
      AtomicInteger attempts = new AtomicInteger();
      try {
        db.update(
            variant.options(),
            txn -> {
              if (attempts.getAndIncrement() > 0) {
                variant.measurement().recordRetry();
              }
              transact(txn, workload, caller, random);
            });
        variant.measurement().recordSuccess(System.nanoTime() - start);
        variant.commits()[caller]++;
      } catch (RutileClientException e) {
        variant.measurement().recordError(e);
      }
    } while (!stop.get());
  }

  private static void transact(
      Transaction txn, Workload workload, int caller, RandomGenerator random) {
    int first = random.nextInt(KEYS_PER_CALLER - SCANNED_KEYS - 1);
    switch (workload) {
      case GET -> {
        txn.get(key(caller, first));
        txn.get(key(caller, first + 1));
      }
      case SCAN -> txn.scan(Range.from(key(caller, first))).limit(SCANNED_KEYS).toList();
      case CONTENDED -> {
        txn.scan(Range.prefix(Bytes.of(PREFIX + "shared/"))).toList();
        txn.put(Bytes.of(PREFIX + "shared/" + caller), VALUE);
        return;
      }
    }
    txn.put(key(caller, first + SCANNED_KEYS), VALUE);
    txn.put(key(caller, first + SCANNED_KEYS + 1), VALUE);
  }

  /** The offset gives all numbers the same length, so that the keys sort numerically. */
  private static Bytes key(int caller, int number) {
    return Bytes.of(PREFIX + caller + "/" + (KEYS_PER_CALLER + number));
  }
}
