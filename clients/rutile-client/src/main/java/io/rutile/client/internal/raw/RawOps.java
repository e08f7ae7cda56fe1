package io.rutile.client.internal.raw;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Cursor;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Fanout;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.RegionCursor;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.ResponseLimit;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.route.ScanSpec;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawBatchDeleteRequest;
import io.rutile.proto.kvrpcpb.RawBatchDeleteResponse;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutResponse;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawDeleteResponse;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLRequest;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Performs RawKV operations on user keys. Immutable. Arrays must not change after they are passed
 * in.
 *
 * @param atomic whether writes use atomic mode ({@code for_cas}), in which they are serialized with
 *     compare-and-swap and never resent
 */
public record RawOps(Router router, Duration timeout, boolean atomic) {
  /** The TTL of a key that never expires, in requests and responses. */
  public static final long NO_TTL = 0;

  /** The result of a compare-and-swap, with the value that it found. */
  public record Swap(boolean swapped, Optional<byte[]> found) {}

  public CompletableFuture<Optional<byte[]>> get(byte[] key) {
    return send(
            key,
            Rpc.RAW_GET,
            (context, requestKey) ->
                RawGetRequest.newBuilder().setContext(context).setKey(requestKey).build(),
            RawGetResponse::getError)
        .thenApply(response -> valueOf(response.getValue(), response.getNotFound()));
  }

  /**
   * Returns a key's remaining TTL in seconds, {@link #NO_TTL} if it never expires, or empty if it
   * does not exist.
   */
  public CompletableFuture<Optional<Long>> ttlSeconds(byte[] key) {
    return send(
            key,
            Rpc.RAW_GET_TTL,
            (context, requestKey) ->
                RawGetKeyTTLRequest.newBuilder().setContext(context).setKey(requestKey).build(),
            RawGetKeyTTLResponse::getError)
        .thenApply(
            response -> response.getNotFound() ? Optional.empty() : Optional.of(response.getTtl()));
  }

  public CompletableFuture<?> put(byte[] key, byte[] value, long ttlSeconds) {
    return send(
        key,
        writeRpc(Rpc.RAW_PUT),
        (context, requestKey) ->
            RawPutRequest.newBuilder()
                .setContext(context)
                .setKey(requestKey)
                .setValue(unsafeWrap(value))
                .setTtl(ttlSeconds)
                .setForCas(atomic)
                .build(),
        RawPutResponse::getError);
  }

  public CompletableFuture<?> delete(byte[] key) {
    return send(
        key,
        writeRpc(Rpc.RAW_DELETE),
        (context, requestKey) ->
            RawDeleteRequest.newBuilder()
                .setContext(context)
                .setKey(requestKey)
                .setForCas(atomic)
                .build(),
        RawDeleteResponse::getError);
  }

  public CompletableFuture<Swap> compareAndSwap(
      byte[] key, Optional<byte[]> expected, byte[] value, long ttlSeconds) {
    return send(
            key,
            Rpc.RAW_CAS,
            (context, requestKey) ->
                RawCASRequest.newBuilder()
                    .setContext(context)
                    .setKey(requestKey)
                    .setValue(unsafeWrap(value))
                    .setTtl(ttlSeconds)
                    .setPreviousNotExist(expected.isEmpty())
                    .setPreviousValue(unsafeWrap(expected.orElse(Bytes.EMPTY)))
                    .build(),
            RawCASResponse::getError)
        .thenApply(response ->
            new Swap(
                response.getSucceed(),
                valueOf(response.getPreviousValue(), response.getPreviousNotExist())));
  }

