package io.rutile.client.internal.txn;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Cursor;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Fanout;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RegionCursor;
import io.rutile.client.internal.route.Replica;
import io.rutile.client.internal.route.ResponseLimit;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.route.ScanSpec;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.ScanRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Reads user keys as of one timestamp. A lock that blocks a read is resolved, or its transaction's
 * min_commit_ts is pushed past the timestamp. Thread-safe.
 */
public final class SnapshotReader {
  private final Router router;
  private final LockResolver resolver;
  private final long timestamp;
  private final Duration timeout;
  private final GcGuard gc;
  private final LockBypass bypass;

  SnapshotReader(
      Router router, LockResolver resolver, long timestamp, Duration timeout, GcGuard gc) {
    this.router = router;
    this.resolver = resolver;
    this.timestamp = timestamp;
    this.timeout = timeout;
    this.gc = gc;
    this.bypass = new LockBypass(timestamp);
  }

  public long timestamp() {
    return timestamp;
  }

  public SnapshotReader readingFrom(Replica replica) {
    return new SnapshotReader(router.readingFrom(replica), resolver, timestamp, timeout, gc);
  }

  public SnapshotReader withTimeout(Duration newTimeout) {
    return new SnapshotReader(router, resolver, timestamp, newTimeout, gc);
  }

  /** Fails with SNAPSHOT_TOO_OLD if the GC safe point has passed the timestamp. */
  CompletableFuture<?> checkSafePoint() {
    return gc.verify(true, timeout);
  }

  /**
   * Protects the timestamp from GC with a service safe point, until the caller releases or abandons
   * the returned {@link GcHold}.
   */
  public CompletableFuture<GcHold> holdGc(String serviceId, Duration ttl) {
    return new GcHold(router, serviceId, timestamp, ttl, timeout).acquire();
  }

  public CompletableFuture<Optional<byte[]>> get(byte[] key) {
    byte[] requestKey = router.keyspace().toRequestKey(key);
    Backoff backoff = router.backoff(timeout);
    Function<Context, GetRequest> request =
        context ->
            GetRequest.newBuilder()
                .setContext(bypass.addTo(context))
                .setKey(unsafeWrap(requestKey))
                .setVersion(timestamp)
                .build();
    return Futures.retry(() ->
            router
                .send(requestKey, Rpc.GET, request, backoff)
                .thenCompose(r -> handleGetResponse(r, backoff)))
        .thenCompose(value -> gc.verify(value, timeout));
  }

  private CompletableFuture<Optional<Optional<byte[]>>> handleGetResponse(
      GetResponse response, Backoff backoff) {
    if (response.hasError()) {
      return Futures.retryAfter(
          resolver.resolveForRead(List.of(response.getError()), bypass, backoff));
    }
    return Futures.finish(
        response.getNotFound() ? Optional.empty() : Optional.of(response.getValue().toByteArray()));
  }

  /** Returns the keys that exist, in no particular order. */
  public CompletableFuture<List<Entry>> getAll(Collection<byte[]> keys) {
    List<Entry> found = Collections.synchronizedList(new ArrayList<>());
    Fanout.Step<ByteString> step =
        (route, batch, backoff) ->
            getBatch(route, batch, backoff)
                .thenApply(read -> {
                  read.ifPresent(
                      pairs -> pairs.forEach(p -> found.add(Entry.of(p, router.keyspace()))));
                  return read.isPresent();
                });
    Fanout<ByteString> fanout = Fanout.ofKeys(router);
    return fanout
        .run(
            router.keyspace().toSortedRequestKeys(keys),
            router.backoff(timeout),
            ResponseLimit.withSplitOnOversize(fanout, step))
        .thenCompose(done -> gc.verify(found, timeout));
  }

  private CompletableFuture<Optional<List<KvPair>>> getBatch(
      Route route, List<ByteString> keys, Backoff backoff) {
    BatchGetRequest.Builder request =
        BatchGetRequest.newBuilder().addAllKeys(keys).setVersion(timestamp);
    return router
        .attempt(
            route,
            ResponseLimit.forBatch(Rpc.BATCH_GET, keys.size(), backoff),
            c -> request.setContext(bypass.addTo(c)).build(),
            backoff)
        .thenCompose(response ->
            Futures.ifPresent(response, r -> handleLocks(r.getError(), r.getPairsList(), backoff)));
  }

  public Cursor scan(ScanSpec spec) {
    return new RegionCursor(
        router,
        spec,
        timeout,
        (route, page, backoff) ->
            scanPage(spec, route, page, backoff)
                .thenCompose(pairs -> Futures.ifPresent(pairs, read -> gc.verify(pairs, timeout))));
  }

  private CompletableFuture<Optional<List<KvPair>>> scanPage(
      ScanSpec spec, Route route, RegionCursor.Page page, Backoff backoff) {
    ScanRequest.Builder request =
        ScanRequest.newBuilder()
            .setStartKey(page.from())
            .setEndKey(page.to())
            .setLimit(page.limit())
            .setReverse(spec.reverse())
            .setKeyOnly(spec.keysOnly())
            .setVersion(timestamp);
    return router
        .attempt(
            route,
            page.selectRpc(Rpc.SCAN),
            c -> request.setContext(bypass.addTo(c)).build(),
            backoff)
        .thenCompose(response ->
            Futures.ifPresent(response, r -> handleLocks(r.getError(), r.getPairsList(), backoff)));
  }

  /**
   * Returns the pairs if the response has no locks. Otherwise resolves or waits for the locks and
   * returns empty, so that the caller retries.
   */
  private CompletableFuture<Optional<List<KvPair>>> handleLocks(
      KeyError responseError, List<KvPair> pairs, Backoff backoff) {
    List<KeyError> errors = KeyErrors.collectErrors(responseError, pairs);
    return errors.isEmpty()
        ? Futures.finish(pairs)
        : Futures.retryAfter(resolver.resolveForRead(errors, bypass, backoff));
  }
}
