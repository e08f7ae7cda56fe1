package io.rutile.pd.resource;

import java.util.HashMap;
import java.util.Map;

/**
 * Tokens of a group that come in at a steady rate, and are shared by its clients: each has a part
 * of the rate, the same for all, and what some do not need goes to those who want more. Who asks
 * for more than it has gets what will come in during the period that it plans for, to be spent over
 * that period; what it was promised so it owes. However much that is, it goes on with half its
 * rate: none of its users waits for ever.
 *
 * <p>Not thread-safe: guarded by its group.
 */
final class TokenBucket {
  private static final double MILLIS = 1_000.0;
  private static final double NANOS = 1_000_000_000.0;

  /** A client that was silent for so long has no part any more. */
  private static final long GONE_NANOS = 600_000_000_000L;

  /** Burst limit of groups that may go beyond their rate, but not without bound. */
  private static final long MODERATED = -2;

  /** Tokens a second by which such a group may exceed its rate. */
  private static final double MODERATED_EXCESS = 10_000;

  /** Part of its rate that a client gets whatever it owes. */
  private static final double LEAST_PART = 0.5;

  /**
   * What was granted.
   *
   * @param trickleMillis over how long to spend it, 0 for at once
   * @param burstLimit most tokens that the client may gather
   */
  record Grant(double tokens, long trickleMillis, long burstLimit) {}

  /** One client's part. */
  private static final class Part {
    private double tokens;
    private double rate;
    private double wantedRate;
    private long askedNanos;
  }

  private final Map<Long, Part> parts = new HashMap<>();
  private double fillRate;
  private long burstLimit;

  /** Tokens that belong to no client yet. */
  private double free;

  private long filledNanos;

  /**
   * @param fillRate tokens a second
   * @param burstLimit most tokens that gather, 0 for those of a second; -1 for no limit at all, -2
   *     for a bounded excess over the rate
   */
  TokenBucket(double fillRate, long burstLimit, double tokens, long nowNanos) {
    this.free = tokens;
    this.filledNanos = nowNanos;
    change(fillRate, burstLimit);
  }

  /** Goes on with other limits and the tokens that there are. */
  void change(double rate, long burst) {
    boolean moderated = burst == MODERATED;
    fillRate = moderated ? rate + MODERATED_EXCESS : rate;
    burstLimit = moderated ? (long) fillRate : burst;
  }

  /**
   * @param client who asks
   */
  Grant take(long client, double wanted, long periodMillis, long nowNanos) {
    fill(nowNanos);
    if (wanted <= 0) {
      leave(client);
      return new Grant(0, 0, burstLimit);
    }
    if (burstLimit < 0) {
      return new Grant(wanted, 0, burstLimit);
    }
    double periodSeconds = Math.max(1, periodMillis) / MILLIS;
    boolean isNew = !parts.containsKey(client);
    Part part = parts.computeIfAbsent(client, id -> new Part());
    double sinceSeconds =
        isNew ? periodSeconds : Math.min(periodSeconds, (nowNanos - part.askedNanos) / NANOS);
    part.askedNanos = nowNanos;
    part.wantedRate = wanted / periodSeconds;
    share();
    long burst = (long) (burstLimit * part.rate / fillRate);
    if (wanted <= part.tokens) {
      part.tokens -= wanted;
      return new Grant(wanted, 0, burst);
    }
    double coming = part.tokens + part.rate * periodSeconds;
    double least = LEAST_PART * part.rate * sinceSeconds;
    double granted = Math.min(wanted, Math.max(coming, least));
    part.tokens -= granted;
    return new Grant(granted, periodMillis, burst);
  }

  int clients() {
    return parts.size();
  }

  boolean knows(long client) {
    return parts.containsKey(client);
  }

  private void leave(long client) {
    Part part = parts.remove(client);
    if (part != null) {
      free += part.tokens;
      share();
    }
  }

  private void fill(long nowNanos) {
    double seconds = (nowNanos - filledNanos) / NANOS;
    filledNanos = nowNanos;
    for (Part gone : parts.values()) {
      free += nowNanos - gone.askedNanos > GONE_NANOS ? gone.tokens : 0;
    }
    parts.values().removeIf(part -> nowNanos - part.askedNanos > GONE_NANOS);
    if (parts.isEmpty()) {
      free = Math.min(free + fillRate * seconds, capacity());
      return;
    }
    for (Part part : parts.values()) {
      double all = part.tokens + part.rate * seconds;
      part.tokens = Math.min(all, room(part));
      free += all - part.tokens;
    }
    for (Part part : parts.values()) {
      double taken = Math.min(free, room(part) - part.tokens);
      part.tokens += taken;
      free -= taken;
    }
    free = 0;
  }

  /** Most tokens that gather for the client. */
  private double room(Part part) {
    return capacity() * part.rate / fillRate;
  }

  private double capacity() {
    return burstLimit > 0 ? burstLimit : fillRate;
  }

  /** Gives each client its part of the rate, and those that are new what belongs to nobody. */
  private void share() {
    double even = fillRate / Math.max(1, parts.size());
    double left = fillRate;
    double more = 0;
    for (Part part : parts.values()) {
      part.rate = Math.min(even, part.wantedRate);
      left -= part.rate;
      more += Math.max(0, part.wantedRate - even);
    }
    for (Part part : parts.values()) {
      double extra = Math.max(0, part.wantedRate - even);
      part.rate += more > 0 ? left * extra / more : left / parts.size();
    }
    for (Part part : parts.values()) {
      part.tokens += free * part.rate / fillRate;
    }
    free = parts.isEmpty() ? free : 0;
  }

  /** What all clients together could take at once; negative when they owe. */
  double tokens() {
    double sum = free;
    for (Part part : parts.values()) {
      sum += part.tokens;
    }
    return sum;
  }
}
