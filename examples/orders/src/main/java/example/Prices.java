package example;

import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.client.Snapshot;
import io.rutile.client.Subspace;
import io.rutile.client.Watch;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;

/**
 * The price list, cached in memory. A watch keeps the cache up to date with the changes of every process.
 */
public final class Prices implements AutoCloseable {
  private static final Subspace PRICES = Subspace.of("price");

  private final Rutile db;
  private final Map<Bytes, Bytes> cache = new ConcurrentHashMap<>();
  private final Watch watch;
  private final CompletableFuture<Void> ended;

  public Prices(Rutile db) {
    this.db = db;
    Snapshot now = db.snapshot();
    now.scan(PRICES.range()).forEach(price -> cache.put(price.key(), price.value()));
    watch = db.watch(PRICES.key(), now.timestamp());
    ended =
        watch.listen(
            ForkJoinPool.commonPool(),
            change -> cache.compute(change.key(), (key, old) -> change.value().orElse(null)));
  }

  public void set(String product, long cents) {
    db.update(tx -> tx.put(PRICES.key(product), Bytes.ofLong(cents)));
  }

  /**
   * Returns a product's price, which may briefly lag behind {@link #set}. If the watch has ended, this reads from the cluster.
   */
  public Optional<Long> cents(String product) {
    Bytes key = PRICES.key(product);
    Optional<Bytes> price =
        ended.isDone() ? db.snapshot().get(key) : Optional.ofNullable(cache.get(key));
    return price.map(Bytes::toLong);
  }

  @Override
  public void close() {
    watch.close();
  }
}
