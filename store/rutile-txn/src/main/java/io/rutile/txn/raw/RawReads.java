package io.rutile.txn.raw;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.rutile.base.error.RutileException;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.ChecksumAlgorithm;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchGetResponse;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.proto.kvrpcpb.RawBatchScanResponse;
import io.rutile.proto.kvrpcpb.RawChecksumRequest;
import io.rutile.proto.kvrpcpb.RawChecksumResponse;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLRequest;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLResponse;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.RawScanResponse;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.RowCacheReader;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.read.Encoded;
import io.rutile.txn.read.PairEncoder;
import io.rutile.txn.read.PairSink;
import io.rutile.txn.read.Read;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestSnapshot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Builds a {@link Read} for each kind of raw read request. Immutable. */
public final class RawReads {
  private static final RawGetResponse NOT_FOUND =
      RawGetResponse.newBuilder().setNotFound(true).build();

  /** The maximum number of keys of a batch that are looked up together. */
  private static final int MAX_MULTI_GET_KEYS = Threshold.of(64);

  private final RawSettings settings;
  private final RawFormat format;

  RawReads(RawSettings settings) {
    this.settings = settings;
    this.format = settings.format();
  }

  /** Serves a get from the row cache. Returns null on a miss, or if the request would fail. */
  public @Nullable RawGetResponse fromCache(RawGet request, RowCacheReader rows) {
    byte[] key = request.key();
    if (format.isVersioned()
        || !isDefaultCf(request.cf())
        || settings.gate().checkRawKey("raw_get", request.context().getApiVersion(), key) != null) {
      return null;
    }
    CachedRow row = rows.find(Cf.DEFAULT, format.encodeKey(key));
    if (row == null) {
      return null;
    }
    RawValue value = format.visibleValue(row.value(), settings.nowSeconds());
    return value == null
        ? NOT_FOUND
        : RawGetResponse.newBuilder().setValue(unsafeWrap(value.value())).build();
  }

  public Read<RawGetResponse> get(RawGet request) {
    byte[] key = request.key();
    Context context = request.context();
    return new RawRead<>(
        context,
        () ->
            RawException.check(
                settings.gate().checkRawKey("raw_get", context.getApiVersion(), key)),
        (snapshot, memory) -> {
          RawValue value = reader(snapshot, request.cf(), context).getCached(key);
          if (value == null) {
            return NOT_FOUND;
          }
          memory.reserveRow(value.value().length);
          return RawGetResponse.newBuilder().setValue(unsafeWrap(value.value())).build();
        },
        error -> RawGetResponse.newBuilder().setRegionError(error).build(),
        text -> RawGetResponse.newBuilder().setError(text).build(),
        () -> pointKey(request.cf(), key),
        true);
  }

  /** The single key that a get looks up. Null for versioned keys, which need a seek. */
  private Read.@Nullable PointKey pointKey(String cfName, byte[] userKey) {
    return isDefaultCf(cfName) && !format.isVersioned()
        ? new Read.PointKey(Cf.DEFAULT, format.encodeKey(userKey))
        : null;
  }

  private static boolean isDefaultCf(String cfName) {
    return cfName.isEmpty() || cfName.equals(Cf.DEFAULT.wireName());
  }

  public Read<RawBatchGetResponse> batchGet(RawBatchGetRequest request) {
    Context context = request.getContext();
    List<byte[]> keys = request.getKeysList().stream().map(ByteString::toByteArray).toList();
    return new RawRead<RawBatchGetResponse>(
            context,
            () -> settings.checkKeys("raw_batch_get", context.getApiVersion(), keys),
            (snapshot, memory) -> {
              RawReader reader = reader(snapshot, request.getCf(), context);
              RawBatchGetResponse.Builder response = RawBatchGetResponse.newBuilder();
              Consumer<KvPair> sink = withMemoryReservation(memory, response::addPairs);
              for (int from = 0; from < keys.size(); ) {
                from +=
                    getAll(
                        reader,
                        keys.subList(from, Math.min(from + MAX_MULTI_GET_KEYS, keys.size())),
                        sink);
              }
              return response.build();
            },
            error -> RawBatchGetResponse.newBuilder().setRegionError(error).build(),
            text -> RawBatchGetResponse.newBuilder().addPairs(failure(text)).build())
        .shortIf(keys.size() <= Dispatcher.MAX_SHORT_KEYS);
  }

  /** Returns how many of the leading keys it read; see {@link RawReader#getAll}. */
  private static int getAll(RawReader reader, List<byte[]> keys, Consumer<KvPair> sink) {
    List<@Nullable RawValue> values = reader.getAll(keys);
    for (int i = 0; i < values.size(); i++) {
      RawValue value = values.get(i);
      if (value != null) {
        sink.accept(
            KvPair.newBuilder()
                .setKey(unsafeWrap(keys.get(i)))
                .setValue(unsafeWrap(value.value()))
                .build());
      }
    }
    return values.size();
  }

