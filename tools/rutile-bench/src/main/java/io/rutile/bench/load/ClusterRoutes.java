package io.rutile.bench.load;

import io.rutile.client.internal.route.RegionCache;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.proto.errorpb.Error;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Routes requests with the Java client's region cache and region error handling. */
final class ClusterRoutes implements Routes {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Router router;
  private final RegionCache regions;

  ClusterRoutes(Router router) {
    this.router = router;
    this.regions = router.regions();
  }

  @Override
  public @Nullable Destination lookup(byte[] key) {
    Route route = regions.cached(key);
    if (route == null) {
      return null;
    }
    CompletableFuture<String> address = address(route);
    return address.state() == Future.State.SUCCESS
        ? new Destination(route, address.resultNow())
        : null;
  }

  @Override
  public CompletableFuture<?> locate(byte[] key) {
    return regions.locate(key, router.backoff(TIMEOUT)).thenCompose(this::address);
  }

  private CompletableFuture<String> address(Route route) {
    return regions.address(route.leader().getStoreId());
  }

  @Override
  public CompletableFuture<?> onRegionError(Destination destination, Error error) {
    return router.onRegionError(destination.route(), error, router.backoff(TIMEOUT));
  }

  @Override
  public void onUnreachable(Destination destination) {
    regions.markUnreachable(destination.route());
  }
}
