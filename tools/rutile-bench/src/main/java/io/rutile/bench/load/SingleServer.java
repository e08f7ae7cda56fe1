package io.rutile.bench.load;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Route;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import java.util.concurrent.CompletableFuture;

/**
 * Routes every request to one address, such as the echo server. It uses a dummy region, so that
 * request contexts have a realistic size.
 */
final class SingleServer implements Routes {
  private final Destination destination;

  SingleServer(String address) {
    Region region =
        Region.newBuilder()
            .setId(2)
            .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(1))
            .build();
    Peer peer = Peer.newBuilder().setId(3).setStoreId(1).build();
    this.destination = new Destination(new Route(region, peer, Keyspace.RAW_V1), address);
  }

  @Override
  public Destination lookup(byte[] key) {
    return destination;
  }

  @Override
  public CompletableFuture<?> locate(byte[] key) {
    return completedFuture(destination);
  }

  @Override
  public CompletableFuture<?> onRegionError(Destination ignored, Error error) {
    return completedFuture(destination);
  }

  @Override
  public void onUnreachable(Destination ignored) {
    // There is no other server to try.
  }
}
