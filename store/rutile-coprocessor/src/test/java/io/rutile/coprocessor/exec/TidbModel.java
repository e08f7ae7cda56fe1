package io.rutile.coprocessor.exec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.coprocessor.scan.TableRanges;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.coprocessor.StoreBatchTask;
import io.rutile.proto.coprocessor.StoreBatchTaskResponse;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.proto.kvrpcpb.IsolationLevel;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.SelectResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Models TiDB's side of a coprocessor request: paging, the key limit, batched tasks and the result
 * cache. It keeps TiDB's quirks, because the store must return correct results despite them.
 */
final class TidbModel {
  /**
   * The settings of a session; a limit of 0 is off.
   *
   * @param pageRows {@code tidb_min_paging_size}, with {@code tidb_enable_paging}
   * @param pageBytes {@code tidb_paging_size_bytes}
   * @param maxKeys {@code tidb_max_keys_read}
   * @param collects {@code tidb_enable_collect_execution_info}, without which TiDB neither counts
   *     keys nor adds to its cache
   * @param batches {@code tidb_store_batch_size}: each range is a task of one request
   * @param weak {@code tidb_read_consistency}
   */
  record Session(
      int pageRows, int pageBytes, int maxKeys, boolean collects, boolean batches, boolean weak) {
    static final Session UNLIMITED = new Session(0, 0, 0, true, false, false);

    /**
     * @param partial whether the plan's result may come in parts
     */
    static Session draw(Random random, boolean partial) {
      boolean collects = random.nextInt(5) > 0;
      boolean weak = random.nextInt(5) == 0;
      return partial
          ? new Session(
              limit(random, 2, 1000),
              limit(random, 3, 60_000),
              limit(random, 3, 3000),
              collects,
              random.nextInt(5) == 0,
              weak)
          : new Session(0, 0, 0, collects, false, weak);
    }

    /**
     * Returns a random limit or 0. Prefers powers of two, which often coincide with the end of a
     * batch.
     */
    private static int limit(Random random, int oneIn, int bound) {
      if (random.nextInt(oneIn) > 0) {
        return 0;
      }
      int limit = 1 + random.nextInt(bound);
      return random.nextBoolean() ? limit : Integer.highestOneBit(limit);
    }
  }

  /**
   * The key of TiDB's result cache. It excludes the page size, the key limit and the isolation
   * level.
   */
  private record CacheKey(
      ByteString plan, List<io.rutile.proto.coprocessor.KeyRange> ranges, boolean paged) {}

  private record Cached(long readTs, Response response) {}

  private final VersionedTable table;
  private final Map<CacheKey, Cached> cache = new HashMap<>();
  private int cacheHits;

  TidbModel(VersionedTable table) {
    this.table = table;
  }

  int cacheHits() {
    return cacheHits;
  }

