package io.rutile.rpc.channel;

/**
 * The server that a call is meant for, and the address at which it is expected.
 *
 * @param clusterId 0 for any cluster
 * @param storeId 0 for any server of the cluster, as in calls to PD
 * @param memberId of a PD member; 0 for any
 */
public record ServerTarget(long clusterId, long storeId, long memberId, String address) {
  public ServerTarget(long clusterId, long storeId, String address) {
    this(clusterId, storeId, 0, address);
  }
}
