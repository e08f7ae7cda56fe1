package io.rutile.verify.cluster;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Coverage counters for events that a simulation should reach, so that a test cannot silently stop
 * exercising them. Probes must be declared in advance.
 */
public final class Probes {
  private static final String[] DECLARED = {
    "store crashed",
    "all stores crashed",
    "store paused",
    "link cut one way",
    "link cut both ways",
    "broken link noticed",
    "leader isolated",
    "leader isolated while handing over",
    "disk filled",
    "disk slowed",
    "disk hung",
    "crash with data ahead of the log",
    "store cut from PD",
    "region split",
    "merge ordered",
    "region merged",
    "leadership handed over",
    "learner added",
    "learner promoted",
    "voter removed",
    "learner removed",
    "placement leader lost",
    "PD leader with a synced map",
    "PD leader with a lagging map",
    "PD leader with an empty map",
    "PD leader re-elected",
    "joint change",
    "not leader",
    "epoch not match",
    "disk full",
    "undetermined result",
    "other region error",
    "swap refused",
    "lock resolved by commit",
    "lock resolved by rollback",
    "write conflict",
    "replica read",
    "replica read of the newest version",
    "commit outcome settled later",
    "safe point moved",
    "versions dropped by a compaction",
    "snapshot at the safe point read",
    "async commit",
    "one-phase commit",
    "commit fell back to two phases",
    "client died",
    "async commit found committed",
    "async commit found incomplete",
    "one-phase commit found committed",
  };

  private final Map<String, Long> hits = new TreeMap<>();

  public Probes() {
    Arrays.stream(DECLARED).forEach(name -> hits.put(name, 0L));
  }

  /** Declares additional probes, for a specific simulation. */
  Probes declare(List<String> names) {
    names.forEach(name -> hits.put(name, 0L));
    return this;
  }

  void hit(String name) {
    if (hits.computeIfPresent(name, (any, count) -> count + 1) == null) {
      throw new IllegalArgumentException("undeclared probe: " + name);
    }
  }

  /** Adds the hits of another run. */
  public void add(Probes other) {
    other.hits.forEach((name, count) -> hits.merge(name, count, Long::sum));
  }

  public long count(String name) {
    return hits.getOrDefault(name, 0L);
  }

  /** Returns the given probes that were never hit. */
  public List<String> missed(Collection<String> names) {
    return names.stream().filter(name -> count(name) == 0).toList();
  }

  public Set<String> names() {
    return hits.keySet();
  }

  public int declared() {
    return hits.size();
  }

  public int hit() {
    return (int) hits.values().stream().filter(count -> count > 0).count();
  }

  @Override
  public String toString() {
    return hits.toString();
  }
}
