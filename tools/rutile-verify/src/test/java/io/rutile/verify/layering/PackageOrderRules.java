package io.rutile.verify.layering;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks that package dependencies are acyclic, and that the store's packages respect their
 * layering.
 */
abstract class PackageOrderRules {
  private static final String STORE = "io.rutile.store";

  /** The store's packages by level. A package may use those of earlier levels. */
  private static final List<Set<String>> STORE_LEVELS =
      List.of(
          Set.of(".settings", ".agent", ".disk"),
          Set.of(".region", ".liveness"),
          Set.of(".pd", ".snapshot", ".heal"),
          Set.of(".read", ".transport"),
          Set.of(".apply"),
          Set.of(".peer.api"),
          Set.of(".peer.log"),
          Set.of(".peer.leadership"),
          Set.of(".peer.request"),
          Set.of(".peer.admin"),
          Set.of(".peer.repair"),
          Set.of(".peer"),
          Set.of(".loop"),
          Set.of("", ".repair"));

  @Test
  void packagesHaveNoCycles() {
    PackageGraph graph = new PackageGraph();
    for (JavaClass type : ProductClasses.ALL) {
      for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
        JavaClass target = dependency.getTargetClass();
        if (target.getPackageName().startsWith("io.rutile.")) {
          graph.add(
              type.getPackageName(),
              type.getSimpleName(),
              target.getPackageName(),
              target.getSimpleName());
        }
      }
    }
    assertThat(graph.cycles()).isEmpty();
  }

  @Test
  void aCycleIsReportedWithItsClasses() {
    PackageGraph graph = new PackageGraph();
    graph.add("app", "Main", "http", "Server");
    graph.add("http", "Server", "http", "Router");
    graph.add("http", "Server", "rpc", "StartException");
    graph.add("rpc", "OnePort", "http", "Router");
    graph.add("rpc", "OnePort", "tls", "Keys");
    assertThat(graph.cycles())
        .containsExactly(
            """
            package cycle
              http -> rpc: Server uses StartException
              rpc -> http: OnePort uses Router\
            """);
  }

  @Test
  void packagesOfTheStoreUseOnlyLowerLevels() {
    Map<String, Integer> levels = new HashMap<>();
    for (int i = 0; i < STORE_LEVELS.size(); i++) {
      for (String name : STORE_LEVELS.get(i)) {
        levels.put(STORE + name, i);
      }
    }
    Set<String> found = new TreeSet<>();
    Set<String> violations = new TreeSet<>();
    for (JavaClass type : ProductClasses.ALL) {
      String from = type.getPackageName();
      if (!from.equals(STORE) && !from.startsWith(STORE + ".")) {
        continue;
      }
      found.add(from);
      for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
        String to = dependency.getTargetClass().getPackageName();
        if (!to.equals(from)
            && levels.containsKey(to)
            && levels.get(to) >= levels.getOrDefault(from, 0)) {
          violations.add(type.getName() + " -> " + dependency.getTargetClass().getName());
        }
      }
    }
    assertThat(found).as("packages with a level").isEqualTo(new TreeSet<>(levels.keySet()));
    assertThat(violations).isEmpty();
  }
}
