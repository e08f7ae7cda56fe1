package example;

import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import java.util.concurrent.CompletableFuture;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class VisitsController {
  record Visits(String page, long count) {}

  private final Rutile db;

  VisitsController(Rutile db) {
    this.db = db;
  }

  /** Runs on an event loop of WebFlux, so it uses the client's non-blocking methods. */
  @PostMapping("/visits/{page}")
  CompletableFuture<Visits> visit(@PathVariable String page) {
    Bytes key = Bytes.of("visits/" + page);
    return db.runAsync(txn ->
        txn.getAsync(key)
            .thenApply(stored -> {
              long count = stored.map(Bytes::toLong).orElse(0L) + 1;
              txn.put(key, Bytes.ofLong(count));
              return new Visits(page, count);
            }));
  }
}
