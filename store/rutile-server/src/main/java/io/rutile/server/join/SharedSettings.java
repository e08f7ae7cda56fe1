package io.rutile.server.join;

import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.store.settings.RaftstoreConfig;

/**
 * What a store is told that all stores of its cluster have to be told alike.
 *
 * @param api in what form keys and values are kept
 * @param consistencyMethod what is compared of replicas, {@code mvcc} or {@code raw}
 * @param timing may differ a little
 */
public record SharedSettings(APIVersion api, String consistencyMethod, LeaderTiming timing) {
  public static SharedSettings of(APIVersion api, RaftstoreConfig config) {
    return new SharedSettings(
        api, config.peers().consistencyMethod(), LeaderTiming.of(config.election()));
  }
}
