package io.rutile.bench.oltp;

import io.rutile.base.text.Texts;
import io.rutile.bench.oltp.ClusterUnderTest.Round;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** Formats the rounds of one load as table rows of medians. */
final class Comparison {
  private static final String COLUMNS = "%-13s %-12s %8s %8s %7s %9s %9s %10s %10s  %s";

  static final String HEADER =
      Texts.format(
          COLUMNS,
          "load",
          "cluster",
          "txn/s",
          "CPU us",
          "JIT us",
          "switches",
          "I/O calls",
          "allocated",
          "written",
          "first's CPU / this CPU");

  private Comparison() {}

  /** Formats one cluster's row, comparing its CPU time with the baseline's round by round. */
  static String row(SysbenchWorkload load, String name, List<Round> rounds, List<Round> baseline) {
    double[] ratios =
        IntStream.range(0, rounds.size())
            .mapToDouble(i ->
                baseline.get(i).perTransaction().cpuMicros()
                    / rounds.get(i).perTransaction().cpuMicros())
            .sorted()
            .toArray();
    return Texts.format(
        COLUMNS,
        load.name().toLowerCase(Locale.ROOT),
        name,
        number(0, median(rounds.stream().mapToDouble(Round::perSecond))),
        cost(0, rounds, Cost::cpuMicros),
        cost(0, rounds, Cost::jitMicros),
        cost(1, rounds, Cost::contextSwitches),
        cost(1, rounds, Cost::systemCalls),
        cost(0, rounds, Cost::allocatedBytes),
        cost(0, rounds, Cost::writtenBytes),
        Texts.format(
            "%s (%s to %s)",
            number(2, median(DoubleStream.of(ratios))),
            number(2, ratios[0]),
            number(2, ratios[ratios.length - 1])));
  }

  private static String cost(int decimals, List<Round> rounds, ToDoubleFunction<Cost> metric) {
    return number(decimals, median(rounds.stream().map(Round::perTransaction).mapToDouble(metric)));
  }

  private static double median(DoubleStream values) {
    double[] sorted = values.sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  private static String number(int decimals, double value) {
    return Double.isFinite(value) ? Texts.format("%." + decimals + "f", value) : "-";
  }
}
