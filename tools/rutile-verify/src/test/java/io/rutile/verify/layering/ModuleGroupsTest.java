package io.rutile.verify.layering;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that every module is in one of five group directories, and depends only on the groups that
 * its own allows.
 */
class ModuleGroupsTest {
  private static final Path ROOT = Path.of("../..");
  private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");
  private static final Pattern DEPENDENCY = Pattern.compile("(?s)<dependency>.*?</dependency>");
  private static final Pattern ARTIFACT = Pattern.compile("<artifactId>(rutile-.+)</artifactId>");

  /** For each group, the groups whose modules it may depend on. */
  private static final Map<String, Set<String>> MAY_USE =
      Map.of(
          "lib", Set.of("lib"),
          "clients", Set.of("lib", "clients"),
          "store", Set.of("lib", "store"),
          "pd", Set.of("lib", "pd"),
          "tools", Set.of("lib", "clients", "store", "pd", "tools"));

  /** Servers call each other through the client. */
  private static final Set<String> EXCEPTIONS =
      Set.of(
          "rutile-backup -> rutile-client",
          "rutile-server -> rutile-client",
          "rutile-pd -> rutile-client");

  @Test
  void everyModuleIsInAGroupAndInTheBuild() throws IOException {
    List<Path> modules = modules();
    assertThat(modules).allMatch(module -> MAY_USE.containsKey(group(module)));
    try (Stream<Path> directories = Files.walk(ROOT, 2)) {
      assertThat(
              directories
                  .filter(path -> Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS))
                  .filter(path -> name(path).startsWith("rutile-"))
                  .filter(path -> Files.exists(path.resolve("pom.xml"))))
          .containsExactlyInAnyOrderElementsOf(modules);
    }
  }

  @Test
  void dependenciesStayWithinTheAllowedGroups() throws IOException {
    Map<String, String> groups = new TreeMap<>();
    modules().forEach(module -> groups.put(name(module), group(module)));
    List<String> crossings = new ArrayList<>();
    for (Path module : modules()) {
      for (String dependency : mainDependencies(module)) {
        if (!MAY_USE.get(group(module)).contains(groups.get(dependency))) {
          crossings.add(name(module) + " -> " + dependency);
        }
      }
    }
    assertThat(crossings).containsExactlyInAnyOrderElementsOf(EXCEPTIONS);
  }

  @Test
  void theDistributionIsAtItsDocumentedPath() throws IOException {
    assertThat(ROOT.resolve("rutile-cli").toRealPath())
        .isEqualTo(ROOT.resolve("tools/rutile-cli").toRealPath());
  }

  private static List<Path> modules() throws IOException {
    return MODULE
        .matcher(Files.readString(ROOT.resolve("pom.xml")))
        .results()
        .map(module -> ROOT.resolve(module.group(1)))
        .toList();
  }

  private static List<String> mainDependencies(Path module) throws IOException {
    return DEPENDENCY
        .matcher(Files.readString(module.resolve("pom.xml")))
        .results()
        .map(dependency -> dependency.group())
        .filter(
            dependency -> !dependency.contains("<scope>test") && !dependency.contains("test-jar"))
        .flatMap(dependency -> ARTIFACT.matcher(dependency).results())
        .map(artifact -> artifact.group(1))
        .toList();
  }

  private static String name(Path module) {
    return module.getFileName().toString();
  }

  private static String group(Path module) {
    return name(module.getParent());
  }
}
