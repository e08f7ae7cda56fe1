package io.rutile.pd.resource;

import java.util.HashMap;
import java.util.Map;

/**
 * A resource group's token bucket, shared by its clients. Each client gets an equal share of the
 * fill rate, and unused shares go to the clients that request more. A client that requests more
 * tokens than it has borrows those that will accrue during its request period, and must spend them
 * over that period. Regardless of its debt, it still gets half its rate, so that its users never
 * starve.
 *
 * <p>Not thread-safe: guarded by its group.
 */
final class TokenBucket {
  private static final double MILLIS = 1_000.0;
  private static final double NANOS = 1_000_000_000.0;

  /** A client that has been idle for this long loses its slot. */
  private static final long IDLE_NANOS = 600_000_000_000L;

  /** The burst limit that marks a group which may exceed its rate by a bounded amount. */
  private static final long MODERATED = -2;

  /** Tokens per second by which a moderated group may exceed its rate. */
  private static final double MODERATED_EXCESS = 10_000;

  /** The fraction of its rate that a client gets regardless of its debt. */
  private static final double MIN_RATE_FRACTION = 0.5;

  /**
   * Tokens granted to a client.
   *
   * @param trickleMillis the period over which to spend the tokens, or 0 to spend them immediately
   * @param burstLimit the maximum number of tokens that the client may accumulate
   */
  record Grant(double tokens, long trickleMillis, long burstLimit) {}

  /** One client's share of the bucket. */
  private static final class Slot {
    private double tokens;
    private double rate;
    private double wantedRate;
    private long lastRequestNanos;
  }

  private final Map<Long, Slot> slots = new HashMap<>();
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
    boolean isNew = !slots.containsKey(client);
    Slot slot = slots.computeIfAbsent(client, id -> new Slot());
    double sinceSeconds =
        isNew ? periodSeconds : Math.min(periodSeconds, (nowNanos - slot.lastRequestNanos) / NANOS);
    slot.lastRequestNanos = nowNanos;
    slot.wantedRate = wanted / periodSeconds;
    share();
    long burst = (long) (burstLimit * slot.rate / fillRate);
    if (wanted <= slot.tokens) {
      slot.tokens -= wanted;
      return new Grant(wanted, 0, burst);
    }
    double available = slot.tokens + slot.rate * periodSeconds;
    double least = MIN_RATE_FRACTION * slot.rate * sinceSeconds;
    double granted = Math.min(wanted, Math.max(available, least));
    slot.tokens -= granted;
    return new Grant(granted, periodMillis, burst);
  }

  int clients() {
    return slots.size();
  }

  boolean hasClient(long client) {
    return slots.containsKey(client);
  }

  private void leave(long client) {
    Slot slot = slots.remove(client);
    if (slot != null) {
      free += slot.tokens;
      share();
    }
  }

  private void fill(long nowNanos) {
    double seconds = (nowNanos - filledNanos) / NANOS;
    filledNanos = nowNanos;
    for (Slot gone : slots.values()) {
      free += nowNanos - gone.lastRequestNanos > IDLE_NANOS ? gone.tokens : 0;
    }
    slots.values().removeIf(slot -> nowNanos - slot.lastRequestNanos > IDLE_NANOS);
    if (slots.isEmpty()) {
      free = Math.min(free + fillRate * seconds, capacity());
      return;
    }
    for (Slot slot : slots.values()) {
      double all = slot.tokens + slot.rate * seconds;
      slot.tokens = Math.min(all, room(slot));
      free += all - slot.tokens;
    }
    for (Slot slot : slots.values()) {
      double taken = Math.min(free, room(slot) - slot.tokens);
      slot.tokens += taken;
      free -= taken;
    }
    free = 0;
  }

  /** The client's share of the capacity. */
  private double room(Slot slot) {
    return capacity() * slot.rate / fillRate;
  }

  private double capacity() {
    return burstLimit > 0 ? burstLimit : fillRate;
  }

  /** Divides the fill rate among the clients, and distributes the unassigned tokens. */
  private void share() {
    double even = fillRate / Math.max(1, slots.size());
    double left = fillRate;
    double more = 0;
    for (Slot slot : slots.values()) {
      slot.rate = Math.min(even, slot.wantedRate);
      left -= slot.rate;
      more += Math.max(0, slot.wantedRate - even);
    }
    for (Slot slot : slots.values()) {
      double extra = Math.max(0, slot.wantedRate - even);
      slot.rate += more > 0 ? left * extra / more : left / slots.size();
    }
    for (Slot slot : slots.values()) {
      slot.tokens += free * slot.rate / fillRate;
    }
    free = slots.isEmpty() ? free : 0;
  }

  /** The total balance, which is negative if the clients are in debt. */
  double tokens() {
    double sum = free;
    for (Slot slot : slots.values()) {
      sum += slot.tokens;
    }
    return sum;
  }
}
