package io.rutile.client.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutResponse;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawDeleteResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.RawScanResponse;
import io.rutile.rpc.channel.ChannelPool;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Raw keys: each operation on one key is atomic. A write whose answer was cut off is repeated, and
 * may so take effect twice, with another client's write in between. Swaps, and puts and deletes
 * {@code forCas}, are never repeated then: they are linearizable, and end UNDETERMINED. Methods
 * block and throw {@link KvException}. Arguments are copied, since the transport can still hold a
 * request after its call has timed out. Safe for use by any thread.
 */
public final class RawClient {
  private static final long LIMIT_MILLIS = 20_000;

  /** A key and its value. */
  public record Pair(byte[] key, byte[] value) {}

  /**
   * What a compare-and-swap did.
   *
   * @param found the value that was there; empty for none
   */
  public record SwapResult(boolean swapped, Optional<byte[]> found) {}

  private final RegionRequests requests;
  private final KeyMode mode;

  public RawClient(ChannelPool channels, PdClient pd, KeyMode mode, Clock clock) {
    this.requests = new RegionRequests(channels, pd, mode, clock);
    this.mode = mode;
  }

  public Optional<byte[]> get(byte[] key) {
    byte[] target = mode.toRequest(key);
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    RawGetResponse response =
        requests
            .send(
                target,
                Rpc.RAW_GET,
                context ->
                    RawGetRequest.newBuilder().setContext(context).setKey(wrap(target)).build(),
                backoff)
            .value();
    check(response.getError(), backoff);
    return response.getNotFound()
        ? Optional.empty()
        : Optional.of(response.getValue().toByteArray());
  }

  /** Writes a value; {@code ttlSeconds} 0 for no end of life. */
  public void put(byte[] key, byte[] value, long ttlSeconds, boolean forCas) {
    byte[] target = mode.toRequest(key);
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    RawPutResponse response =
        write(
            target,
            Rpc.RAW_PUT,
            context ->
                RawPutRequest.newBuilder()
                    .setContext(context)
                    .setKey(wrap(target))
                    .setValue(ByteString.copyFrom(value))
                    .setTtl(ttlSeconds)
                    .setForCas(forCas)
                    .build(),
            forCas,
            backoff);
    check(response.getError(), backoff);
  }

  public void put(byte[] key, byte[] value) {
    put(key, value, 0, false);
  }

  public void delete(byte[] key, boolean forCas) {
    byte[] target = mode.toRequest(key);
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    RawDeleteResponse response =
        write(
            target,
            Rpc.RAW_DELETE,
            context ->
                RawDeleteRequest.newBuilder()
                    .setContext(context)
                    .setKey(wrap(target))
                    .setForCas(forCas)
                    .build(),
            forCas,
            backoff);
    check(response.getError(), backoff);
  }

  private <Q, A> A write(
      byte[] key, Rpc<Q, A> rpc, Function<Context, Q> request, boolean once, Backoff backoff) {
    return once
        ? requests.sendOnce(key, rpc, request, backoff)
        : requests.send(key, rpc, request, backoff).value();
  }

  /** Writes {@code value} when the current one is {@code expected} (empty: when there is none). */
  public SwapResult compareAndSwap(byte[] key, Optional<byte[]> expected, byte[] value) {
    byte[] target = mode.toRequest(key);
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    RawCASResponse answer =
        requests.sendOnce(
            target,
            Rpc.RAW_CAS,
            context ->
                RawCASRequest.newBuilder()
                    .setContext(context)
                    .setKey(wrap(target))
                    .setValue(ByteString.copyFrom(value))
                    .setPreviousNotExist(expected.isEmpty())
                    .setPreviousValue(expected.map(ByteString::copyFrom).orElse(ByteString.EMPTY))
                    .build(),
            backoff);
    check(answer.getError(), backoff);
    return new SwapResult(
        answer.getSucceed(),
        answer.getPreviousNotExist()
            ? Optional.empty()
            : Optional.of(answer.getPreviousValue().toByteArray()));
  }

