package io.rutile.verify.layering;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaConstructorCall;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * Enforces the module table of ARCHITECTURE.md, and confines libraries and sources of
 * nondeterminism to their packages.
 */
class LayeringTest {
  private static final String ROOT = "io.rutile.";

  /** For each module, the other modules that it may use. */
  private static final Map<String, Set<String>> MAY_USE =
      Map.ofEntries(
          Map.entry("proto", Set.of()),
          Map.entry("base", Set.of()),
          Map.entry("raft", Set.of("proto", "base")),
          Map.entry("engine", Set.of("base")),
          Map.entry("rpc", Set.of("proto", "base")),
          Map.entry("profiler", Set.of("base")),
          Map.entry("dashboard", Set.of("base", "rpc", "profiler")),
          Map.entry("client", Set.of("proto", "base", "rpc")),
          Map.entry("region", Set.of("proto", "base", "engine")),
          Map.entry("txn", Set.of("proto", "base", "engine", "region")),
          Map.entry("coprocessor", Set.of("proto", "base", "engine", "region", "txn")),
          Map.entry("store", Set.of("proto", "base", "raft", "engine", "rpc", "region")),
          Map.entry(
              "backup",
              Set.of("proto", "base", "engine", "rpc", "client", "region", "txn", "store")),
          Map.entry(
              "importer",
              Set.of("proto", "base", "engine", "rpc", "region", "txn", "store", "backup")),
          Map.entry("cdc", Set.of("proto", "base", "engine", "rpc", "region", "txn", "store")),
          Map.entry("meta", Set.of("proto", "base", "raft", "engine", "rpc")),
          Map.entry(
              "pd",
              Set.of(
                  "proto",
                  "base",
                  "raft",
                  "engine",
                  "rpc",
                  "profiler",
                  "dashboard",
                  "client",
                  "meta")),
          Map.entry(
              "server",
              Set.of(
                  "proto",
                  "base",
                  "engine",
                  "rpc",
                  "profiler",
                  "dashboard",
                  "client",
                  "region",
                  "txn",
                  "coprocessor",
                  "store",
                  "backup",
                  "importer",
                  "cdc")),
          Map.entry("testing", Set.of()),
          Map.entry("embedded", Set.of("base", "pd", "server")),
          Map.entry(
              "bench",
              Set.of(
                  "proto",
                  "base",
                  "engine",
                  "rpc",
                  "client",
                  "region",
                  "txn",
                  "coprocessor",
                  "raft",
                  "store",
                  "pd")),
          Map.entry(
              "cli",
              Set.of(
                  "proto", "base", "engine", "rpc", "client", "region", "txn", "store", "backup",
                  "pd", "server", "bench")));

  private static final Set<String> CLOUD_PACKAGES =
      Set.of("io.rutile.backup.storage", "io.rutile.backup.kms");

  /** For each library package, the packages that may use it. */
  private static final Map<String, Set<String>> LIBRARIES =
      Map.of(
          "org.rocksdb",
          Set.of("io.rutile.engine.rocks", "io.rutile.bench"),
          "software.amazon",
          CLOUD_PACKAGES,
          "com.azure",
          CLOUD_PACKAGES,
          "com.microsoft",
          CLOUD_PACKAGES,
          "com.google.api",
          CLOUD_PACKAGES,
          "com.google.auth",
          CLOUD_PACKAGES,
          "io.netty",
          Set.of("io.rutile.rpc", "io.rutile.client", "io.rutile.bench"),
          "io.grpc",
          Set.of(
              "io.rutile.proto",
              "io.rutile.rpc",
              "io.rutile.client",
              "io.rutile.backup.service",
              "io.rutile.importer.service",
              "io.rutile.cdc.service",
              "io.rutile.server.service",
              "io.rutile.server.node",
              "io.rutile.server.gateway",
              "io.rutile.pd.service",
              "io.rutile.pd.takeover",
              "io.rutile.meta.peer",
              "io.rutile.meta.etcd",
              "io.rutile.store.transport",
              "io.rutile.bench"));

  /** Methods that a simulation cannot control, as owner and name. */
  private static final Set<String> NONDETERMINISM =
      Set.of(
          "java.lang.System.currentTimeMillis",
          "java.lang.System.nanoTime",
          "java.time.Instant.now",
          "java.time.LocalDateTime.now",
          "java.time.ZonedDateTime.now",
          "java.lang.Thread.sleep",
          "java.lang.Math.random",
          "java.util.UUID.randomUUID",
          "java.util.concurrent.ThreadLocalRandom.current",
          "java.security.SecureRandom.<init>");

