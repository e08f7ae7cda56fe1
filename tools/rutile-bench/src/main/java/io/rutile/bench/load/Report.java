package io.rutile.bench.load;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import tools.jackson.databind.json.JsonMapper;

/**
 * Formats the results of a benchmark: the measurements of the cluster, of the second cluster if
 * any, and of the baselines, followed by the cluster's ratio to each of the others.
 */
record Report(LoadConfig config, List<Measurement> measurements) {
  String toText() {
    StringBuilder text = new StringBuilder();
    text.append(
        String.format(
            Locale.ROOT,
            "%s %s: %d threads x %d per batch, %d connections, %d-byte values, %d keys %s,"
                + " %d x %d s%n",
            lower(config.mode()),
            lower(config.workload()),
            config.threads(),
            config.batch(),
            config.connections(),
            config.valueBytes(),
            config.keys(),
            lower(config.distribution()),
            config.rounds(),
            config.durationSeconds()));
    if (config.rate() > 0) {
      text.append(
          String.format(
              Locale.ROOT,
              "%d operations per second, latency measured from each scheduled start%n",
              config.rate()));
    }
    if (config.mode() == LoadConfig.Mode.TXN) {
      text.append(
          String.format(
              Locale.ROOT,
              "transactions write %d keys, commit %s%n",
              config.txnKeys(),
              lower(config.commit())));
    }
    text.append(Measurement.tableHeader());
    for (Measurement measurement : measurements) {
      text.append(System.lineSeparator()).append(measurement.toRow());
    }
    ratios()
        .forEach((name, ratio) ->
            text.append(
                String.format(Locale.ROOT, "%ncluster / %-12s %6.1f %%", name, 100 * ratio)));
    if (hasSecondCluster()) {
      text.append(String.format(Locale.ROOT, "%ncluster / beside:"));
      secondClusterRatios()
          .forEach((metric, ratio) ->
              text.append(String.format(Locale.ROOT, "  %s %.2f", metric, ratio)));
    }
    return text.toString();
  }

  String toJson() {
    Map<String, Object> root = new LinkedHashMap<>();
    root.put("config", configMap());
    Map<String, Object> results = new LinkedHashMap<>();
    for (Measurement measurement : measurements) {
      results.put(measurement.name(), measurement.toMap());
    }
    root.put("results", results);
    root.put("ratios", ratios());
    if (hasSecondCluster()) {
      root.put("beside", secondClusterRatios());
    }
    return JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValueAsString(root);
  }

  /** Returns the cluster's throughput relative to each other target's, by name. */
  Map<String, Double> ratios() {
    Map<String, Double> ratios = new LinkedHashMap<>();
    double cluster = measurements.getFirst().perSecond();
    for (Measurement other : measurements.subList(1, measurements.size())) {
      ratios.put(other.name(), cluster / other.perSecond());
    }
    return ratios;
  }

  private boolean hasSecondCluster() {
    return measurements.size() > 1 && measurements.get(1).isCluster();
  }

  /** Returns the cluster's results relative to the second's. For latency, lower is better. */
  private Map<String, Double> secondClusterRatios() {
    Measurement cluster = measurements.getFirst();
    Measurement other = measurements.get(1);
    Map<String, Double> ratios = new LinkedHashMap<>();
    ratios.put("rate", cluster.perSecond() / other.perSecond());
    ratios.put("p50", cluster.latencyMillis(50) / other.latencyMillis(50));
    ratios.put("p99", cluster.latencyMillis(99) / other.latencyMillis(99));
    double server = cluster.serverMicros() / other.serverMicros();
    if (!Double.isNaN(server)) {
      ratios.put("server time", server);
    }
    return ratios;
  }

  private Map<String, Object> configMap() {
    Map<String, Object> map = new LinkedHashMap<>();
    map.put("mode", lower(config.mode()));
    map.put("workload", lower(config.workload()));
    map.put("threads", config.threads());
    map.put("connections", config.connections());
    map.put("batch", config.batch());
    map.put("valueSize", config.valueBytes());
    map.put("keys", config.keys());
    map.put("distribution", lower(config.distribution()));
    map.put("readPercent", config.readPercent());
    map.put("scanLimit", config.scanLimit());
    map.put("txnKeys", config.txnKeys());
    map.put("commit", lower(config.commit()));
    map.put("rate", config.rate());
    map.put("rounds", config.rounds());
    map.put("seconds", config.durationSeconds());
    map.put("seed", config.seed());
    return map;
  }

  private static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
