package io.rutile.server.metrics;

import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.ReadableSize;
import io.rutile.base.metric.Readings;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Exports the numeric settings of {@code raftstore}, {@code rocksdb}, {@code storage.io-rate-limit}
 * and {@code storage.flow-control} under TiKV's metric names, so that dashboards show when one
 * changed.
 *
 * @param values all settings by key
 */
public record SettingMetrics(Supplier<Map<String, @Nullable Object>> values) implements Readings {
  private static final double MILLIS_PER_SECOND = 1e3;

  @Override
  public void read(Sink sink) {
    values
        .get()
        .forEach((key, value) -> {
          Double number = number(value);
          int dot = key.lastIndexOf('.');
          if (number == null || dot < 0) {
            return;
          }
          String section = key.substring(0, dot);
          Map<String, String> labels = new TreeMap<>();
          labels.put("name", key.substring(dot + 1).replace('-', '_'));
          switch (section) {
            case "raftstore" -> sink.put("tikv_config_raftstore", labels, number);
            case "rocksdb" -> sink.put("tikv_config_rocksdb_db", labels, number);
            case "storage.io-rate-limit" ->
                sink.put("tikv_rate_limiter_max_bytes_per_sec", Map.of("type", "all"), number);
            case "storage.flow-control" -> sink.put("tikv_config_flow_control", labels, number);
            case "rocksdb.defaultcf", "rocksdb.writecf", "rocksdb.lockcf", "rocksdb.raftcf" -> {
              labels.put("cf", section.substring("rocksdb.".length(), section.length() - 2));
              sink.put("tikv_config_rocksdb_cf", labels, number);
              sink.put("tikv_config_rocksdb", labels, number); // For TiKV 5 dashboards.
            }
            default -> {}
          }
        });
  }

  private static @Nullable Double number(@Nullable Object value) {
    return switch (value) {
      case ReadableSize size -> (double) size.bytes();
      case ReadableDuration duration -> duration.toMillis() / MILLIS_PER_SECOND;
      case Boolean flag -> flag ? 1.0 : 0.0;
      case Number number -> number.doubleValue();
      case null, default -> null;
    };
  }
}