  /** Returns the entries of the keys that exist, in no particular order. */
  public CompletableFuture<List<Entry>> getAll(Collection<byte[]> keys) {
    List<Entry> found = Collections.synchronizedList(new ArrayList<>());
    Fanout.Step<ByteString> step =
        (route, batch, backoff) ->
            router
                .attempt(
                    route,
                    ResponseLimit.forBatch(Rpc.RAW_BATCH_GET, batch.size(), backoff),
                    c -> RawBatchGetRequest.newBuilder().setContext(c).addAllKeys(batch).build(),
                    backoff)
                .thenApply(response -> {
                  response.ifPresent(read ->
                      checkPairs(read.getPairsList())
                          .forEach(pair -> found.add(Entry.of(pair, router.keyspace()))));
                  return response.isPresent();
                });
    Fanout<ByteString> fanout = Fanout.ofKeys(router);
    return fanout
        .run(
            router.keyspace().toSortedRequestKeys(keys),
            router.backoff(timeout),
            ResponseLimit.withSplitOnOversize(fanout, step))
        .thenApply(done -> found);
  }

  /** Writes the entries. If a key appears more than once, the last entry wins. */
  public CompletableFuture<Void> putAll(List<Entry> entries, long ttlSeconds) {
    return putAll(pairFanout(), entries, ttlSeconds);
  }

  /** Like {@link #putAll}, but with one request per region, which must fit in a Raft entry. */
  public CompletableFuture<Void> putAllByRegion(List<Entry> entries) {
    return putAll(pairFanout().wholeRegions(), entries, NO_TTL);
  }

  private Fanout<KvPair> pairFanout() {
    return Fanout.of(router, pair -> pair.getKey().toByteArray(), KvPair::getSerializedSize);
  }

  private CompletableFuture<Void> putAll(
      Fanout<KvPair> fanout, List<Entry> entries, long ttlSeconds) {
    Map<byte[], KvPair> pairs = new TreeMap<>(Bytes.ORDER);
    for (Entry entry : entries) {
      byte[] key = router.keyspace().toRequestKey(entry.key());
      pairs.put(
          key,
          KvPair.newBuilder().setKey(unsafeWrap(key)).setValue(unsafeWrap(entry.value())).build());
    }
    return writeAll(
        fanout,
        List.copyOf(pairs.values()),
        Rpc.RAW_BATCH_PUT,
        (context, batch) ->
            RawBatchPutRequest.newBuilder()
                .setContext(context)
                .addAllPairs(batch)
                .addAllTtls(
                    Collections.nCopies(ttlSeconds == NO_TTL ? 0 : batch.size(), ttlSeconds))
                .setForCas(atomic)
                .build(),
        RawBatchPutResponse::getError);
  }

  public CompletableFuture<Void> deleteAll(Collection<byte[]> keys) {
    return writeAll(
        Fanout.ofKeys(router),
        router.keyspace().toSortedRequestKeys(keys),
        Rpc.RAW_BATCH_DELETE,
        (context, batch) ->
            RawBatchDeleteRequest.newBuilder()
                .setContext(context)
                .addAllKeys(batch)
                .setForCas(atomic)
                .build(),
        RawBatchDeleteResponse::getError);
  }

  /** Deletes [start, end) region by region. An empty {@code end} means unbounded. */
  public CompletableFuture<Void> deleteRange(byte[] start, byte[] end) {
    if (end.length > 0 && Bytes.compare(start, end) >= 0) {
      return completedFuture(null);
    }
    Keyspace keyspace = router.keyspace();
    Backoff parent = router.backoff(timeout);
    return deleteFrom(
            keyspace.toRequestKey(start), keyspace.toRequestEndKey(end), parent, parent.fork())
        .exceptionallyCompose(failure -> failAfterPartialWrite(failure, parent));
  }

