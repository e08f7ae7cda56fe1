package io.rutile.server.join;

import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.store.settings.RaftstoreConfig;

/**
 * The settings on which all stores of a cluster must agree.
 *
 * @param api the storage format
 * @param consistencyMethod how replicas are compared, {@code mvcc} or {@code raw}
 * @param timing may differ slightly between stores
 */
public record SharedSettings(APIVersion api, String consistencyMethod, LeaderTiming timing) {
  public static SharedSettings of(APIVersion api, RaftstoreConfig config) {
    return new SharedSettings(
        api, config.peers().consistencyMethod(), LeaderTiming.of(config.election()));
  }
}
