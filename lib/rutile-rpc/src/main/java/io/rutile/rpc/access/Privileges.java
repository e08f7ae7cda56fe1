package io.rutile.rpc.access;

import java.util.Map;

/**
 * What a policy allows one name. Keys are as requests carry them: with the keyspace prefix in API
 * V2, and not encoded.
 *
 * @param right the highest right held
 * @param related the readable keys, and all keys of the tenants that write some of them. The
 *     primary and the secondaries of a lock on a readable key are among these.
 * @param keyspaces ids of the keyspaces with a grant, by name
 */
public record Privileges(
    Right right, KeySet readable, KeySet writable, KeySet related, Map<String, Integer> keyspaces) {
  static final Privileges NONE = of(Right.ANYONE, KeySet.NONE);
  static final Privileges ADMIN = of(Right.ADMIN, KeySet.ALL);
  static final Privileges CLUSTER = of(Right.CLUSTER, KeySet.ALL);

  private static Privileges of(Right right, KeySet keys) {
    return new Privileges(right, keys, keys, keys, Map.of());
  }

  public boolean has(Right wanted) {
    return right.compareTo(wanted) >= 0;
  }
}
