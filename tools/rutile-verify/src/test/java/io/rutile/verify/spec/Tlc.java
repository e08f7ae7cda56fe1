package io.rutile.verify.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.file.Directories;
import io.rutile.verify.trace.Trace;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tlc2.TLC;

/** Runs the TLA+ model checker in a separate process, with one worker and a small heap. */
final class Tlc {
  static final Path SPECS = Path.of("../../specs");

  private static final String OUTPUT = "output.txt";
  private static final Pattern COUNTS =
      Pattern.compile("(\\d+) states generated, (\\d+) distinct states found");
  private static final Pattern DEPTH = Pattern.compile("state graph search is (\\d+)\\.");
  private static final Pattern VIOLATION =
      Pattern.compile(
          "Error: ((?:Invariant|Action property|Temporal propert|Deadlock|Evaluating inv).*)");
  private static final Pattern TRACE_POSITION = Pattern.compile("/\\\\ (run|step) = (\\d+)");

  /**
   * The result of a TLC run.
   *
   * @param violation the violated property, or null
   * @param output everything that TLC printed
   */
  record Result(
      long distinct, int depth, double seconds, @Nullable String violation, String output) {
    /** The value of a variable in the last state that was printed. */
    int lastValue(String variable) {
      Matcher matcher = TRACE_POSITION.matcher(output);
      int found = 0;
      while (matcher.find()) {
        found = matcher.group(1).equals(variable) ? Integer.parseInt(matcher.group(2)) : found;
      }
      return found;
    }
  }

  private Tlc() {}

  /** Checks a module with the given {@code .cfg} file. */
  static Result check(String module, String settings) {
    return run(module, read(SPECS.resolve(settings)), Map.of());
  }

  /** Checks a module with one rule disabled through its {@code Without} constant. */
  static Result checkWithout(String rule, String module, String settings) {
    String text = read(SPECS.resolve(settings));
    String changed = text.replace("Without = {}", "Without = {\"" + rule + "\"}");
    assertThat(changed).isNotEqualTo(text);
    return run(module, changed, Map.of());
  }

  /** Checks that every trace is a behavior of the specification. */
  static Result validate(String module, List<Trace> traces) {
    String steps =
        traces.stream()
            .map(Trace::toTla)
            .collect(
                Collectors.joining(",\n", "---- MODULE Steps ----\nTraces == <<\n", ">>\n====\n"));
    return run(module, read(SPECS.resolve(module + ".cfg")), Map.of("Steps.tla", steps));
  }

  /** Describes where a trace diverges from the specification; empty if none does. */
  static String describeDivergence(Result result, List<Trace> traces) {
    if (result.violation() == null) {
      return "";
    }
    int run = result.lastValue("run");
    int step = result.lastValue("step");
    Trace trace = traces.get(run - 1);
    List<String> steps = new ArrayList<>();
    for (int i = Math.max(1, step - 10); i <= Math.min(step, trace.size()); i++) {
      steps.add(i + ": " + trace.describe(i));
    }
    return "%s in trace %d at step %d:%n%s"
        .formatted(result.violation(), run, step, String.join("\n", steps));
  }

  private static Result run(String module, String settings, Map<String, String> files) {
    Path directory = null;
    try {
      directory = Files.createTempDirectory("tlc-");
      copySpecifications(directory);
      Files.writeString(directory.resolve(module + ".cfg"), settings);
      for (Map.Entry<String, String> file : files.entrySet()) {
        Files.writeString(directory.resolve(file.getKey()), file.getValue());
      }
      long start = System.nanoTime();
      Process process = start(module, directory);
      try {
        process.waitFor(); // The test's timeout interrupts this.
      } finally {
        process.destroyForcibly();
      }
      String output = read(directory.resolve(OUTPUT));
      return result(output, (System.nanoTime() - start) / 1e9);
    } catch (IOException e) {
      throw new AssertionError(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError(e);
    } finally {
      if (directory != null) {
        Directories.delete(directory);
      }
    }
  }

  private static void copySpecifications(Path directory) throws IOException {
    try (DirectoryStream<Path> modules = Files.newDirectoryStream(SPECS, "*.tla")) {
      for (Path module : modules) {
        Files.copy(module, directory.resolve(module.getFileName()));
      }
    }
  }

  private static Process start(String module, Path directory) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            // Exhaustive checks run long enough to repay the optimizing compiler.
            "-XX:TieredStopAtLevel=" + (module.endsWith("Trace") ? 1 : 4),
            "-Xmx700m",
            "-Djava.io.tmpdir=" + directory.toAbsolutePath(),
            "-cp",
            location(TLC.class) + File.pathSeparator + location(TlcMain.class),
            TlcMain.class.getName(),
            "-workers",
            "1",
            "-nowarning",
            module)
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve(OUTPUT).toFile())
        .start();
  }

  private static String location(Class<?> type) {
    try {
      return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
    } catch (URISyntaxException e) {
      throw new AssertionError(e);
    }
  }

  private static Result result(String output, double seconds) {
    Matcher matcher = VIOLATION.matcher(output);
    boolean found = matcher.find();
    Matcher counts = COUNTS.matcher(output);
    Matcher depth = DEPTH.matcher(output);
    boolean ended = found || output.contains("Model checking completed. No error has been found.");
    assertThat(ended).as("TLC reached a verdict: %s", output).isTrue();
    long distinct = 0;
    while (counts.find()) {
      distinct = Long.parseLong(counts.group(2));
    }
    return new Result(
        distinct,
        depth.find() ? Integer.parseInt(depth.group(1)) : 0,
        seconds,
        found ? matcher.group(1) : null,
        output);
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
