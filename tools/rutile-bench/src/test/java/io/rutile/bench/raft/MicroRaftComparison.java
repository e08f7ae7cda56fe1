package io.rutile.bench.raft;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Benchmarks replication against MicroRaft: {@code bin/bench-class
 * io.rutile.bench.raft.MicroRaftComparison [PAIRS]}. Each runs in its own process with the same JVM
 * options, log and load. Their runs are interleaved, a few seconds each, so that a change in the
 * machine's speed affects both; the result is the median ratio of adjacent runs. Two processes of
 * one build differ by up to 10%, so PAIRS repeats the comparison with fresh processes.
 */
final class MicroRaftComparison {
  private static final int WARM_UP_SECONDS = 10;
  private static final int TURN_SECONDS = 3;
  private static final int TURNS = 9;

  /** Median throughputs, in writes per second, and the median ratio of adjacent runs. */
  private record Measured(double ours, double theirs, double ratio) {}

  private MicroRaftComparison() {}

  static void main(String[] args) throws IOException {
    int pairs = args.length == 0 ? 1 : Integer.parseInt(args[0]);
    for (int regions : new int[] {1, 16, 128, 512}) {
      for (int pair = 0; pair < pairs; pair++) {
        Measured measured = measure(regions);
        System.out.printf(
            Locale.ROOT,
            "replication regions=%d rutile=%.0f microraft=%.0f ratio=%.2f%n",
            regions,
            measured.ours(),
            measured.theirs(),
            measured.ratio());
      }
    }
  }

  private static Measured measure(int regions) throws IOException {
    List<Double> ours = new ArrayList<>();
    List<Double> theirs = new ArrayList<>();
    List<Double> ratios = new ArrayList<>();
    try (Side rutile = new Side("rutile", regions);
        Side microRaft = new Side("microraft", regions)) {
      rutile.warmUp();
      microRaft.warmUp();
      for (int turn = 0; turn < TURNS; turn++) {
        ours.add(rutile.load(TURN_SECONDS));
        theirs.add(microRaft.load(TURN_SECONDS));
        ratios.add(ours.getLast() / theirs.getLast());
      }
    }
    return new Measured(median(ours), median(theirs), median(ratios));
  }

  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }

  /** A {@link ReplicationProcess}. */
  private static final class Side implements AutoCloseable {
    private final Process process;
    private final PrintWriter orders;
    private final BufferedReader answers;

    Side(String name, int regions) throws IOException {
      process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xms512m",
                  "-Xmx512m",
                  "-XX:+AlwaysPreTouch",
                  "-XX:+UseTransparentHugePages",
                  "-XX:+UseSerialGC",
                  "-XX:+UseCompactObjectHeaders",
                  "--enable-native-access=ALL-UNNAMED",
                  "--sun-misc-unsafe-memory-access=allow",
                  "-cp",
                  System.getProperty("java.class.path"),
                  ReplicationProcess.class.getName(),
                  name,
                  Integer.toString(regions))
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      orders = new PrintWriter(process.outputWriter(StandardCharsets.US_ASCII), true);
      answers = process.inputReader(StandardCharsets.US_ASCII);
      if (!"ready".equals(answers.readLine())) {
        throw new IOException(name + " failed to start");
      }
    }

    /**
     * Loads until three times in a row brought hardly more. With many regions the compiler needs
     * half a minute for that on a fast machine and two minutes on a slow one.
     */
    void warmUp() throws IOException {
      double best = 0;
      int worse = 0;
      while (worse < 3) {
        double rate = load(WARM_UP_SECONDS);
        worse = rate > 1.03 * best ? 0 : worse + 1;
        best = Math.max(best, rate);
      }
    }

    /** Writes a second. */
    double load(int seconds) throws IOException {
      orders.println(seconds);
      return Double.parseDouble(
          answers.readLine().replaceFirst(".* writesPerSecond=(\\d+) .*", "$1"));
    }

    @Override
    public void close() {
      orders.close(); // it ends with its input
      try {
        process.waitFor();
      } catch (InterruptedException e) {
        process.destroyForcibly();
        Thread.currentThread().interrupt();
      }
    }
  }
}
