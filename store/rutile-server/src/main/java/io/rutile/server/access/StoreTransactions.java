package io.rutile.server.access;

import com.google.protobuf.ByteString;
import io.rutile.base.error.Async;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.txn.LockResolver;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.txn.concurrency.ConcurrencyManager;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@link Transactions} of a running store. It resolves locks with ordinary client requests. */
public final class StoreTransactions implements Transactions {
  private static final Logger LOG = LoggerFactory.getLogger(StoreTransactions.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Requests beyond this limit are dropped, and their readers retry. */
  private static final int MAX_IN_FLIGHT = 64;

  /** Never expires, so that a primary whose prewrite is still in flight is not rolled back. */
  private static final long UNEXPIRED_TTL_MILLIS = Long.MAX_VALUE / 2;

  public record Dependencies(ConcurrencyManager concurrency, Cluster cluster) {}

  private final Set<LockInfo> inFlight = ConcurrentHashMap.newKeySet();
  private final Supplier<@Nullable Dependencies> dependencies;

  /** The supplier returns null while the store is starting. */
  public StoreTransactions(Supplier<@Nullable Dependencies> dependencies) {
    this.dependencies = dependencies;
  }

  @Override
  public long tsoMillis() {
    Dependencies deps = dependencies.get();
    return deps == null ? 0 : deps.concurrency.estimatedTsoMillis();
  }

  @Override
  public void resolve(ByteString primary, long startTs) {
    Dependencies deps = dependencies.get();
    LockInfo lock =
        LockInfo.newBuilder()
            .setKey(primary)
            .setPrimaryLock(primary)
            .setLockVersion(startTs)
            .setLockTtl(UNEXPIRED_TTL_MILLIS)
            .build();
    if (deps == null || inFlight.size() >= MAX_IN_FLIGHT || !inFlight.add(lock)) {
      return;
    }
    // Stores check only the API version of these requests, and V2 stores accept V1.
    Router router = new Router(deps.cluster, Keyspace.TXN_V1);
    Async.whenComplete(
        new LockResolver(router).resolveRegion(lock, router.backoff(TIMEOUT)),
        (result, failure) -> {
          inFlight.remove(lock);
          if (failure != null) {
            LOG.atDebug()
                .addKeyValue("start_ts", startTs)
                .addKeyValue("error", failure.getMessage())
                .log("failed to resolve a transaction for a read-only tenant");
          }
        });
  }
}
