package io.rutile.verify.spec;

import static io.rutile.base.mutant.Mutations.replaceBody;
import static io.rutile.base.mutant.Mutations.replaceCall;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.mutant.Mutant;
import io.rutile.base.mutant.MutantLoader;
import io.rutile.base.testing.FirstSeed;
import io.rutile.meta.MetaSteps;
import io.rutile.verify.cluster.ClusterSim;
import io.rutile.verify.cluster.ClusterSteps;
import io.rutile.verify.trace.Trace;
import io.rutile.verify.txn.TxnMutants;
import io.rutile.verify.txn.TxnSim;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Validates simulator traces against the TLA+ specifications. Traces of the production classes must
 * be accepted, and those of mutants rejected.
 */
class TraceTest {
  private static final int TRANSACTIONS = 12;
  private static final int FAULT_SECONDS = 60;
  private static final List<String> TXN = List.of("io.rutile.txn.", "io.rutile.verify.txn.");
  private static final List<String> CLUSTER =
      List.of(
          "io.rutile.raft.",
          "io.rutile.store.",
          "io.rutile.txn.",
          "io.rutile.pd.",
          "io.rutile.server.node.",
          "io.rutile.server.resolvedts.",
          "io.rutile.verify.cluster.");

  @TempDir Path directory;

  @Test
  void transactionTracesConformToPercolator() {
    assertAccepted("PercolatorTrace", traces(1, 16, TraceTest::transactions));
  }

  @Test
  void timestampTracesConformToLeaderLease() {
    assertAccepted("LeaderLeaseTrace", traces(1, 3, seed -> MetaSteps.run(seed, directory)));
  }

  @Test
  void regionTracesConformToRegionMergeAndResolvedTs() {
    validateClusterTraces(1, 1);
  }

  @Test
  @Tag("night")
  void tracesOfManySeedsConform() {
    inBatches(
        25,
        (from, to) -> assertAccepted("PercolatorTrace", traces(from, to, TraceTest::transactions)));
    inBatches(
        20,
        (from, to) ->
            assertAccepted(
                "LeaderLeaseTrace", traces(from, to, seed -> MetaSteps.run(seed, directory))));
    inBatches(5, TraceTest::validateClusterTraces);
  }

  @Test
  @Tag("night")
  void tracesOfRareScenariosConform() {
    assertAccepted(
        "PercolatorTrace",
        List.of(
            transactions(167), // A lost exclusive lock is retaken as a shared one.
            transactions(260_156_525), // The same, but the lock was lost before it was applied.
            transactions(294), // A lock whose min_commit_ts was pushed is flushed again.
            transactions(260_156_483), // A prewrite overtakes a pipelined lock in another region.
            transactions(260_156_610))); // Only one of two async prewrites is lost.
  }

  /** Checks ranges of seeds for a third of the nightly time, and at least one range. */
  private static void inBatches(int size, BiConsumer<Long, Long> check) {
    Duration time = Duration.ofSeconds(Long.getLong("rutile.night.seconds", 1_800)).dividedBy(3);
    long startNanos = System.nanoTime();
    long from = 100 + FirstSeed.get();
    do {
      check.accept(from, from + size - 1);
      from += size;
    } while (System.nanoTime() - startNanos < time.toNanos());
  }

  @Test
  @Tag("night")
  void aReadThatDoesNotRaiseMaxTsIsRejected() throws ReflectiveOperationException {
    Mutant fault =
        TxnMutants.all().stream()
            .filter(mutant -> mutant.name().equals("reads do not raise max_ts"))
            .findFirst()
            .orElseThrow();
    Method run =
        new MutantLoader(fault, TXN)
            .loadClass(TxnSim.class.getName())
            .getMethod("trace", long.class, int.class, Trace.class);
    List<Trace> traces = new ArrayList<>();
    for (long seed = 1; seed <= 4; seed++) {
      Trace trace = new Trace();
      run.invoke(null, seed, TRANSACTIONS, trace);
      traces.add(trace);
    }
    assertRejected("PercolatorTrace", traces);
  }