  /** The clock abstraction, and tools that measure the real world. */
  private static final List<String> MAY_BE_NONDETERMINISTIC =
      List.of("io.rutile.base.clock", "io.rutile.bench", "io.rutile.verify");

  // Nested so that all rules run in one JVM, and the product classes are imported only once.
  @Nested
  class PackageOrder extends PackageOrderRules {}

  @Nested
  class DiscardedFutures extends DiscardedFuturesRules {}

  @Test
  void everyModuleIsInTheTable() {
    Set<String> found = new TreeSet<>();
    for (JavaClass type : ProductClasses.ALL) {
      found.add(module(type.getPackageName()));
    }
    found.remove("verify");
    assertThat(found).hasSizeGreaterThan(8).isSubsetOf(MAY_USE.keySet());
  }

  @Test
  void modulesUseOnlyWhatTheTableAllows() {
    Set<String> violations = new TreeSet<>();
    for (JavaClass type : ProductClasses.ALL) {
      String from = module(type.getPackageName());
      if (from.equals("verify")) {
        continue;
      }
      type.getDirectDependenciesFromSelf()
          .forEach(dependency -> {
            String target = dependency.getTargetClass().getPackageName();
            if (target.startsWith(ROOT)
                && !module(target).equals(from)
                && !MAY_USE.get(from).contains(module(target))) {
              violations.add(type.getName() + " -> " + dependency.getTargetClass().getName());
            }
          });
    }
    assertThat(violations).isEmpty();
  }

  @Test
  void librariesAreUsedOnlyByAllowedPackages() {
    Set<String> violations = new TreeSet<>();
    for (JavaClass type : ProductClasses.ALL) {
      if (type.getPackageName().startsWith("io.rutile.verify")) {
        continue;
      }
      type.getDirectDependenciesFromSelf()
          .forEach(dependency ->
              LIBRARIES.forEach((library, allowed) -> {
                String target = dependency.getTargetClass().getPackageName();
                if (isInPackage(target, library)
                    && allowed.stream().noneMatch(p -> isInPackage(type.getPackageName(), p))) {
                  violations.add(type.getName() + " -> " + library);
                }
              }));
    }
    assertThat(violations).isEmpty();
  }

  @Test
  void clocksSleepAndRandomnessAreNotUsedDirectly() {
    Set<String> violations = new TreeSet<>();
    for (JavaClass type : ProductClasses.ALL) {
      if (MAY_BE_NONDETERMINISTIC.stream().anyMatch(p -> isInPackage(type.getPackageName(), p))) {
        continue;
      }
      for (JavaAccess<?> call : type.getAccessesFromSelf()) {
        String target = call.getTargetOwner().getName() + "." + call.getName();
        if (NONDETERMINISM.contains(target) || isUnseededRandom(call)) {
          violations.add(type.getName() + " calls " + target);
        }
      }
    }
    assertThat(violations).isEmpty();
  }

  @Test
  void formattingIsLocaleIndependent() {
    Set<String> violations = new TreeSet<>();
    for (JavaClass type : ProductClasses.ALL) {
      for (JavaAccess<?> call : type.getAccessesFromSelf()) {
        if (usesDefaultLocale(call)) {
          violations.add(type.getName() + " calls " + call.getTarget().getFullName());
        }
      }
    }
    assertThat(violations).as("calls that Texts.format or Locale.ROOT would replace").isEmpty();
  }

  /** Whether digits or letters of the result depend on the process's default locale. */
  private static boolean usesDefaultLocale(JavaAccess<?> access) {
    if (!(access instanceof JavaMethodCall call)) {
      return false;
    }
    List<String> parameters =
        call.getTarget().getRawParameterTypes().stream().map(JavaClass::getName).toList();
    return switch (call.getTargetOwner().getName() + "." + call.getName()) {
      case "java.lang.String.formatted" -> true;
      case "java.lang.String.toLowerCase", "java.lang.String.toUpperCase" -> parameters.isEmpty();
      case "java.lang.String.format", "java.io.PrintStream.printf", "java.io.PrintWriter.printf" ->
          !parameters.getFirst().equals("java.util.Locale");
      default -> false;
    };
  }

  private static boolean isUnseededRandom(JavaAccess<?> access) {
    return access instanceof JavaConstructorCall call
        && call.getTargetOwner().getName().equals("java.util.Random")
        && call.getTarget().getRawParameterTypes().isEmpty();
  }

  private static String module(String packageName) {
    String rest = packageName.substring(ROOT.length());
    int dot = rest.indexOf('.');
    return dot < 0 ? rest : rest.substring(0, dot);
  }

  private static boolean isInPackage(String packageName, String root) {
    return packageName.equals(root) || packageName.startsWith(root + ".");
  }
}