  /** A sink that reserves memory for each pair. */
  private static Consumer<KvPair> withMemoryReservation(
      RequestMemory memory, Consumer<KvPair> pairs) {
    return pair -> {
      memory.reserveRow(pair.getKey().size() + (long) pair.getValue().size());
      pairs.accept(pair);
    };
  }

  public Read<Encoded<RawScanResponse>> scan(RawScanRequest request) {
    Context context = request.getContext();
    byte[] start = request.getStartKey().toByteArray();
    byte[] end = request.getEndKey().toByteArray();
    boolean reverse = request.getReverse();
    return new RawRead<Encoded<RawScanResponse>>(
            context,
            () ->
                RawException.check(
                    reverse
                        ? settings
                            .gate()
                            .checkRawRange("raw_scan", context.getApiVersion(), end, start)
                        : settings
                            .gate()
                            .checkRawRange("raw_scan", context.getApiVersion(), start, end)),
            (snapshot, memory) -> {
              PairEncoder pairs = new PairEncoder(RawScanResponse.KVS_FIELD_NUMBER, memory);
              RawReader reader = reader(snapshot, request.getCf(), context);
              scan(reader, request, start, end, pairs);
              return pairs.finish(RawScanResponse.parser());
            },
            error -> Encoded.of(RawScanResponse.newBuilder().setRegionError(error).build()),
            text -> Encoded.of(RawScanResponse.newBuilder().addKvs(failure(text)).build()))
        .shortIf(Dispatcher.isShortScan(request.getLimit()));
  }

  private static void scan(
      RawReader reader, RawScanRequest request, byte[] start, byte[] end, PairSink sink) {
    long limit = Integer.toUnsignedLong(request.getLimit());
    if (request.getReverse()) {
      reader.scanReverse(start, end, limit, request.getKeyOnly(), sink);
    } else {
      reader.scanForward(start, end, limit, request.getKeyOnly(), sink);
    }
  }

  public Read<Encoded<RawBatchScanResponse>> batchScan(RawBatchScanRequest request) {
    Context context = request.getContext();
    List<KeyRange> ranges = fillEndKeys(request.getRangesList());
    return new RawRead<>(
        context,
        () ->
            RawException.check(
                settings
                    .gate()
                    .checkRawRanges(
                        "raw_batch_scan", context.getApiVersion(), ranges, request.getReverse())),
        (snapshot, memory) -> {
          // A client with stale region bounds may have split its ranges wrongly. Checking after the
          // snapshot lets it get the epoch error first.
          checkRanges(ranges, request.getReverse());
          PairEncoder pairs = new PairEncoder(RawBatchScanResponse.KVS_FIELD_NUMBER, memory);
          RawReader reader = reader(snapshot, request.getCf(), context);
          for (KeyRange range : ranges) {
            scanOne(reader, request, range, pairs);
          }
          return pairs.finish(RawBatchScanResponse.parser());
        },
        error -> Encoded.of(RawBatchScanResponse.newBuilder().setRegionError(error).build()),
        text -> Encoded.of(RawBatchScanResponse.newBuilder().addKvs(failure(text)).build()));
  }

  private static void scanOne(
      RawReader reader, RawBatchScanRequest request, KeyRange range, PairSink sink) {
    byte[] start = range.getStartKey().toByteArray();
    byte[] end = range.getEndKey().toByteArray();
    long limit = Integer.toUnsignedLong(request.getEachLimit());
    if (request.getReverse()) {
      reader.scanReverse(start, end, limit, request.getKeyOnly(), sink);
    } else {
      reader.scanForward(start, end, limit, request.getKeyOnly(), sink);
    }
  }

  public Read<RawGetKeyTTLResponse> getKeyTtl(RawGetKeyTTLRequest request) {
    byte[] key = request.getKey().toByteArray();
    Context context = request.getContext();
    return new RawRead<>(
        context,
        () -> {
          RawException.check(
              settings.gate().checkRawKey("raw_get_key_ttl", context.getApiVersion(), key));
          if (!format.ttlSupported()) {
            throw RawException.getTtlNotEnabled();
          }
        },
        (snapshot, memory) -> {
          long now = settings.nowSeconds();
          RawValue value = reader(snapshot, request.getCf(), context, now).get(key);
          return value == null
              ? RawGetKeyTTLResponse.newBuilder().setNotFound(true).build()
              : RawGetKeyTTLResponse.newBuilder().setTtl(value.ttl(now)).build();
        },
        error -> RawGetKeyTTLResponse.newBuilder().setRegionError(error).build(),
        text -> RawGetKeyTTLResponse.newBuilder().setError(text).build());
  }