  /** Values of those keys that exist. */
  public List<Pair> batchGet(List<byte[]> keys) {
    List<Pair> found = new ArrayList<>();
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    requests.sendToEach(
        keys.stream().map(key -> wrap(mode.toRequest(key))).toList(),
        Rpc.RAW_BATCH_GET,
        (context, some) ->
            RawBatchGetRequest.newBuilder().setContext(context).addAllKeys(some).build(),
        (_, response) -> {
          response.getPairsList().forEach(pair -> found.add(toPair(pair)));
          return true;
        },
        backoff);
    return found;
  }

  /** Writes all pairs. Atomic only within a region: after any failure, some may be written. */
  public void batchPut(List<Pair> pairs) {
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    List<Pair> left =
        pairs.stream().map(pair -> new Pair(mode.toRequest(pair.key()), pair.value())).toList();
    while (!left.isEmpty()) {
      List<Pair> missed = new ArrayList<>();
      requests
          .byRegion(left, Pair::key, backoff)
          .forEach((region, some) -> {
            Optional<RawBatchPutResponse> response =
                requests.attemptRepeatable(
                    region,
                    Rpc.RAW_BATCH_PUT,
                    context -> {
                      RawBatchPutRequest.Builder request =
                          RawBatchPutRequest.newBuilder().setContext(context);
                      for (Pair pair : some) {
                        request.addPairs(
                            KvPair.newBuilder()
                                .setKey(wrap(pair.key()))
                                .setValue(ByteString.copyFrom(pair.value())));
                      }
                      return request.build();
                    },
                    backoff);
            response.ifPresentOrElse(
                answer -> check(answer.getError(), backoff), () -> missed.addAll(some));
          });
      left = missed;
    }
  }

  /** At most {@code limit} pairs of [start, end) in order; an empty end for no bound. */
  public List<Pair> scan(byte[] start, byte[] end, int limit) {
    List<Pair> pairs = new ArrayList<>();
    byte[] from = mode.toRequest(start);
    byte[] to = mode.endToRequest(end);
    while (pairs.size() < limit) {
      byte[] at = from;
      int left = limit - pairs.size();
      Backoff backoff = requests.backoff(LIMIT_MILLIS);
      RegionRequests.Answer<RawScanResponse> answer =
          requests.send(
              at,
              Rpc.RAW_SCAN,
              context ->
                  RawScanRequest.newBuilder()
                      .setContext(context)
                      .setStartKey(wrap(at))
                      .setEndKey(wrap(to))
                      .setLimit(left)
                      .build(),
              backoff);
      answer.value().getKvsList().forEach(pair -> pairs.add(toPair(pair)));
      Optional<byte[]> next = requests.after(answer.region(), to);
      if (next.isEmpty()) {
        break;
      }
      from = next.get();
    }
    return pairs;
  }

  /** Deletes [start, end), region by region: after any failure, a part of it may be deleted. */
  public void deleteRange(byte[] start, byte[] end) {
    byte[] from = mode.toRequest(start);
    byte[] to = mode.endToRequest(end);
    while (true) {
      byte[] at = from;
      Backoff backoff = requests.backoff(LIMIT_MILLIS);
      RegionRequests.Answer<io.rutile.proto.kvrpcpb.RawDeleteRangeResponse> answer =
          requests.send(
              at,
              Rpc.RAW_DELETE_RANGE,
              (region, context) ->
                  RawDeleteRangeRequest.newBuilder()
                      .setContext(context)
                      .setStartKey(wrap(at))
                      .setEndKey(wrap(Bytes.smallerEnd(mode.boundToRequest(region.endKey()), to)))
                      .build(),
              backoff);
      check(answer.value().getError(), backoff);
      Optional<byte[]> next = requests.after(answer.region(), to);
      if (next.isEmpty()) {
        return;
      }
      from = next.get();
    }
  }

  private Pair toPair(KvPair pair) {
    if (pair.hasError()) {
      throw new KvException(KvException.Kind.ABORTED, pair.getError().getAbort());
    }
    return new Pair(mode.fromResponse(pair.getKey().toByteArray()), pair.getValue().toByteArray());
  }

  private static void check(String error, Backoff backoff) {
    if (!error.isEmpty()) {
      throw new KvException(backoff.settle(KvException.Kind.ABORTED), error);
    }
  }

  private static ByteString wrap(byte[] bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }
}
