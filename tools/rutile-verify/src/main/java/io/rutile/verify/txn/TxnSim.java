package io.rutile.verify.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.memory.ErraticEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.verify.trace.Trace;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic simulation of the transaction layer. It injects the faults in {@link SimOptions}
 * until every client has run its transactions. Then the faults stop, and every request must be
 * answered and every remaining lock resolved. Finally, {@link TxnHistory} and {@link
 * RecordInvariants} check the result.
 */
public final class TxnSim {
  /**
   * The statistics and violations of a run.
   *
   * @param traceHash a hash of all responses; equal for equal seeds
   */
  public record Result(
      long seed,
      long traceHash,
      long requests,
      long committed,
      long reads,
      long deaths,
      long onePhase,
      long async,
      long asyncResolved,
      long pessimistic,
      long inMemoryLocks,
      long shared,
      long pipelined,
      long fallBacks,
      long overlaps,
      long resolved,
      long leaderChanges,
      long crashes,
      long collected,
      List<String> violations) {}

  private static final long START_MILLIS = 1_700_000_000_000L;
  private static final long MAX_FAULT_PHASE_NANOS = 120_000 * SimOptions.MILLI;
  private static final long MAX_SETTLE_NANOS = 60_000 * SimOptions.MILLI;

  final ManualTimers timers = new ManualTimers(START_MILLIS);
  final KvEngine engine;
  final OpenTimestamps openTimestamps = new OpenTimestamps();
  final SimOracle oracle;
  final TxnHistory history;
  final TxnTrace tracer;
  final SimNetwork network = new SimNetwork(this);
  final SimOptions options;
  final RandomGenerator random;
  private final long seed;
  private final @Nullable Consumer<String> listener;
  private final List<SimStore> stores = new ArrayList<>();
  private final List<SimRegion> regions = new ArrayList<>();
  private final List<TxnClient> clients = new ArrayList<>();
  private final GarbageCollector collector = new GarbageCollector(this);
  private boolean faultsStopped;
  private long traceHash;
  long safePoint;
  long deaths;
  long onePhase;
  long async;
  long asyncResolved;
  long pessimistic;
  long inMemoryLocks;
  long shared;
  long pipelined;
  long fallBacks;
  long resolved;
  private long leaderChanges;
  private long crashes;

  private TxnSim(
      long seed, int transactions, @Nullable Consumer<String> listener, @Nullable Trace trace) {
    this.seed = seed;
    this.listener = listener;
    engine = IndexedEngine.wrap(new ErraticEngine(new MemoryKvEngine(), seed), IndexOptions.SMALL);
    SplittableRandom source = new SplittableRandom(seed);
    this.options = SimOptions.random(source);
    this.oracle = new SimOracle(timers, options.oracleStepMillis());
    this.tracer = new TxnTrace(trace, oracle);
    this.history = new TxnHistory(oracle);
    this.random = source.split();
    for (int i = 0; i < options.stores(); i++) {
      stores.add(new SimStore(this));
    }
    for (int i = 0; i < options.regions(); i++) {
      byte[] start = i == 0 ? Bytes.EMPTY : boundary(i);
      byte[] end = i == options.regions() - 1 ? Bytes.EMPTY : boundary(i + 1);
      SimRegion region = new SimRegion(this, engine, i + 1, start, end);
      regions.add(region);
      region.electLeader(randomStore());
    }
    for (int i = 0; i < options.clients(); i++) {
      clients.add(new TxnClient(this, transactions));
    }
  }

