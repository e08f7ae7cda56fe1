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
  private static final double MILLIS_PER_SECOND = 1_000.0;
  private static final double NANOS_PER_SECOND = 1_000_000_000.0;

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
    private double requestedRate;
    private long lastRequestNanos;
  }

  private final Map<Long, Slot> slots = new HashMap<>();
  private double fillRate;
  private long burstLimit;

  /** Tokens not yet assigned to a client. */
  private double unassignedTokens;

  private long filledNanos;

  /**
   * @param fillRate tokens per second
   * @param burstLimit the capacity; 0 for one second's tokens, -1 for unlimited, -2 for a bounded
   *     excess over the rate
   */
  TokenBucket(double fillRate, long burstLimit, double tokens, long nowNanos) {
    this.unassignedTokens = tokens;
    this.filledNanos = nowNanos;
    setLimits(fillRate, burstLimit);
  }

  /** Changes the limits, keeping the current tokens. */
  void setLimits(double rate, long burst) {
    boolean moderated = burst == MODERATED;
    fillRate = moderated ? rate + MODERATED_EXCESS : rate;
    burstLimit = moderated ? (long) fillRate : burst;
  }

  Grant acquire(long client, double requested, long periodMillis, long nowNanos) {
    refill(nowNanos);
    if (requested <= 0) {
      removeClient(client);
      return new Grant(0, 0, burstLimit);
    }
    if (burstLimit < 0) {
      return new Grant(requested, 0, burstLimit);
    }
    double periodSeconds = Math.max(1, periodMillis) / MILLIS_PER_SECOND;
    boolean isNew = !slots.containsKey(client);
    Slot slot = slots.computeIfAbsent(client, id -> new Slot());
    double elapsedSeconds =
        isNew
            ? periodSeconds
            : Math.min(periodSeconds, (nowNanos - slot.lastRequestNanos) / NANOS_PER_SECOND);
    slot.lastRequestNanos = nowNanos;
    slot.requestedRate = requested / periodSeconds;
    rebalanceSlots();
    long burst = (long) (burstLimit * slot.rate / fillRate);
    if (requested <= slot.tokens) {
      slot.tokens -= requested;
      return new Grant(requested, 0, burst);
    }
    double available = slot.tokens + slot.rate * periodSeconds;
    double minimum = MIN_RATE_FRACTION * slot.rate * elapsedSeconds;
    double granted = Math.min(requested, Math.max(available, minimum));
    slot.tokens -= granted;
    return new Grant(granted, periodMillis, burst);
  }

  int clients() {
    return slots.size();
  }

  boolean hasClient(long client) {
    return slots.containsKey(client);
  }

  private void removeClient(long client) {
    Slot slot = slots.remove(client);
    if (slot != null) {
      unassignedTokens += slot.tokens;
      rebalanceSlots();
    }
  }

  private void refill(long nowNanos) {
    double seconds = (nowNanos - filledNanos) / NANOS_PER_SECOND;
    filledNanos = nowNanos;
    for (Slot idle : slots.values()) {
      unassignedTokens += nowNanos - idle.lastRequestNanos > IDLE_NANOS ? idle.tokens : 0;
    }
    slots.values().removeIf(slot -> nowNanos - slot.lastRequestNanos > IDLE_NANOS);
    if (slots.isEmpty()) {
      unassignedTokens = Math.min(unassignedTokens + fillRate * seconds, capacity());
      return;
    }
    for (Slot slot : slots.values()) {
      double total = slot.tokens + slot.rate * seconds;
      slot.tokens = Math.min(total, slotCapacity(slot));
      unassignedTokens += total - slot.tokens;
    }
    for (Slot slot : slots.values()) {
      double taken = Math.min(unassignedTokens, slotCapacity(slot) - slot.tokens);
      slot.tokens += taken;
      unassignedTokens -= taken;
    }
    unassignedTokens = 0;
  }

  /** The client's share of the capacity. */
  private double slotCapacity(Slot slot) {
    return capacity() * slot.rate / fillRate;
  }

  private double capacity() {
    return burstLimit > 0 ? burstLimit : fillRate;
  }

  /** Divides the fill rate among the clients, and distributes the unassigned tokens. */
  private void rebalanceSlots() {
    double evenRate = fillRate / Math.max(1, slots.size());
    double spareRate = fillRate;
    double excessDemand = 0;
    for (Slot slot : slots.values()) {
      slot.rate = Math.min(evenRate, slot.requestedRate);
      spareRate -= slot.rate;
      excessDemand += Math.max(0, slot.requestedRate - evenRate);
    }
    for (Slot slot : slots.values()) {
      double extra = Math.max(0, slot.requestedRate - evenRate);
      slot.rate += excessDemand > 0 ? spareRate * extra / excessDemand : spareRate / slots.size();
    }
    for (Slot slot : slots.values()) {
      slot.tokens += unassignedTokens * slot.rate / fillRate;
    }
    unassignedTokens = slots.isEmpty() ? unassignedTokens : 0;
  }

  /** The total balance, which is negative if the clients are in debt. */
  double tokens() {
    double sum = unassignedTokens;
    for (Slot slot : slots.values()) {
      sum += slot.tokens;
    }
    return sum;
  }
}
