package io.rutile.pd.schedule.schedulers;

import io.rutile.base.config.ReadableDuration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A job that balances key ranges once. It is stored in PD's JSON format.
 *
 * @param rule {@code leader-scatter}, {@code peer-scatter} or {@code learner-scatter}
 * @param engine {@code tikv} or {@code tiflash}
 * @param alias the user's name for the job
 * @param status {@code pending}, {@code running}, {@code finished} or {@code cancelled}
 * @param started the start time, or null if the job has not started
 * @param ended the end time, or null if the job has not ended
 */
record RangeJob(
    long id,
    String rule,
    String engine,
    long timeoutNanos,
    KeyRanges ranges,
    String alias,
    String status,
    Instant created,
    @Nullable Instant started,
    @Nullable Instant ended) {
  static final String LEADERS = "leader-scatter";
  static final String PEERS = "peer-scatter";
  static final String LEARNERS = "learner-scatter";
  static final String PENDING = "pending";
  static final String RUNNING = "running";
  static final String FINISHED = "finished";
  static final String CANCELLED = "cancelled";

  /**
   * Creates a job from a request.
   *
   * @throws SchedulerException if a field is missing or invalid
   */
  static RangeJob create(long id, Map<String, ?> input, KeyRanges ranges, Instant now) {
    String timeout = input.containsKey("timeout") ? text(input, "timeout") : "30m";
    long nanos;
    try {
      nanos = ReadableDuration.parse(timeout).duration().toNanos();
    } catch (IllegalArgumentException e) {
      throw new SchedulerException("timeout:" + timeout + " is invalid");
    }
    if (nanos <= 0) {
      throw new SchedulerException("timeout must be positive");
    }
    return new RangeJob(
        id,
        oneOf(input, "rule", List.of(LEADERS, LEARNERS, PEERS)),
        oneOf(input, "engine", List.of("tikv", "tiflash")),
        nanos,
        ranges,
        text(input, "alias"),
        PENDING,
        now,
        null,
        null);
  }

  private static String text(Map<String, ?> input, String key) {
    if (input.get(key) instanceof String text && !text.isEmpty()) {
      return text;
    }
    throw new SchedulerException(key + " is required and must be a string");
  }

  private static String oneOf(Map<String, ?> input, String key, List<String> allowed) {
    String text = text(input, key);
    if (!allowed.contains(text)) {
      throw new SchedulerException(
          key + ":" + text + " must be one of " + String.join(", ", allowed));
    }
    return text;
  }

  static RangeJob parse(Map<?, ?> json) {
    return new RangeJob(
        number(json, "job-id"),
        String.valueOf(json.get("rule")),
        String.valueOf(json.get("engine")),
        number(json, "timeout"),
        KeyRanges.parse(json.get("ranges")),
        String.valueOf(json.get("alias")),
        String.valueOf(json.get("status")),
        Instant.parse(String.valueOf(json.get("create"))),
        instant(json.get("start")),
        instant(json.get("finish")));
  }

  private static long number(Map<?, ?> json, String key) {
    return Long.parseLong(String.valueOf(json.get(key)));
  }

  private static @Nullable Instant instant(@Nullable Object text) {
    return text == null ? null : Instant.parse(text.toString());
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("job-id", id);
    json.put("rule", rule);
    json.put("engine", engine);
    json.put("timeout", timeoutNanos);
    json.put("ranges", ranges.toJson());
    json.put("alias", alias);
    if (started != null) {
      json.put("start", started.toString());
    }
    if (ended != null) {
      json.put("finish", ended.toString());
    }
    json.put("create", created.toString());
    json.put("status", status);
    return json;
  }

  boolean hasEnded() {
    return status.equals(FINISHED) || status.equals(CANCELLED);
  }

  RangeJob withStarted(Instant now) {
    return new RangeJob(id, rule, engine, timeoutNanos, ranges, alias, RUNNING, created, now, null);
  }

  RangeJob withEnded(String endStatus, Instant now) {
    Instant start = started == null ? now : started;
    return new RangeJob(
        id, rule, engine, timeoutNanos, ranges, alias, endStatus, created, start, now);
  }
}
