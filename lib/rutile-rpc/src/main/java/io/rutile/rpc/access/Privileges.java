package io.rutile.rpc.access;

import java.util.Map;

/**
 * The privileges that a policy grants to one certificate name. Keys are in the form that requests
 * use: not encoded, and with the keyspace prefix in API V2.
 *
 * @param right the highest right held
 * @param related the readable keys, plus all writable keys of every tenant that may write some
 *     readable key. This covers the primary and the secondaries of any lock on a readable key.
 * @param keyspaces the IDs of the keyspaces with a grant, by name
 */
public record Privileges(
    Right right, KeySet readable, KeySet writable, KeySet related, Map<String, Integer> keyspaces) {
  static final Privileges NONE = of(Right.ANYONE, KeySet.NONE);
  static final Privileges ADMIN = of(Right.ADMIN, KeySet.ALL);
  static final Privileges CLUSTER = of(Right.CLUSTER, KeySet.ALL);

  private static Privileges of(Right right, KeySet keys) {
    return new Privileges(right, keys, keys, keys, Map.of());
  }

  public boolean has(Right required) {
    return right.compareTo(required) >= 0;
  }
}
