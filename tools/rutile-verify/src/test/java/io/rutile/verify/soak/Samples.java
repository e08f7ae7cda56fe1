package io.rutile.verify.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A run's measurements by quarter, also appended to a file as they are taken. Owned by: the test
 * thread.
 */
final class Samples {
  private record Sample(double seconds, String source, String measure, double value) {}

  private final Path file;
  private final Duration duration;
  private final long startNanos = System.nanoTime();
  private final List<Sample> samples = new ArrayList<>();

  Samples(Path file, Duration duration) {
    this.file = file;
    this.duration = duration;
  }

  Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  void add(String source, String measure, double value) throws IOException {
    double seconds = elapsed().toMillis() / 1e3;
    samples.add(new Sample(seconds, source, measure, value));
    Files.writeString(
        file,
        String.format(Locale.ROOT, "%.1f\t%s\t%s\t%.3f%n", seconds, source, measure, value),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  /** The mean of a gauge. Quarters count from 1. */
  double mean(String source, String measure, int quarter) {
    return select(source, measure, quarter).stream()
        .mapToDouble(Sample::value)
        .average()
        .orElseThrow();
  }

  /** The increase of a counter per second. */
  double rate(String source, String measure, int quarter) {
    List<Sample> found = select(source, measure, quarter);
    return (found.getLast().value() - found.getFirst().value())
        / (found.getLast().seconds() - found.getFirst().seconds());
  }

  private List<Sample> select(String source, String measure, int quarter) {
    List<Sample> found =
        samples.stream()
            .filter(sample -> sample.source().equals(source) && sample.measure().equals(measure))
            .filter(sample -> (int) (4 * sample.seconds() / duration.toSeconds()) + 1 == quarter)
            .toList();
    if (found.isEmpty()) {
      throw new AssertionError(
          "quarter " + quarter + " has no sample of " + source + "'s " + measure);
    }
    return found;
  }
}
