package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.coprocessor.KeyRange;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchGetResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawChecksumRequest;
import io.rutile.proto.kvrpcpb.RawChecksumResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.ScanResponse;
import io.rutile.proto.tipb.ChecksumRequest;
import io.rutile.proto.tipb.ChecksumResponse;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.SelectResponse;
import io.rutile.verify.pairs.Checksum;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** One attempt to read a {@link Slice} from one replica, by any of the read RPCs. */
record SliceReads(
    TableCluster cluster, Slice slice, Context context, long readTs, SplittableRandom random) {
  private static final int DAG = 103;
  private static final int CHECKSUM = 105;
  private static final int COLUMN = 2;
  private static final int MAX_LIMIT = 10;

  /** Thrown when a read returns an error instead of rows. */
  static final class ReadFailure extends RuntimeException {
    /** The key error, or the default instance for a region error. */
    final transient KeyError error;

    ReadFailure(KeyError error) {
      super(null, null, false, false);
      this.error = error;
    }
  }

  /** A model of TiDB's coprocessor cache. */
  static final class QueryCache {
    private record Key(long regionId, List<KeyRange> ranges) {}

    private record Entry(long startTs, Response response) {}

    private final Map<Key, Entry> entries = new HashMap<>();
    private long conditionalQueries;

    /** Returns the number of queries sent with the version of a cached result. */
    long conditionalQueries() {
      return conditionalQueries;
    }
  }

  Map<String, String> gets() {
    List<ByteString> keys = Latin1.toByteString(slice.keys());
    if (random.nextBoolean()) {
      return rowsOf(slice.table().raw() ? rawBatchGet(keys) : batchGet(keys));
    }
    Map<String, String> rows = new TreeMap<>();
    for (ByteString key : keys) {
      (slice.table().raw() ? rawGet(key) : get(key))
          .ifPresent(value -> rows.put(Latin1.text(key), Latin1.text(value)));
    }
    return rows;
  }

  private Optional<ByteString> get(ByteString key) {
    var request = GetRequest.newBuilder().setContext(context).setKey(key).setVersion(readTs);
    GetResponse response = call(store -> store.txn().get(request.build()));
    failOn(response.hasError(), response.getError());
    return response.getNotFound() ? Optional.empty() : Optional.of(response.getValue());
  }

  private Optional<ByteString> rawGet(ByteString key) {
    var request = RawGetRequest.newBuilder().setContext(context).setKey(key);
    RawGetResponse response = call(store -> store.raw().get(request.build()));
    return response.getNotFound() ? Optional.empty() : Optional.of(response.getValue());
  }

  private List<KvPair> batchGet(List<ByteString> keys) {
    var request = BatchGetRequest.newBuilder().setContext(context).setVersion(readTs);
    request.addAllKeys(keys);
    BatchGetResponse response = call(store -> store.txn().batchGet(request.build()));
    failOn(response.hasError(), response.getError());
    return response.getPairsList();
  }

  private List<KvPair> rawBatchGet(List<ByteString> keys) {
    var request = RawBatchGetRequest.newBuilder().setContext(context).addAllKeys(keys);
    return call(store -> store.raw().batchGet(request.build())).getPairsList();
  }

  /** Scans in pages, forward or backward. */
  Map<String, String> scan() {
    boolean reverse = random.nextBoolean();
    int limit = 2 + random.nextInt(MAX_LIMIT);
    ByteString bound = ByteString.copyFrom(reverse ? slice.start() : slice.end());
    ByteString from = ByteString.copyFrom(reverse ? slice.end() : slice.start());
    List<KvPair> pairs = new ArrayList<>();
    while (!from.equals(bound)) {
      List<KvPair> page = page(from, bound, reverse, limit);
      page.forEach(pair -> failOn(pair.hasError(), pair.getError()));
      pairs.addAll(page);
      if (page.size() < limit) {
        break;
      }
      ByteString last = page.getLast().getKey();
      from = reverse ? last : last.concat(Latin1.toByteString("\0"));
    }
    Map<String, String> rows = rowsOf(pairs);
    List<ByteString> keys = pairs.stream().map(KvPair::getKey).toList();
    require(
        Latin1.toByteString(rows.keySet()).equals(reverse ? keys.reversed() : keys),
        "a scan is out of order");
    return rows;
  }

  private List<KvPair> page(ByteString from, ByteString bound, boolean reverse, int limit) {
    if (slice.table().raw()) {
      var request = RawScanRequest.newBuilder().setContext(context).setReverse(reverse);
      request.setStartKey(from).setEndKey(bound).setLimit(limit);
      return call(store -> store.raw().scan(request.build())).getKvsList();
    }
    var request = ScanRequest.newBuilder().setContext(context).setReverse(reverse);
    request.setStartKey(from).setEndKey(bound).setLimit(limit).setVersion(readTs);
    ScanResponse response = call(store -> store.txn().scan(request.build()));
    failOn(response.hasError(), response.getError());
    return response.getPairsList();
  }

  /** Runs a paged table scan. Each page reports the range that it covered. */
  Map<String, String> pagedQuery() {
    ByteString datums = ByteString.EMPTY;
    Request.Builder request = tableScan().setPagingSize(1 + random.nextInt(MAX_LIMIT));
    request.setPagingSizeBytes(random.nextBoolean() ? 0 : 1 + random.nextInt(1000));
    while (true) {
      Response page = serve(request);
      datums = datums.concat(datumsOf(page));
      ByteString pageEnd = page.getRange().getEnd();
      if (!page.hasRange() || pageEnd.equals(request.getRanges(0).getEnd())) {
        return Table.decodeRows(datums);
      }
      request.getRangesBuilder(0).setStart(pageEnd);
    }
  }

  Map<String, String> cachedQuery(QueryCache cache) {
    Request.Builder request = tableScan().setIsCacheEnabled(true);
    var key = new QueryCache.Key(context.getRegionId(), request.getRangesList());
    QueryCache.Entry cached = cache.entries.get(key);
    if (cached != null && cached.startTs() <= readTs) {
      request.setCacheIfMatchVersion(cached.response().getCacheLastVersion());
      cache.conditionalQueries++;
    }
    Response response = serve(request);
    if (response.getIsCacheHit()) {
      cluster.world().probes.hit("query served from the cache");
      response = Objects.requireNonNull(cached).response();
    } else if (response.getCanBeCached() && response.getCacheLastVersion() > 0) {
      cache.entries.put(key, new QueryCache.Entry(readTs, response));
    }
    return Table.decodeRows(datumsOf(response));
  }

  Checksum checksum() {
    if (slice.table().raw()) {
      RawChecksumRequest.Builder request = RawChecksumRequest.newBuilder().setContext(context);
      request
          .addRangesBuilder()
          .setStartKey(ByteString.copyFrom(slice.start()))
          .setEndKey(ByteString.copyFrom(slice.end()));
      RawChecksumResponse sum = call(store -> store.raw().checksum(request.build()));
      return new Checksum(sum.getTotalKvs(), sum.getChecksum());
    }
    Response response = serve(request(CHECKSUM, ChecksumRequest.getDefaultInstance()));
    ChecksumResponse sum = parse(response, ChecksumResponse.parser());
    return new Checksum(sum.getTotalKvs(), sum.getChecksum());
  }

  private Request.Builder tableScan() {
    DAGRequest.Builder plan = DAGRequest.newBuilder().addOutputOffsets(0);
    plan.addExecutorsBuilder()
        .setTp(ExecType.TypeTableScan)
        .getTblScanBuilder()
        .addColumnsBuilder()
        .setColumnId(COLUMN)
        .setTp(MysqlType.VARCHAR);
    return request(DAG, plan.build());
  }

  /**
   * Builds a coprocessor request. Its range ends just after the last key, because a range that
   * spans a whole prefix would be treated as a point range.
   */
  private Request.Builder request(int type, Message body) {
    return Request.newBuilder()
        .setContext(context)
        .setTp(type)
        .setStartTs(readTs)
        .setData(body.toByteString())
        .addRanges(
            KeyRange.newBuilder()
                .setStart(ByteString.copyFrom(slice.start()))
                .setEnd(Latin1.toByteString(slice.keys().getLast() + '\0')));
  }

  private Response serve(Request.Builder request) {
    Request built = request.build();
    Response response = call(store -> store.query(built));
    failOn(response.hasLocked(), KeyError.newBuilder().setLocked(response.getLocked()).build());
    String error = response.getOtherError();
    failOn(!error.isEmpty(), KeyError.newBuilder().setAbort(error).build());
    return response;
  }

  private static ByteString datumsOf(Response response) {
    SelectResponse result = parse(response, SelectResponse.parser());
    require(!result.hasError(), "a query failed: " + result.getError().getMsg());
    return ByteString.copyFrom(result.getChunksList().stream().map(Chunk::getRowsData).toList());
  }

  private static <M> M parse(Response response, Parser<M> parser) {
    try {
      return parser.parseFrom(response.getData());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a corrupt coprocessor response", e);
    }
  }

  private static Map<String, String> rowsOf(List<KvPair> pairs) {
    Map<String, String> rows = new TreeMap<>();
    for (KvPair pair : pairs) {
      failOn(pair.hasError(), pair.getError());
      rows.put(Latin1.text(pair.getKey()), Latin1.text(pair.getValue()));
    }
    return rows;
  }

  private <R extends Message> R call(Function<StoreApi, CompletionStage<R>> request) {
    R response = cluster.callStore(context.getPeer().getStoreId(), request);
    failOn(Responses.hasRegionError(response), KeyError.getDefaultInstance());
    String error = Responses.errorText(response);
    failOn(!error.isEmpty(), KeyError.newBuilder().setAbort(error).build());
    return response;
  }

  private static void failOn(boolean failed, KeyError error) {
    if (failed) {
      throw new ReadFailure(error);
    }
  }
}