  @Test
  @Tag("night")
  void aLeaderWithoutLeaseIsRejected() {
    assertRejected("LeaderLeaseTrace", List.of(MetaSteps.withoutLeases(directory)));
  }

  @Test
  @Tag("night")
  void aPrematureMergeRollbackIsRejected() throws ReflectiveOperationException {
    ClassDesc targetState = ClassDesc.of("io.rutile.store.peer.admin.MergeSource$TargetState");
    Mutant fault =
        new Mutant(
            "the target is always considered changed",
            "io.rutile.store.peer.admin.MergeSource",
            "targetState",
            replaceBody(code -> code.getstatic(targetState, "CHANGED", targetState).areturn()));
    assertRejected("RegionMergeTrace", clusterTracesWith(fault, "merges"));
  }

  @Test
  @Tag("night")
  void aResolvedTsAboveOpenLocksIsRejected() throws ReflectiveOperationException {
    ClassDesc optional = ClassDesc.of("java.util.OptionalLong");
    Mutant fault =
        new Mutant(
            "open locks do not count",
            "io.rutile.txn.resolvedts.RegionResolver",
            "resolve",
            replaceCall(
                "OpenLocks",
                "oldest",
                code -> code.pop().invokestatic(optional, "empty", MethodTypeDesc.of(optional))));
    assertRejected("ResolvedTsTrace", clusterTracesWith(fault, "keys"));
  }

  /** Traces of a few cluster runs with a mutant, which may violate other invariants too. */
  private static List<Trace> clusterTracesWith(Mutant fault, String accessor)
      throws ReflectiveOperationException {
    MutantLoader loader = new MutantLoader(fault, CLUSTER);
    Class<?> steps = loader.loadClass(ClusterSteps.class.getName());
    Method run =
        loader.loadClass(ClusterSim.class.getName()).getMethod("run", long.class, int.class, steps);
    List<Trace> traces = new ArrayList<>();
    for (long seed = 1; seed <= 3; seed++) {
      Object recorder = steps.getConstructor().newInstance();
      try {
        run.invoke(null, seed, FAULT_SECONDS, recorder);
      } catch (InvocationTargetException e) {
        System.out.printf("seed %d: %s%n", seed, e.getCause());
      }
      for (Object trace : (List<?>) steps.getMethod(accessor).invoke(recorder)) {
        traces.add((Trace) trace);
      }
    }
    return traces;
  }

  private static Trace transactions(long seed) {
    Trace trace = new Trace();
    assertThat(TxnSim.trace(seed, TRANSACTIONS, trace).violations()).isEmpty();
    return trace;
  }

  /**
   * Validates the cluster traces of these seeds. Runs a few more seeds if none of them has a merge.
   */
  private static void validateClusterTraces(long from, long to) {
    List<Trace> merges = new ArrayList<>();
    List<Trace> keys = new ArrayList<>();
    for (long seed = from; seed <= to || (merges.isEmpty() && seed <= to + 10); seed++) {
      ClusterSteps steps = new ClusterSteps();
      ClusterSim.run(seed, FAULT_SECONDS, steps);
      merges.addAll(steps.merges());
      keys.addAll(steps.keys());
    }
    assertAccepted("RegionMergeTrace", merges);
    assertAccepted("ResolvedTsTrace", keys);
  }

  private static List<Trace> traces(long from, long to, LongFunction<Trace> simulation) {
    return LongStream.rangeClosed(from, to).mapToObj(simulation).toList();
  }

  private static void assertAccepted(String module, List<Trace> traces) {
    assertThat(traces).isNotEmpty();
    Tlc.Result result = Tlc.validate(module, traces);
    System.out.printf(
        "RESULT %s traces=%d steps=%d seconds=%.1f%n",
        module, traces.size(), traces.stream().mapToInt(Trace::size).sum(), result.seconds());
    assertThat(Tlc.describeDivergence(result, traces)).isEmpty();
  }

  private static void assertRejected(String module, List<Trace> traces) {
    String divergence = Tlc.describeDivergence(Tlc.validate(module, traces), traces);
    System.out.printf("RESULT %s planted fault refused: %s%n", module, divergence);
    assertThat(divergence).isNotEmpty();
  }
}
