package io.rutile.verify.check;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Decides serializability by searching the graph of write-write, write-read and read-write
 * dependencies for cycles. A scan counts as a read of every key in its range that any transaction
 * writes, whether or not it existed.
 *
 * <p>Timestamps give the order of a key's versions and the version that a read saw; {@link
 * TimestampReplayChecker} checks them against the values. Every cycle has an edge that points
 * backwards in timestamp order, so only those edges start a search.
 */
public final class DependencyChecker {
  /** A read of the newest version of a key at or below a timestamp. */
  public record Read(String key, long timestamp, boolean found) {}

  /**
   * A committed transaction.
   *
   * @param timestamp the transaction's commit ts, or its start ts if it has none
   */
  public record Node(long timestamp, List<Read> reads, Set<String> writes) {}

  /** The reason why one transaction must precede another. */
  public enum Dependency {
    WRITE_WRITE,
    WRITE_READ,
    READ_WRITE,
    /** The first transaction found no value, and the second wrote the key. */
    ABSENT_WRITE
  }

  /** The kinds of cycle. Snapshot isolation allows the first two. */
  public enum Anomaly {
    WRITE_SKEW,
    PHANTOM,
    OTHER
  }

  /** A dependency between two transactions, which are numbered in timestamp order. */
  public record Edge(int from, int to, Dependency dependency, String key) {}

  /** A shortest cycle through one edge. */
  public record Cycle(Anomaly anomaly, List<Edge> edges, List<Node> transactions) {}

  private final List<Node> nodes;
  private final List<List<Edge>> outgoing = new ArrayList<>();

  /** The writers of each key, keyed by commit ts. */
  private final Map<String, TreeMap<Long, Integer>> versions = new HashMap<>();

  private DependencyChecker(Collection<Node> history) {
    nodes = history.stream().sorted(Comparator.comparingLong(Node::timestamp)).toList();
    nodes.forEach(_ -> outgoing.add(new ArrayList<>()));
    for (int node = 0; node < nodes.size(); node++) {
      for (String key : nodes.get(node).writes()) {
        addWrite(node, key);
      }
    }
    for (int node = 0; node < nodes.size(); node++) {
      for (Read read : nodes.get(node).reads()) {
        addRead(node, read);
      }
    }
  }

  /** Returns the cycles, which are found lazily. A serializable history has none. */
  public static Stream<Cycle> cycles(Collection<Node> history) {
    DependencyChecker graph = new DependencyChecker(history);
    return graph.outgoing.stream()
        .flatMap(List::stream)
        .filter(edge -> edge.to() < edge.from())
        .flatMap(edge -> graph.cycleThrough(edge).stream());
  }

  private void addWrite(int node, String key) {
    TreeMap<Long, Integer> writers = versions.computeIfAbsent(key, _ -> new TreeMap<>());
    if (!writers.isEmpty()) {
      link(writers.lastEntry().getValue(), node, Dependency.WRITE_WRITE, key);
    }
    writers.put(nodes.get(node).timestamp(), node);
  }

  private void addRead(int node, Read read) {
    TreeMap<Long, Integer> writers = versions.getOrDefault(read.key(), new TreeMap<>());
    Map.Entry<Long, Integer> readVersion = writers.floorEntry(read.timestamp());
    if (readVersion != null) {
      link(readVersion.getValue(), node, Dependency.WRITE_READ, read.key());
    }
    Map.Entry<Long, Integer> nextVersion = writers.higherEntry(read.timestamp());
    if (nextVersion != null) {
      Dependency dependency = read.found() ? Dependency.READ_WRITE : Dependency.ABSENT_WRITE;
      link(node, nextVersion.getValue(), dependency, read.key());
    }
  }

  private void link(int from, int to, Dependency dependency, String key) {
    if (from != to) {
      outgoing.get(from).add(new Edge(from, to, dependency, key));
    }
  }

  private Optional<Cycle> cycleThrough(Edge first) {
    Map<Integer, Edge> reachedBy = new HashMap<>(Map.of(first.to(), first));
    Queue<Integer> frontier = new ArrayDeque<>(List.of(first.to()));
    while (!frontier.isEmpty() && !reachedBy.containsKey(first.from())) {
      for (Edge edge : outgoing.get(frontier.remove())) {
        if (reachedBy.putIfAbsent(edge.to(), edge) == null) {
          frontier.add(edge.to());
        }
      }
    }
    List<Edge> edges = new ArrayList<>();
    for (Edge edge = reachedBy.get(first.from()); edge != null; edge = reachedBy.get(edge.from())) {
      edges.addFirst(edge);
      if (edge.equals(first)) {
        List<Node> members = edges.stream().map(e -> nodes.get(e.from())).toList();
        return Optional.of(new Cycle(classify(edges), edges, members));
      }
    }
    return Optional.empty();
  }

  private static Anomaly classify(List<Edge> edges) {
    long absentWriteEdges =
        edges.stream().filter(e -> e.dependency() == Dependency.ABSENT_WRITE).count();
    long readWriteEdges =
        edges.stream().filter(e -> e.dependency() == Dependency.READ_WRITE).count();
    if (absentWriteEdges + readWriteEdges < 2) {
      return Anomaly.OTHER;
    }
    return absentWriteEdges > 0 ? Anomaly.PHANTOM : Anomaly.WRITE_SKEW;
  }
}
