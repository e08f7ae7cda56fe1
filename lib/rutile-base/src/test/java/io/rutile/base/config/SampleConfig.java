package io.rutile.base.config;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A configuration with every kind of setting. */
record SampleConfig(
    @Setting(about = "Where data lives.", byDefault = "./") String dataDir,
    Net net,
    @Setting(about = "An arbitrary count.", byDefault = "7", min = "1", max = "100", online = true)
        int counter,
    @Setting(
            about = "The format version.",
            byDefault = "1",
            oneOf = {"1", "2"})
        int version,
    @Section(value = "near", defaults = "size=2KB") CacheLimits near,
    @Section("far") CacheLimits far) {

  record Net(
      @Setting(
              about = "The largest message.",
              byDefault = "10MB",
              min = "1KB",
              max = "1GB",
              online = true)
          ReadableSize maxMessage,
      @Setting(about = "When to ping.", byDefault = "10s", max = "1h") ReadableDuration keepAlive,
      @Setting(
              about = "Message compression.",
              byDefault = "none",
              oneOf = {"none", "gzip"})
          String compression,
      Limits limits,
      @Setting(about = "Location labels.") Map<String, String> labels,
      @Setting(about = "Peer addresses.", byDefault = "127.0.0.1:2379") List<String> endpoints) {}

  record Limits(
      @Setting(about = "Number of worker threads.", derived = true, min = "1")
          @Nullable Integer threads,
      @Setting(about = "The lower limit.", byDefault = "5") long low,
      @Setting(about = "The upper limit.", byDefault = "10", online = true) long high,
      @Setting(about = "A ratio.", byDefault = "0.5") double ratio,
      @Setting(about = "Only for tests.", byDefault = "false", internal = true) boolean secret) {
    Limits {
      if (low > high) {
        throw new IllegalArgumentException("low = " + low + " must not be above high = " + high);
      }
    }
  }

  /** Uses plain types instead of the readable units. */
  record CacheLimits(
      @Setting(key = "size", about = "Maximum size.", byDefault = "1KB", bytes = true) long bytes,
      @Setting(about = "Maximum age.", byDefault = "1s", alsoMillis = true) Duration age) {}

  static SampleConfig defaults() {
    return ConfigRecords.defaults(SampleConfig.class);
  }

  static ConfigMapper<SampleConfig> mapper(OtherKeys others) {
    return new ConfigMapper<>(SampleConfig.class, others);
  }
}
