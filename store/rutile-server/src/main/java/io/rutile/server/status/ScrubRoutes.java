package io.rutile.server.status;

import io.rutile.dashboard.DashboardJson;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import io.rutile.store.Store;
import io.rutile.store.heal.Scrubber;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * {@code POST /scrub} starts a scrub (a background check of the store's data for corruption), and
 * {@code GET /scrub} shows its progress. Thread-safe.
 */
public final class ScrubRoutes {
  private final Supplier<@Nullable Store> store;

  /** The supplier returns null until the store is serving. */
  public ScrubRoutes(Supplier<@Nullable Store> store) {
    this.store = store;
  }

  public void addTo(Router router) {
    router
        .get("/scrub", _ -> DashboardJson.response(scrubber().status()))
        .post(
            "/scrub",
            _ -> {
              scrubber().request();
              return HttpResponse.empty(202);
            });
  }

  private Scrubber scrubber() {
    Store serving = store.get();
    if (serving == null) {
      throw new HttpException(503, "the store is starting");
    }
    return serving.scrubber();
  }
}
