package io.rutile.txn.deadlock;

import io.rutile.base.clock.Clock;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.proto.deadlock.WaitForEntry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The wait-for graph of transactions. An edge expires unless it is reported again, so that a
 * vanished waiter cannot cause false deadlocks forever. Expired edges are swept as reports arrive.
 * If the graph is still too large, it is cleared, which only makes deadlocked waiters time out. Not
 * thread-safe.
 */
final class WaitForGraph {
  /**
   * A wait that would close a cycle.
   *
   * @param keyHash the hash of the key that the rejected transaction holds, and that the last
   *     transaction in the chain waits for
   * @param chain the waits from the lock holder back to the rejected transaction
   */
  record Cycle(long keyHash, List<WaitForEntry> chain) {}

  /** One transaction's waits for another: the latest report for each key hash. */
  private static final class Edge {
    private final Map<Long, WaitForEntry> waitsByKeyHash = new LinkedHashMap<>();
    private long reportedNanos;

    WaitForEntry first() {
      return waitsByKeyHash.values().iterator().next();
    }
  }

  /** A step of the search, linked back to its start. */
  private record Step(long txn, @Nullable Step previous, @Nullable Edge via) {}

  /** Bytes of reports between sweeps. A sweep clears the graph if it is still larger than this. */
  static final long SWEEP_BYTES = Math.max(4 << 20, Share.PESSIMISTIC_LOCKS.bytes());

  private static final int WAIT_OVERHEAD_BYTES = 512;

  private final Clock clock;
  private long ttlNanos;
  private long reportedBytes;
  private final Map<Long, Map<Long, Edge>> edges = new HashMap<>();

  WaitForGraph(Clock clock, Duration ttl) {
    this.clock = clock;
    this.ttlNanos = ttl.toNanos();
  }

  void setTtl(Duration ttl) {
    ttlNanos = ttl.toNanos();
  }

  /** Adds the wait, unless it closes a cycle. */
  Optional<Cycle> detect(WaitForEntry wait) {
    reportedBytes += sizeOf(wait);
    if (reportedBytes > SWEEP_BYTES) {
      sweep();
    }
    Edge existing = edges.getOrDefault(wait.getTxn(), Map.of()).get(wait.getWaitForTxn());
    if (existing == null || isExpired(existing)) {
      Optional<Cycle> cycle = search(wait.getTxn(), wait.getWaitForTxn());
      if (cycle.isPresent()) {
        return cycle;
      }
    }
    Edge edge =
        edges
            .computeIfAbsent(wait.getTxn(), txn -> new HashMap<>())
            .computeIfAbsent(wait.getWaitForTxn(), txn -> new Edge());
    edge.waitsByKeyHash.put(wait.getKeyHash(), wait);
    edge.reportedNanos = clock.monotonicNanos();
    return Optional.empty();
  }

  private void sweep() {
    reportedBytes = 0;
    edges.values().forEach(out -> out.values().removeIf(this::isExpired));
    edges.values().removeIf(Map::isEmpty);
    if (bytes() > SWEEP_BYTES) {
      clear();
    }
  }

  long bytes() {
    return edges.values().stream()
        .flatMap(out -> out.values().stream())
        .flatMap(edge -> edge.waitsByKeyHash.values().stream())
        .mapToLong(WaitForGraph::sizeOf)
        .sum();
  }

  private static long sizeOf(WaitForEntry wait) {
    return (long) WAIT_OVERHEAD_BYTES + wait.getSerializedSize();
  }

  /** Searches for a path from {@code holder} to {@code waiter}, dropping expired edges. */
  private Optional<Cycle> search(long waiter, long holder) {
    Deque<Step> queue = new ArrayDeque<>();
    Map<Long, Step> seen = new HashMap<>();
    Step start = new Step(holder, null, null);
    queue.add(start);
    seen.put(holder, start);
    while (!queue.isEmpty()) {
      Step step = queue.remove();
      Map<Long, Edge> out = edges.getOrDefault(step.txn(), new HashMap<>());
      for (Iterator<Map.Entry<Long, Edge>> i = out.entrySet().iterator(); i.hasNext(); ) {
        Map.Entry<Long, Edge> entry = i.next();
        Edge edge = entry.getValue();
        if (isExpired(edge)) {
          i.remove();
          continue;
        }
        Step next = new Step(entry.getKey(), step, edge);
        if (entry.getKey() == waiter) {
          return Optional.of(new Cycle(edge.first().getKeyHash(), chain(next)));
        }
        if (seen.putIfAbsent(entry.getKey(), next) == null) {
          queue.add(next);
        }
      }
      if (out.isEmpty()) {
        edges.remove(step.txn());
      }
    }
    return Optional.empty();
  }

  private static List<WaitForEntry> chain(Step last) {
    List<WaitForEntry> chain = new ArrayList<>();
    Step step = last;
    while (step != null && step.via() != null) {
      chain.add(step.via().first());
      step = step.previous();
    }
    Collections.reverse(chain);
    return chain;
  }

  private boolean isExpired(Edge edge) {
    return clock.monotonicNanos() - edge.reportedNanos > ttlNanos;
  }

  void cleanUpWaitFor(long txn, long waitForTxn, long keyHash) {
    Map<Long, Edge> out = edges.get(txn);
    Edge edge = out == null ? null : out.get(waitForTxn);
    if (out == null || edge == null) {
      return;
    }
    edge.waitsByKeyHash.remove(keyHash);
    if (edge.waitsByKeyHash.isEmpty()) {
      out.remove(waitForTxn);
    }
    if (out.isEmpty()) {
      edges.remove(txn);
    }
  }

  /** Removes all waits of a transaction. */
  void cleanUp(long txn) {
    edges.remove(txn);
  }

  void clear() {
    edges.clear();
  }
}
