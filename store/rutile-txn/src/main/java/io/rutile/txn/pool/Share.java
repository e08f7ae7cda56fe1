package io.rutile.txn.pool;

/**
 * A resource group's share of the read pool.
 *
 * @param weight the group's weight relative to other groups of the same priority; above 0 and at
 *     most 1
 */
public record Share(String group, double weight) {
  public static final Share DEFAULT = new Share("default", 1);
}