  private CompletableFuture<Void> deleteFrom(
      byte[] start, byte[] end, Backoff parent, Backoff backoff) {
    return router
        .regions()
        .locate(start, backoff)
        .thenCompose(route -> {
          RawDeleteRangeRequest.Builder request =
              RawDeleteRangeRequest.newBuilder()
                  .setStartKey(unsafeWrap(start))
                  .setEndKey(unsafeWrap(Bytes.smallerEnd(route.end(), end)));
          return router
              .attempt(
                  route,
                  writeRpc(Rpc.RAW_DELETE_RANGE),
                  c -> request.setContext(c).build(),
                  backoff)
              .thenCompose(response -> {
                if (response.isEmpty()) {
                  return deleteFrom(start, end, parent, backoff);
                }
                checkError(response.get().getError(), backoff);
                parent.markUndetermined();
                return route.reaches(end)
                    ? completedFuture(null)
                    : deleteFrom(route.end(), end, parent, parent.fork());
              });
        });
  }

  public Cursor scan(ScanSpec spec) {
    return new RegionCursor(
        router,
        spec,
        timeout,
        (route, page, backoff) ->
            router
                .attempt(
                    route,
                    page.selectRpc(Rpc.RAW_SCAN),
                    context -> scanRequest(context, spec, page),
                    backoff)
                .thenApply(response -> response.map(scanned -> checkPairs(scanned.getKvsList()))));
  }

  private static RawScanRequest scanRequest(
      Context context, ScanSpec spec, RegionCursor.Page page) {
    return RawScanRequest.newBuilder()
        .setContext(context)
        .setStartKey(page.from())
        .setEndKey(page.to())
        .setLimit(page.limit())
        .setReverse(spec.reverse())
        .setKeyOnly(spec.keysOnly())
        .build();
  }

  private <Q extends MessageLite, R> CompletableFuture<R> send(
      byte[] key,
      Rpc<Q, R> rpc,
      BiFunction<Context, ByteString, Q> request,
      Function<R, String> getError) {
    byte[] requestKey = router.keyspace().toRequestKey(key);
    Backoff backoff = router.backoff(timeout);
    return router
        .send(requestKey, rpc, context -> request.apply(context, unsafeWrap(requestKey)), backoff)
        .thenApply(response -> {
          checkError(getError.apply(response), backoff);
          return response;
        });
  }

  private <T, Q extends MessageLite, R> CompletableFuture<Void> writeAll(
      Fanout<T> fanout,
      List<T> items,
      Rpc<Q, R> rpc,
      BiFunction<Context, List<T>, Q> request,
      Function<R, String> getError) {
    Backoff parent = router.backoff(timeout);
    BiConsumer<List<T>, R> onResponse =
        (batch, response) -> {
          checkError(getError.apply(response), parent);
          parent.markUndetermined();
        };
    return fanout
        .send(items, writeRpc(rpc), request, onResponse, parent)
        .exceptionallyCompose(failure -> failAfterPartialWrite(failure, parent));
  }

  /** Fails a multi-request operation, as undetermined if any request may have taken effect. */
  private static CompletableFuture<Void> failAfterPartialWrite(Throwable failure, Backoff parent) {
    if (!parent.isUndetermined()) {
      return failedFuture(failure);
    }
    Throwable cause = Futures.unwrap(failure);
    String message = "some of the keys may have been written: " + cause.getMessage();
    return failedFuture(new RequestException(Kind.UNDETERMINED, message, cause));
  }

  private <Q extends MessageLite, R> Rpc<Q, R> writeRpc(Rpc<Q, R> rpc) {
    return atomic ? rpc.atMostOnce() : rpc;
  }

  private static Optional<byte[]> valueOf(ByteString value, boolean notFound) {
    return notFound ? Optional.empty() : Optional.of(value.toByteArray());
  }

  private static List<KvPair> checkPairs(List<KvPair> pairs) {
    for (KvPair pair : pairs) {
      if (pair.hasError()) {
        throw RequestException.fromStoreError(pair.getError().getAbort());
      }
    }
    return pairs;
  }

  private static void checkError(String error, Backoff backoff) {
    if (!error.isEmpty()) {
      RequestException rejection = RequestException.fromStoreError(error);
      throw backoff.isUndetermined() ? backoff.failure(rejection.kind(), error, null) : rejection;
    }
  }
}