  /** The partial results of a statement, in order, or null if it exceeds the key limit. */
  @Nullable List<SelectResponse> select(
      Session session, DAGRequest plan, long readTs, List<KeyRange> ranges) {
    boolean backward = plan.getExecutors(0).getTblScan().getDesc();
    Request.Builder request =
        Request.newBuilder()
            .setTp(103)
            .setData(plan.toByteString())
            .setStartTs(readTs)
            .setContext(
                VersionedTable.CONTEXT.toBuilder()
                    .setIsolationLevel(session.weak() ? IsolationLevel.RC : IsolationLevel.SI))
            .setPagingSize(session.pageRows())
            .setPagingSizeBytes(session.pageBytes());
    List<KeyRange> remainingRanges = ranges;
    if (session.batches() && ranges.size() > 1) {
      List<KeyRange> tasks = backward ? ranges.reversed() : ranges;
      remainingRanges = tasks.subList(0, 1);
      request.clearPagingSize();
      for (KeyRange task : tasks.subList(1, tasks.size())) {
        request.addTasks(
            StoreBatchTask.newBuilder().setRegionId(1).addRanges(TableRanges.toProto(task)));
      }
    }
    List<SelectResponse> results = new ArrayList<>();
    long keys = 0;
    while (!remainingRanges.isEmpty()) {
      // TiDB's worker may ask for the next page before it notices that the limit is reached.
      request.setMaxKeysRead(session.maxKeys() == 0 ? 0 : Math.max(1, session.maxKeys() - keys));
      request
          .clearRanges()
          .addAllRanges(remainingRanges.stream().map(TableRanges::toProto).toList());
      Response rawResponse = send(request);
      // TiDB decides this before it restores the range of a cached page.
      boolean continues = session.pageRows() > 0 || rawResponse.hasRange();
      Response response = throughCache(session, request, rawResponse);
      results.add(parse(response.getData()));
      long read = keysRead(rawResponse.getExecDetailsV2());
      for (StoreBatchTaskResponse task : rawResponse.getBatchResponsesList()) {
        assertThat(task.hasRegionError()).isFalse();
        results.add(parse(task.getData()));
        read += keysRead(task.getExecDetailsV2());
      }
      keys += session.collects() ? read : 0;
      if (session.maxKeys() > 0 && keys > session.maxKeys()) {
        return null;
      }
      // The next request carries the batched tasks again.
      remainingRanges =
          continues && response.hasRange()
              ? remaining(remainingRanges, TableRanges.fromProto(response.getRange()), backward)
              : List.of();
      request.setPagingSize(Math.min(2 * request.getPagingSize(), 50_000));
    }
    return results;
  }

  private Response send(Request.Builder request) {
    Cached cached = cache.get(cacheKey(request));
    boolean usable = cached != null && cached.readTs() <= request.getStartTs();
    request
        .setIsCacheEnabled(true)
        .setCacheIfMatchVersion(usable ? cached.response().getCacheLastVersion() : 0);
    Response response = table.serve(request.build());
    if (response.hasLocked()
        || response.getBatchResponsesList().stream().anyMatch(StoreBatchTaskResponse::hasLocked)) {
      table.resolveLocks();
      response = table.serve(request.build());
    }
    assertThat(response.hasLocked() || response.hasRegionError()).as("%s", response).isFalse();
    assertThat(response.getOtherError()).isEmpty();
    return response;
  }

  private Response throughCache(Session session, Request.Builder request, Response response) {
    if (response.getIsCacheHit()) {
      cacheHits++;
      Response cached = Objects.requireNonNull(cache.get(cacheKey(request))).response();
      boolean paging = session.pageRows() > 0 || session.pageBytes() > 0;
      return paging ? cached : cached.toBuilder().clearRange().build();
    }
    if (response.getCanBeCached() && session.collects()) {
      cache.put(cacheKey(request), new Cached(request.getStartTs(), response));
    }
    return response;
  }

  private static CacheKey cacheKey(Request.Builder request) {
    return new CacheKey(
        request.getData(),
        List.copyOf(request.getRangesList()),
        request.getPagingSize() > 0 || request.getPagingSizeBytes() > 0);
  }

  private static long keysRead(ExecDetailsV2 details) {
    return details.getScanDetailV2().getProcessedVersions();
  }

  private static List<KeyRange> remaining(List<KeyRange> ranges, KeyRange page, boolean backward) {
    List<KeyRange> remainingRanges = new ArrayList<>();
    for (KeyRange range : ranges) {
      byte[] start =
          !backward && Bytes.compare(range.start(), page.end()) < 0 ? page.end() : range.start();
      byte[] end =
          backward && Bytes.compare(page.start(), range.end()) < 0 ? page.start() : range.end();
      if (Bytes.compare(start, end) < 0) {
        remainingRanges.add(new KeyRange(start, end));
      }
    }
    return remainingRanges;
  }

  private static SelectResponse parse(ByteString data) {
    try {
      return SelectResponse.parseFrom(data);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
