package io.rutile.txn.gc;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * The GC safe points from PD: one for the cluster, and one for each API V2 keyspace that has its
 * own. Immutable.
 *
 * @param cluster the safe point for keys outside those keyspaces; 0 if none has been set
 * @param keyspaces safe points by keyspace ID
 * @param retention PD's {@code gc.retention}; zero when it is off
 */
public record SafePoints(long cluster, Map<Integer, Long> keyspaces, Duration retention) {
  private static final int MODE_AND_KEYSPACE = 4;
  private static final int KEYSPACE_MASK = 0xFF_FFFF;

  public SafePoints {
    keyspaces = Map.copyOf(keyspaces);
  }

  public SafePoints(long cluster, Map<Integer, Long> keyspaces) {
    this(cluster, keyspaces, Duration.ZERO);
  }

  public SafePoints withRetention(Duration changed) {
    return new SafePoints(cluster, keyspaces, changed);
  }

  /** Fetches the latest safe points. */
  @FunctionalInterface
  public interface Source {
    CompletionStage<SafePoints> newest();
  }

  public static SafePoints ofCluster(long safePoint) {
    return new SafePoints(safePoint, Map.of());
  }

  /** A copy with each safe point lowered by one, so that all versions at a safe point are kept. */
  public SafePoints exclusive() {
    Map<Integer, Long> lowered = new HashMap<>(keyspaces);
    lowered.replaceAll((id, safePoint) -> decrement(safePoint));
    return new SafePoints(decrement(cluster), lowered, retention);
  }

  private static long decrement(long safePoint) {
    return safePoint == 0 ? 0 : safePoint - 1;
  }

  /** Returns a copy in which each safe point is at least the corresponding one in {@code other}. */
  SafePoints atLeast(SafePoints other) {
    Map<Integer, Long> raised = new HashMap<>(keyspaces);
    raised.replaceAll((id, safePoint) -> Math.max(safePoint, other.keyspaces.getOrDefault(id, 0L)));
    return new SafePoints(Math.max(cluster, other.cluster), raised, retention);
  }

  /** Whether all safe points are 0, so that nothing may be collected. */
  boolean isNone() {
    return newest() == 0;
  }

  /** The highest safe point. */
  public long newest() {
    long max = cluster;
    for (long safePoint : keyspaces.values()) {
      max = Long.compareUnsigned(safePoint, max) > 0 ? safePoint : max;
    }
    return max;
  }

  /** The safe point for one data key. */
  public long forRow(byte[] row) {
    if (keyspaces.isEmpty()) {
      return cluster;
    }
    byte[] key = KeyCodec.originKey(row);
    return forRange(key, key);
  }

  /** Returns a safe point that is valid for every key of an encoded range. */
  public long forRange(byte[] start, byte[] end) {
    if (keyspaces.isEmpty()) {
      return cluster;
    }
    if (hasKeyspacePrefix(start) && hasKeyspacePrefix(end) && start[0] == end[0]) {
      int first = keyspace(start);
      if (first == keyspace(end) || endsAt(end, first + 1)) {
        return keyspaces.getOrDefault(first, cluster);
      }
    }
    long min = cluster;
    for (long safePoint : keyspaces.values()) {
      min = Long.compareUnsigned(safePoint, min) < 0 ? safePoint : min;
    }
    return min;
  }

  /**
   * An encoded key starts with the key's first eight bytes, which include the mode and keyspace.
   */
  private static boolean hasKeyspacePrefix(byte[] encoded) {
    return encoded.length >= MODE_AND_KEYSPACE && (encoded[0] == 'x' || encoded[0] == 'r');
  }

  private static int keyspace(byte[] encoded) {
    return Numbers.getInt(encoded, 0) & KEYSPACE_MASK;
  }

  /** Whether {@code end} is the first key of a keyspace. */
  private static boolean endsAt(byte[] end, int keyspace) {
    if (keyspace(end) != keyspace) {
      return false;
    }
    // The encoding of the bare prefix: four zero bytes of padding, then the marker.
    for (int i = MODE_AND_KEYSPACE; i < end.length - 1; i++) {
      if (end[i] != 0) {
        return false;
      }
    }
    return true;
  }
}