  public Read<RawChecksumResponse> checksum(RawChecksumRequest request) {
    Context context = request.getContext();
    List<KeyRange> ranges = request.getRangesList();
    return new RawRead<>(
        context,
        () -> {
          if (request.getAlgorithm() != ChecksumAlgorithm.Crc64_Xor) {
            throw RawException.unknownChecksum(request.getAlgorithmValue());
          }
          RawException.check(
              settings
                  .gate()
                  .checkRawRanges("raw_checksum", context.getApiVersion(), ranges, false));
        },
        (snapshot, memory) -> {
          RawReader reader = reader(snapshot, "", context);
          RawChecksum checksum = new RawChecksum();
          for (KeyRange range : ranges) {
            byte[] start = range.getStartKey().toByteArray();
            reader.forEach(start, range.getEndKey().toByteArray(), checksum::add);
          }
          return checksum.toResponse();
        },
        error -> RawChecksumResponse.newBuilder().setRegionError(error).build(),
        text -> RawChecksumResponse.newBuilder().setError(text).build());
  }

  private RawReader reader(RegionSnapshot snapshot, String cfName, Context context) {
    return reader(snapshot, cfName, context, settings.nowSeconds());
  }

  private RawReader reader(
      RegionSnapshot snapshot, String cfName, Context context, long nowSeconds) {
    Cf cf = format.resolveCf(cfName);
    ReadOptions options = ReadOptions.DEFAULT.withFillCache(!context.getNotFillCache());
    return new RawReader(format, snapshot, cf, nowSeconds, options);
  }

  private static KvPair failure(String text) {
    return KvPair.newBuilder().setError(KeyError.newBuilder().setAbort(text)).build();
  }

  /** A raw read assembled from its steps. Raw reads check no locks and no timestamps. */
  private record RawRead<R>(
      Context context,
      Runnable checks,
      BiFunction<RegionSnapshot, RequestMemory, R> body,
      Function<Error, R> regionErrors,
      Function<String, R> errorResponses,
      Supplier<Read.@Nullable PointKey> point,
      boolean isShort)
      implements Read<R> {
    RawRead(
        Context context,
        Runnable checks,
        BiFunction<RegionSnapshot, RequestMemory, R> body,
        Function<Error, R> regionErrors,
        Function<String, R> errorResponses) {
      this(context, checks, body, regionErrors, errorResponses, () -> null, false);
    }

    RawRead<R> shortIf(boolean condition) {
      return new RawRead<>(context, checks, body, regionErrors, errorResponses, point, condition);
    }

    @Override
    public Read.@Nullable PointKey pointKey() {
      return point.get();
    }

    @Override
    public ReadGuard guard() {
      return context.getReplicaRead() ? new ReadGuard.Replica(0, List.of()) : ReadGuard.LEADER;
    }

    @Override
    public void beforeSnapshot() {
      checks.run();
    }

    @Override
    public R read(RequestSnapshot snapshot, RequestMemory memory) {
      return body.apply(snapshot, memory);
    }

    @Override
    public R regionError(Error error) {
      return regionErrors.apply(error);
    }

    /**
     * Reports an oversized request as a region error, because RawKV clients ignore the error in a
     * KvPair and would mistake a failed scan for a complete one.
     */
    @Override
    public R errorResponse(RutileException cause) {
      if (cause instanceof TxnException e && e.error() instanceof TxnError.RequestTooLarge) {
        return regionError(RegionErrors.requestTooLarge(e.error().text()).error());
      }
      return errorResponses.apply(cause.getMessage());
    }
  }

  /** Fills in each missing end key, except the last range's, with the next range's start key. */
  private static List<KeyRange> fillEndKeys(List<KeyRange> ranges) {
    List<KeyRange> resolved = new ArrayList<>(ranges);
    for (int i = 0; i + 1 < resolved.size(); i++) {
      KeyRange range = resolved.get(i);
      if (range.getEndKey().isEmpty()) {
        resolved.set(i, range.toBuilder().setEndKey(ranges.get(i + 1).getStartKey()).build());
      }
    }
    return resolved;
  }

  /** Checks that each bounded range starts before its end, or after it for a reverse scan. */
  private static void checkRanges(List<KeyRange> ranges, boolean reverse) {
    for (KeyRange range : ranges) {
      byte[] end = range.getEndKey().toByteArray();
      int cmp = Arrays.compareUnsigned(range.getStartKey().toByteArray(), end);
      if (end.length > 0 && (reverse ? cmp <= 0 : cmp >= 0)) {
        throw RawException.invalidRanges();
      }
    }
  }
}
