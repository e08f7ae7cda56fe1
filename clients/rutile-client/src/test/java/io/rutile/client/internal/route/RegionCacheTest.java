package io.rutile.client.internal.route;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the first use of a follower's store, which has moved since its region was cached. */
class RegionCacheTest {
  private static final Peer LEADER = Peer.newBuilder().setId(11).setStoreId(1).build();
  private static final Peer FOLLOWER = Peer.newBuilder().setId(12).setStoreId(2).build();

  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final RegionCache cache =
      new RegionCache(new Cluster(channels, pd(), Clock.system()), Keyspace.TXN_V1);
  private CompletableFuture<Store> storeLookup = completedFuture(store("old:20160"));

  @BeforeEach
  void cacheARegionThatAStoreReported() {
    Region region = Region.newBuilder().setId(3).addPeers(LEADER).addPeers(FOLLOWER).build();
    cache.replace(new Route(region, LEADER, Keyspace.TXN_V1), List.of(region));
  }

  @AfterEach
  void close() {
    channels.close();
  }

  @Test
  void pdIsAskedForTheCurrentAddress() {
    storeLookup = completedFuture(store("new:20160"));
    assertThat(followerAddress()).isEqualTo("new:20160");
  }

  @Test
  void theOldAddressIsUsedOnlyUntilPdResponds() {
    storeLookup = new CompletableFuture<>();
    assertThat(followerAddress()).isEqualTo("old:20160");
    storeLookup.complete(store("new:20160"));
    assertThat(followerAddress()).isEqualTo("new:20160");
  }

  private String followerAddress() {
    return cache.address(FOLLOWER.getStoreId()).join();
  }

  private static Store store(String address) {
    return Store.newBuilder().setAddress(address).build();
  }

  private PdClient pd() {
    return (PdClient)
        Proxy.newProxyInstance(
            PdClient.class.getClassLoader(),
            new Class<?>[] {PdClient.class},
            (proxy, getStore, arguments) -> storeLookup);
  }
}
