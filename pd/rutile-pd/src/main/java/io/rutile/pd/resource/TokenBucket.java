package io.rutile.pd.resource;

import java.util.HashMap;
import java.util.Map;

/**
 * A resource group's token bucket, shared by its clients. Each client gets an equal share of the
 * fill rate, and what one does not need goes to those that want more. A client that requests more
 * than it has borrows what will accrue during its period, to be spent over that period. However
 * large its debt, it still gets half its rate, so that its users never starve.
 *
 * <p>Not thread-safe: guarded by its group.
 */
final class TokenBucket {
  private static final double MILLIS = 1_000.0;
  private static final double NANOS = 1_000_000_000.0;

  /** A client that has been idle for this long loses its slot. */
  private static final long GONE_NANOS = 600_000_000_000L;

  /** The burst limit that marks a group which may exceed its rate by a bounded amount. */
  private static final long MODERATED = -2;

  /** Tokens per second by which such a group may exceed its rate. */
  private static final double MODERATED_EXCESS = 10_000;

  /** The fraction of its rate that a client gets regardless of its debt. */
  private static final double LEAST_PART = 0.5;

  /**
   * Tokens granted to a client.
   *
   * @param trickleMillis the period over which to spend them; 0 for immediately
   * @param burstLimit the most tokens that the client may accumulate
   */
  record Grant(double tokens, long trickleMillis, long burstLimit) {}

  /** One client's share of the bucket. */
  private static final class Part {
    private double tokens;
    private double rate;
    private double wantedRate;
    private long askedNanos;
  }

  private final Map<Long, Part> parts = new HashMap<>();
  private double fillRate;
  private long burstLimit;

  /** Tokens not yet assigned to a client. */
  private double free;

  private long filledNanos;

  /**
   * @param fillRate tokens per second
   * @param burstLimit the capacity; 0 for one second's tokens, -1 for unlimited, -2 for a bounded
   *     excess over the rate
   */
  TokenBucket(double fillRate, long burstLimit, double tokens, long nowNanos) {
    this.free = tokens;
    this.filledNanos = nowNanos;
    change(fillRate, burstLimit);
  }

  /** Changes the limits, keeping the current tokens. */
  void change(double rate, long burst) {
    boolean moderated = burst == MODERATED;
    fillRate = moderated ? rate + MODERATED_EXCESS : rate;
    burstLimit = moderated ? (long) fillRate : burst;
  }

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

  /** The client's share of the capacity. */
  private double room(Part part) {
    return capacity() * part.rate / fillRate;
  }

  private double capacity() {
    return burstLimit > 0 ? burstLimit : fillRate;
  }

  /** Divides the fill rate among the clients, and distributes the unassigned tokens. */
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

  /** The total balance, which is negative if the clients are in debt. */
  double tokens() {
    double sum = free;
    for (Part part : parts.values()) {
      sum += part.tokens;
    }
    return sum;
  }
}
