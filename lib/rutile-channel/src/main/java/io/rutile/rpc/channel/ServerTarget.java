package io.rutile.rpc.channel;

/**
 * Identifies the server that a call is meant for, and its expected address.
 *
 * @param clusterId the cluster ID, or 0 for any cluster
 * @param storeId the store ID, or 0 for any server of the cluster, as in calls to PD
 * @param memberId the PD member ID, or 0 for any member
 */
public record ServerTarget(long clusterId, long storeId, long memberId, String address) {
  public ServerTarget(long clusterId, long storeId, String address) {
    this(clusterId, storeId, 0, address);
  }
}
