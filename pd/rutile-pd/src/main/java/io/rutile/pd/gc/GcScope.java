package io.rutile.pd.gc;

import io.rutile.base.text.Texts;
import io.rutile.pd.meta.MetaPaths;

/**
 * A set of keys that share GC safe points, and the paths where those safe points are stored. The
 * txn safe point uses the same etcd key that TiDB reads and writes, so that both see one value.
 *
 * @param keyspaceId a keyspace's ID, or {@link #UNIFIED} for all keys that do not use
 *     keyspace-level GC
 */
public record GcScope(long keyspaceId) {
  /** The null keyspace. */
  public static final long UNIFIED = 0xFFFFFFFFL;

  private static final long MAX_KEYSPACE = 0xFFFFFFL;

  /** Returns a keyspace's scope, or the unified scope for an ID outside the 24-bit range. */
  public static GcScope of(long keyspaceId) {
    return new GcScope(keyspaceId < 0 || keyspaceId > MAX_KEYSPACE ? UNIFIED : keyspaceId);
  }

  public boolean isUnified() {
    return keyspaceId == UNIFIED;
  }

  private String tidbPrefix() {
    return isUnified() ? "" : "/keyspaces/tidb/" + keyspaceId;
  }

  String txnSafePointPath() {
    return tidbPrefix() + "/tidb/store/gcworker/saved_safe_point";
  }

  String minStartTsPrefix() {
    return tidbPrefix() + "/tidb/server/minstartts/";
  }

  String serverInfoPrefix() {
    return tidbPrefix() + "/tidb/server/info/";
  }

  String gcSafePointPath(MetaPaths paths) {
    return isUnified()
        ? paths.gcPrefix() + "safe_point"
        : paths.keyspaceGcSafePointPrefix() + Texts.format("%08d", keyspaceId);
  }

  String barrierPrefix(MetaPaths paths) {
    return isUnified()
        ? paths.gcPrefix() + "safe_point/service/"
        : paths.keyspaceBarrierPrefix() + Texts.format("%08d/", keyspaceId);
  }

  static String globalBarrierPrefix(MetaPaths paths) {
    return paths.gcPrefix() + "global_gc_barriers/";
  }
}
