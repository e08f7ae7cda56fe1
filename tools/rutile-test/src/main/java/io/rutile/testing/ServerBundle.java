package io.rutile.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The server files that {@code src/packaging/BundleServer.java} packs into this library's jar: the
 * jars, the JVM options, {@code find-jdk} and an AOT cache. The cache is valid only for the JDK
 * that built it; any other JDK ignores it and starts more slowly.
 */
final class ServerBundle {
  static final String MAIN_CLASS = "io.rutile.cli.TestClusterServer";

  private static final String RESOURCES = "server/";

  /**
   * The modification time to set on the jars. The JVM rejects an AOT cache unless the jars have the
   * same times as when it was built.
   */
  private static final FileTime JAR_TIME = FileTime.fromMillis(1_000_000_000_000L);

  private ServerBundle() {}

  /** Unpacks the bundle and returns the command that starts a server, without its arguments. */
  static List<String> unpack(Path directory) throws IOException {
    List<String> names;
    try (InputStream index = open("index")) {
      names = new String(index.readAllBytes(), UTF_8).lines().toList();
    }
    Files.createDirectories(directory);
    try {
      names.parallelStream().forEach(name -> copy(name, directory.resolve(name)));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    List<String> command = new ArrayList<>();
    command.add(ServerJava.find(directory.resolve("find-jdk")).toString());
    command.addAll(Files.readAllLines(directory.resolve("jvm.options")));
    command.add("-XX:AOTCache=" + directory.resolve("start.aot"));
    // Keep temporary files in the cluster's directory, because a killed server cannot delete the
    // native libraries that it has unpacked.
    command.add("-Djava.io.tmpdir=" + directory);
    String extra = System.getenv().getOrDefault("RUTILE_JAVA_OPTS", "").strip();
    if (!extra.isEmpty()) {
      command.addAll(List.of(extra.split("\\s+")));
    }
    command.addAll(List.of("-cp", classPath(directory, names), MAIN_CLASS));
    return command;
  }

  private static String classPath(Path directory, List<String> names) {
    return names.stream()
        .filter(name -> name.endsWith(".jar"))
        .map(name -> directory.resolve(name).toString())
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static void copy(String name, Path target) {
    try (InputStream content = open(name)) {
      Files.copy(content, target);
      Files.setLastModifiedTime(target, JAR_TIME);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static InputStream open(String name) {
    InputStream content = ServerBundle.class.getResourceAsStream(RESOURCES + name);
    if (content == null) {
      throw new TestClusterException(
          "this build of rutile-test does not contain the server (its file \""
              + name
              + "\" is missing): use the jar that ./mvnw -Pquick -DskipTests install creates");
    }
    return content;
  }
}
