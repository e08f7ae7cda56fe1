package io.rutile.bench.oltp;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * A store's CPU time, and the serial parts of it, which cannot be spread over more cores.
 *
 * @param serialMicros the CPU time of each serial part, by name: the busiest thread of each pool,
 *     and the time spent holding each lock
 */
record SerialWork(double totalMicros, Map<String, Double> serialMicros) {
  /** The methods that hold each lock, since a profile does not show which locks are held. */
  private static final Map<String, Pattern> LOCKS =
      Map.of(
          "lock: Raft log", Pattern.compile("LogWriter.runOnce|SegmentRaftLog.write"),
          "lock: staging", Pattern.compile("StagedEngine.publish"),
          "lock: lock index", Pattern.compile("LockIndex.update"),
          "lock: RocksDB WAL", Pattern.compile("Write(Group)?ToWAL"),
          "lock: lock waits", Pattern.compile("LockManager[.$]"),
          "lock: dead ranges",
              Pattern.compile(
                  "DeadRangeIndex.(nextWriteNumber|endWrite|truncateRangeAt|invalidate|onReport)"));

  /** Pools whose threads can run any task, so that the busiest one is not a bottleneck. */
  private static final Pattern SHARED_POOLS =
      Pattern.compile("GC Thread|G1 |rocksdb|read-|query-|scheduler-|ForkJoin");

  /**
   * Computes the work between two readings of a store's threads.
   *
   * @param profile the collapsed stacks of the same interval
   */
  static SerialWork between(
      Map<String, ThreadUsage> before, Map<String, ThreadUsage> after, List<String> profile) {
    Map<String, Double> serialMicros = new HashMap<>();
    double total = 0;
    for (Map.Entry<String, ThreadUsage> entry : after.entrySet()) {
      ThreadUsage thread = entry.getValue();
      ThreadUsage previous = before.get(entry.getKey());
      double used =
          thread.isJit() ? 0 : thread.cpuMicros() - (previous == null ? 0 : previous.cpuMicros());
      total += used;
      if (!SHARED_POOLS.matcher(thread.name()).lookingAt()) {
        serialMicros.merge("thread: " + thread.name().replaceAll("[-\\d]+$", ""), used, Math::max);
      }
    }
    double perSample = total / Math.max(1, samples(profile, stack -> !stack.contains("Compile")));
    LOCKS.forEach((lock, methods) ->
        serialMicros.put(lock, perSample * samples(profile, methods.asPredicate())));
    return new SerialWork(total, serialMicros);
  }

  private static long samples(List<String> profile, Predicate<String> filter) {
    return profile.stream()
        .filter(filter)
        .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  SerialWork plus(SerialWork other) {
    Map<String, Double> sum = new HashMap<>(serialMicros);
    other.serialMicros.forEach((name, used) -> sum.merge(name, used, Double::sum));
    return new SerialWork(totalMicros + other.totalMicros, sum);
  }

  /**
   * Formats the serial parts that exceed half a percent of the total, largest first, followed by
   * the number of cores at which the largest part becomes the bottleneck.
   */
  List<String> report(long transactions) {
    List<String> lines = new ArrayList<>();
    lines.add(row("all threads", totalMicros, transactions));
    serialMicros.entrySet().stream()
        .filter(entry -> entry.getValue() >= totalMicros / 200)
        .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
        .forEach(entry -> lines.add(row(entry.getKey(), entry.getValue(), transactions)));
    lines.add(
        String.format(
            Locale.ROOT,
            "estimated ceiling: %.0f cores",
            totalMicros / Collections.max(serialMicros.values())));
    return lines;
  }

  private String row(String name, double used, long transactions) {
    return String.format(
        Locale.ROOT,
        "%-26s %9.1f us/txn %5.1f%%",
        name,
        used / transactions,
        100 * used / totalMicros);
  }
}