  /** The start key of region {@code i}. */
  private byte[] boundary(int i) {
    return KeyCodec.encode(
        key(i * options.keys() / options.regions()).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Runs a seed.
   *
   * @param transactions the number of transactions per client
   */
  public static Result run(long seed, int transactions) {
    return run(seed, transactions, null);
  }

  /**
   * Runs a seed with a debug log.
   *
   * @param listener receives a line for each request, response and write; may be null
   */
  public static Result run(long seed, int transactions, @Nullable Consumer<String> listener) {
    return new TxnSim(seed, transactions, listener, null).run();
  }

  /** Runs a seed, and traces the applied writes and the clients' results. */
  public static Result trace(long seed, int transactions, Trace trace) {
    return new TxnSim(seed, transactions, null, trace).run();
  }

  private Result run() {
    try {
      runWithFaults();
      settle();
    } catch (RuntimeException e) {
      history.violation("simulation failed: " + e + " " + List.of(e.getStackTrace()));
    }
    List<String> violations = new ArrayList<>(history.check());
    if (violations.isEmpty()) {
      regions.forEach(region -> violations.addAll(RecordInvariants.check(region)));
    }
    stores.forEach(store -> store.storage().close());
    engine.close();
    return new Result(
        seed,
        traceHash,
        network.requests(),
        history.committedTxns(),
        history.reads(),
        deaths,
        onePhase,
        async,
        asyncResolved,
        pessimistic,
        inMemoryLocks,
        shared,
        pipelined,
        fallBacks,
        history.overlaps(),
        resolved,
        leaderChanges,
        crashes,
        collector.removed(),
        violations);
  }

  private void runWithFaults() {
    clients.forEach(client -> after(random.nextLong(SimOptions.MILLI * 20), client::begin));
    if (options.faultIntervalNanos() > 0) {
      after(random.nextLong(2 * options.faultIntervalNanos()), this::injectFault);
    }
    after(options.gcIntervalNanos(), this::collect);
    long deadline = timers.monotonicNanos() + MAX_FAULT_PHASE_NANOS;
    while (clients.stream().anyMatch(client -> !client.isDone())) {
      advance(deadline, "clients make no progress");
    }
  }

  private void advance(long deadline, String timeoutMessage) {
    timers.advanceNanos(SimOptions.MILLI);
    if (timers.monotonicNanos() > deadline) {
      throw new IllegalStateException(timeoutMessage + ": " + network.describePending());
    }
  }

  private void injectFault() {
    if (faultsStopped) {
      return;
    }
    after(random.nextLong(2 * options.faultIntervalNanos()), this::injectFault);
    if (random.nextInt(4) == 0) {
      crash(random.nextInt(stores.size()));
    } else {
      leaderChanges++;
      SimRegion region = regions.get(random.nextInt(regions.size()));
      if (random.nextBoolean()) {
        region.transferLeader(randomStore());
      } else {
        region.changeLeader(randomStore());
      }
    }
  }

  private void crash(int index) {
    crashes++;
    SimStore dead = stores.get(index);
    dead.crash();
    stores.set(index, new SimStore(this));
    network.onCrash(dead);
    for (SimRegion region : regions) {
      if (region.leader() == dead) {
        region.changeLeader(randomStore());
      }
    }
  }

  private void collect() {
    if (!faultsStopped) {
      collector
          .runRound()
          .whenComplete((done, failure) -> after(options.gcIntervalNanos(), this::collect));
    }
  }

  /** Stops all faults, and waits for pending requests and locks to be settled. */
  private void settle() {
    faultsStopped = true;
    long deadline = timers.monotonicNanos() + MAX_SETTLE_NANOS;
    while (!network.isIdle() || collector.isRunning()) {
      advance(deadline, "unanswered requests");
    }
    // Let the most delayed messages arrive.
    timers.advanceNanos(2 * SimNetwork.TIMEOUT_NANOS);
    Settlement settlement = new Settlement(this);
    settlement.begin();
    while (!settlement.isDone()) {
      advance(deadline, "unresolvable locks");
    }
  }

  // Shared helpers.

  void after(long delayNanos, Runnable task) {
    timers.after(delayNanos, task);
  }

  long delay() {
    return random.nextLong(options.maxDelayNanos());
  }

  boolean areFaultsStopped() {
    return faultsStopped;
  }

  String key(int number) {
    return "k" + (char) ('a' + number);
  }

  SimStore randomStore() {
    return stores.get(random.nextInt(stores.size()));
  }

  List<SimRegion> regions() {
    return regions;
  }

  @Nullable SimRegion region(long id) {
    return id >= 1 && id <= regions.size() ? regions.get((int) id - 1) : null;
  }

  SimRegion regionOf(String key) {
    byte[] encoded = KeyCodec.encode(key.getBytes(StandardCharsets.UTF_8));
    for (SimRegion region : regions) {
      if (Bytes.inRange(encoded, region.start, region.end)) {
        return region;
      }
    }
    throw new IllegalStateException("no region has " + key);
  }

  List<List<ByteString>> byRegion(Collection<ByteString> keys) {
    Map<Long, List<ByteString>> groups = new TreeMap<>();
    for (ByteString key : keys) {
      groups.computeIfAbsent(regionOf(key.toStringUtf8()).id, id -> new ArrayList<>()).add(key);
    }
    return new ArrayList<>(new LinkedHashMap<>(groups).values());
  }

  void log(Supplier<String> message) {
    if (listener != null) {
      String text = message.get().replaceAll("\\s+", " ");
      listener.accept(timers.monotonicNanos() / 1000 + " us: " + text);
    }
  }

  void trace(@Nullable Message response) {
    long responseHash = response == null ? 0 : response.toByteString().hashCode();
    traceHash =
        Long.rotateLeft(traceHash ^ responseHash ^ timers.monotonicNanos(), 23)
            * 0x9E3779B97F4A7C15L;
  }
}
