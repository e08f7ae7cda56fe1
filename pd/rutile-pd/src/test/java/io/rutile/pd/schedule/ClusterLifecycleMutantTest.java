package io.rutile.pd.schedule;

import static io.rutile.base.mutant.Mutations.dropAssignment;
import static io.rutile.base.mutant.Mutations.replaceBody;
import static io.rutile.base.mutant.Mutations.replaceCall;
import static io.rutile.base.mutant.Mutations.returnBoolean;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.mutant.Mutant;
import io.rutile.base.mutant.MutantLoader;
import io.rutile.base.testing.FirstSeed;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.CodeBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Reintroduces scheduling bugs of release 0.4.0, and checks that {@link ClusterLifecycleSim}
 * detects each.
 */
@Tag("night")
class ClusterLifecycleMutantTest {
  private static final String PD = "io.rutile.pd.";
  private static final String OPERATOR = PD + "schedule.operator.";
  private static final String REPORTER = "io.rutile.store.pd.RegionReporter";

  @Test
  void detectsFixedStoreLimit() {
    assertDetected(
        "(?s).*REMOVAL_TIME.*",
        new Mutant(
            "a fixed limit",
            OPERATOR + "StoreLimits",
            "perMinute",
            replaceBody(code -> code.loadConstant(15.0).dreturn())));
  }

  @Test
  void detectsEvictionThatTriesOnlyTheFirstVoter() {
    assertDetected(
        "(?s).*full disk: (STALLS|waited .* until the leaders have left).*",
        new Mutant(
            "no refusals are known", PD + "core.StoreInfo", "refusesLeaders", returnBoolean(false)),
        new Mutant(
            "the first voter",
            OPERATOR + "OperatorBuilder",
            "leaders",
            replaceCall("List", "sort", CodeBuilder::pop2)),
        new Mutant(
            "no fallback",
            OPERATOR + "OperatorStep$MoveLeader",
            "retryCommand",
            replaceCall("List", "contains", code -> code.pop2().iconst_0())));
  }

  @Test
  void detectsFirstReportIntervalStartingIn1970() {
    assertDetected(
        "(?s).*UNSEEN_LOAD.*",
        new Mutant(
            "no interval begins", REPORTER, "onBecameLeader", dropAssignment("lastReportSeconds")),
        new Mutant(
            "every interval counts",
            PD + "cluster.RegionReports",
            "intervalSeconds",
            replaceBody(ClusterLifecycleMutantTest::reportedInterval)));
  }

  private static void reportedInterval(CodeBuilder code) {
    ClassDesc request = ClassDesc.of("io.rutile.proto.pdpb.RegionHeartbeatRequest");
    ClassDesc interval = ClassDesc.of("io.rutile.proto.pdpb.TimeInterval");
    for (String bound : List.of("getEndTimestamp", "getStartTimestamp")) {
      code.aload(0)
          .invokevirtual(request, "getInterval", MethodTypeDesc.of(interval))
          .invokevirtual(interval, bound, MethodTypeDesc.ofDescriptor("()J"));
    }
    code.lsub().lreturn();
  }

  @Test
  void detectsEmptyRegionReportingNoSize() {
    assertDetected(
        "(?s).*EMPTY_REGIONS.*",
        new Mutant(
            "zero bytes",
            REPORTER,
            "newRequestWithSize",
            replaceCall("Math", "max", code -> code.dup2_x2().pop2().pop2())));
  }

  /** A bug may depend on which stores an event hits, so several seeds are tried. */
  private static void assertDetected(String message, Mutant... mutants) {
    assertThatThrownBy(
            () -> {
              Class<?> simClass =
                  new Loader(List.of(mutants)).loadClass(ClusterLifecycleSim.class.getName());
              Constructor<?> constructor =
                  simClass.getDeclaredConstructor(long.class, int.class, int.class);
              Method runEvents = simClass.getDeclaredMethod("runEvents");
              constructor.setAccessible(true);
              runEvents.setAccessible(true);
              for (long seed = FirstSeed.get(); seed < FirstSeed.get() + 20; seed++) {
                runEvents.invoke(
                    constructor.newInstance(
                        seed, ClusterLifecycleSimTest.STORES, ClusterLifecycleSimTest.REGIONS));
              }
            })
        .cause()
        .isInstanceOf(AssertionError.class)
        .satisfies(failure ->
            System.out.println("RESULT " + mutants[0].name() + ": " + failure.getMessage()))
        .hasMessageMatching(message);
  }

  /** Like {@link MutantLoader}, but for a bug that spans several classes. */
  private static final class Loader extends ClassLoader {
    private final List<Mutant> mutants;

    Loader(List<Mutant> mutants) {
      super(Loader.class.getClassLoader());
      this.mutants = mutants;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (!name.startsWith(PD) && !name.startsWith("io.rutile.store.")) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      byte[] code = code(name);
      return defineClass(name, code, 0, code.length);
    }

    private byte[] code(String name) throws ClassNotFoundException {
      for (Mutant mutant : mutants) {
        if (mutant.className().equals(name)) {
          return MutantLoader.classFile(mutant);
        }
      }
      try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
        return in.readAllBytes();
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }
}
