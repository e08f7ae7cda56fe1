package io.rutile.verify.spec;

import static io.rutile.base.mutant.Mutations.insteadOfCall;
import static io.rutile.base.mutant.Mutations.replaceBody;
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
    accepted("PercolatorTrace", traces(1, 16, TraceTest::transactions));
  }

  @Test
  void timestampTracesConformToLeaderLease() {
    accepted("LeaderLeaseTrace", traces(1, 3, seed -> MetaSteps.run(seed, directory)));
  }

  @Test
  void regionTracesConformToRegionMergeAndResolvedTs() {
    cluster(1, 1);
  }

  @Test
  @Tag("night")
  void tracesOfManySeedsConform() {
    inBatches(
        25, (from, to) -> accepted("PercolatorTrace", traces(from, to, TraceTest::transactions)));
    inBatches(
        20,
        (from, to) ->
            accepted("LeaderLeaseTrace", traces(from, to, seed -> MetaSteps.run(seed, directory))));
    inBatches(5, TraceTest::cluster);
  }

  /**
   * In seed 167 a lost exclusive lock is retaken as a shared one. In seed 294 a lock whose
   * min_commit_ts was pushed is flushed again.
   */
  @Test
  @Tag("night")
  void tracesOfRareScenariosConform() {
    accepted("PercolatorTrace", List.of(transactions(167), transactions(294)));
  }

  /** Checks ranges of seeds for a third of the nightly time, and at least one range. */
  private static void inBatches(int size, BiConsumer<Long, Long> check) {
    Duration time = Duration.ofSeconds(Long.getLong("rutile.night.seconds", 1_800)).dividedBy(3);
    long began = System.nanoTime();
    long from = 100 + FirstSeed.get();
    do {
      check.accept(from, from + size - 1);
      from += size;
    } while (System.nanoTime() - began < time.toNanos());
  }

  @Test
  @Tag("night")
  void aReadThatDoesNotRaiseMaxTsIsRefused() throws ReflectiveOperationException {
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
    refused("PercolatorTrace", traces);
  }

  @Test
  @Tag("night")
  void aLeaderWithoutLeaseIsRefused() {
    refused("LeaderLeaseTrace", List.of(MetaSteps.withoutLeases(directory)));
  }

  @Test
  @Tag("night")
  void aPrematureMergeRollbackIsRefused() throws ReflectiveOperationException {
    ClassDesc targetState = ClassDesc.of("io.rutile.store.peer.admin.MergeSource$TargetState");
    Mutant fault =
        new Mutant(
            "the target is always considered changed",
            "io.rutile.store.peer.admin.MergeSource",
            "targetState",
            replaceBody(code -> code.getstatic(targetState, "CHANGED", targetState).areturn()));
    refused("RegionMergeTrace", clusterWith(fault, "merges"));
  }

  @Test
  @Tag("night")
  void aSafeTimestampAboveOpenLocksIsRefused() throws ReflectiveOperationException {
    ClassDesc optional = ClassDesc.of("java.util.OptionalLong");
    Mutant fault =
        new Mutant(
            "open locks do not count",
            "io.rutile.txn.resolvedts.RegionResolver",
            "resolve",
            insteadOfCall(
                "OpenLocks",
                "oldest",
                code -> code.pop().invokestatic(optional, "empty", MethodTypeDesc.of(optional))));
    refused("ResolvedTsTrace", clusterWith(fault, "keys"));
  }

  /** Traces of a few cluster runs with a mutant, which may violate other invariants too. */
  private static List<Trace> clusterWith(Mutant fault, String which)
      throws ReflectiveOperationException {
    MutantLoader loader = new MutantLoader(fault, CLUSTER);
    Class<?> steps = loader.loadClass(ClusterSteps.class.getName());
    Method run =
        loader.loadClass(ClusterSim.class.getName()).getMethod("run", long.class, int.class, steps);
    List<Trace> traces = new ArrayList<>();
    for (long seed = 1; seed <= 3; seed++) {
      Object noted = steps.getConstructor().newInstance();
      try {
        run.invoke(null, seed, FAULT_SECONDS, noted);
      } catch (InvocationTargetException broken) {
        System.out.printf("seed %d: %s%n", seed, broken.getCause());
      }
      for (Object trace : (List<?>) steps.getMethod(which).invoke(noted)) {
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
  private static void cluster(long from, long to) {
    List<Trace> merges = new ArrayList<>();
    List<Trace> keys = new ArrayList<>();
    for (long seed = from; seed <= to || (merges.isEmpty() && seed <= to + 10); seed++) {
      ClusterSteps steps = new ClusterSteps();
      ClusterSim.run(seed, FAULT_SECONDS, steps);
      merges.addAll(steps.merges());
      keys.addAll(steps.keys());
    }
    accepted("RegionMergeTrace", merges);
    accepted("ResolvedTsTrace", keys);
  }

  private static List<Trace> traces(long from, long to, LongFunction<Trace> simulation) {
    return LongStream.rangeClosed(from, to).mapToObj(simulation).toList();
  }

  private static void accepted(String module, List<Trace> traces) {
    assertThat(traces).isNotEmpty();
    Tlc.Result result = Tlc.validate(module, traces);
    System.out.printf(
        "RESULT %s traces=%d steps=%d seconds=%.1f%n",
        module, traces.size(), traces.stream().mapToInt(Trace::size).sum(), result.seconds());
    assertThat(Tlc.refusal(result, traces)).isEmpty();
  }

  private static void refused(String module, List<Trace> traces) {
    String refusal = Tlc.refusal(Tlc.validate(module, traces), traces);
    System.out.printf("RESULT %s planted fault refused: %s%n", module, refusal);
    assertThat(refusal).isNotEmpty();
  }
}
