package io.rutile.coprocessor.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.base.collect.Lists;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.exec.Execution;
import io.rutile.coprocessor.exec.Query;
import io.rutile.coprocessor.scan.TableRanges;
import io.rutile.coprocessor.statistics.Analyze;
import io.rutile.coprocessor.statistics.Checksum;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.tipb.AnalyzeReq;
import io.rutile.proto.tipb.ChecksumRequest;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.storage.ExtraRegions;
import io.rutile.txn.storage.TxnStorage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Serves the requests that TiDB pushes down: queries over the rows of one region, ANALYZE and
 * checksums. Thread-safe. Requests run on the read pool, except that {@linkplain Plan short
 * queries} may run on the calling thread.
 */
public final class Coprocessor {
  private static final int DAG = 103;
  private static final int ANALYZE = 104;
  private static final int CHECKSUM = 105;

  private final TxnStorage storage;
  private final ExtraRegions extraRegions;
  private final Clock clock;
  private final Randoms randoms;
  private final Settings settings;
  private final PlanCache plans = new PlanCache(data -> parse(data, DAGRequest.parser()));

  /** Limits of pushed-down queries. */
  @Section("server")
  public record Settings(
      @Setting(
              key = "end-point-request-max-handle-duration",
              about = "Timeout of a coprocessor request whose client does not set one.",
              byDefault = "60s",
              min = "1ms")
          Duration maxDuration,
      @Setting(
              key = "end-point-recursion-limit",
              about = "Maximum nesting depth of the expressions in a coprocessor request.",
              byDefault = "1000",
              min = "1")
          int recursionLimit) {}

  /**
   * @param randoms the source of randomness for sampling in ANALYZE
   */
  public Coprocessor(TxnStorage storage, Clock clock, Randoms randoms, Settings settings) {
    this.storage = storage;
    this.extraRegions = storage.extraRegions();
    this.clock = clock;
    this.randoms = randoms;
    this.settings = settings;
  }

  /** Preloads the scalar functions, for which the first query would wait half a second. */
  public void loadFunctions() {
    storage.readPool().offer(Priority.LOW, Execution::loadFunctions);
  }

  /**
   * Serves a request and its batched tasks for other regions of this store. The returned stage
   * fails only on an internal error in this store.
   */
  public CompletionStage<Response> serve(Request request) {
    Function<Request, CompletionStage<Response>> regionHandler = createRegionHandler(request);
    return request.getTasksCount() == 0
        ? regionHandler.apply(request)
        : new BatchedTasks(storage.memory()).serve(request, regionHandler);
  }

  /** Parses the plan once, and returns a handler that runs it on any of the request's regions. */
  private Function<Request, CompletionStage<Response>> createRegionHandler(Request request) {
    try {
      if (request.getTp() == DAG) {
        Plan plan = plans.get(request.getData());
        return regionRequest ->
            read(
                regionRequest,
                plan.query().getStartTsFallback(),
                ranges -> query(plan, regionRequest, ranges));
      } else if (request.getTp() == ANALYZE) {
        AnalyzeReq analyze = parse(request.getData(), AnalyzeReq.parser());
        return regionRequest ->
            read(regionRequest, analyze.getStartTsFallback(), ranges -> analyze(analyze, ranges));
      } else if (request.getTp() == CHECKSUM) {
        ChecksumRequest checksumRequest = parse(request.getData(), ChecksumRequest.parser());
        return regionRequest ->
            read(
                regionRequest,
                checksumRequest.getStartTsFallback(),
                ranges -> checksum(checksumRequest, ranges));
      }
      throw new PlanException("unsupported tp " + request.getTp());
    } catch (PlanException e) {
      Response error = Response.newBuilder().setOtherError(String.valueOf(e.getMessage())).build();
      return regionRequest -> CompletableFuture.completedFuture(error);
    }
  }

  private CompletionStage<Response> read(
      Request request, long fallbackTs, Function<List<KeyRange>, Work> work) {
    List<KeyRange> ranges = Lists.map(request.getRangesList(), TableRanges::fromProto);
    long startTs = request.getStartTs() == 0 ? fallbackTs : request.getStartTs();
    return storage.query(
        new RegionRead(request, startTs, ranges, work.apply(ranges), extraRegions),
        settings.maxDuration());
  }

  private Work query(Plan plan, Request request, List<KeyRange> ranges) {
    DAGRequest dagRequest = plan.query();
    Query.Page page =
        new Query.Page(
            request.getPagingSize(), request.getPagingSizeBytes(), request.getMaxKeysRead());
    boolean isTableScan =
        dagRequest.getExecutorsCount() > 0
            && dagRequest.getExecutors(0).getTp() == ExecType.TypeTableScan;
    return new Work(
        isTableScan ? "coprocessor_select" : "coprocessor_index",
        false,
        ranges.size() <= Dispatcher.MAX_SHORT_KEYS && plan.isShort(),
        (rows, checkpoint) -> {
          Query execution = new Query(dagRequest, ranges, rows, page, clock);
          Query.Result result = execution.run(checkpoint);
          plan.onRun(execution.scannedRows(), execution.scannedBytes());
          Response.Builder response =
              Response.newBuilder()
                  .setData(ResponseBytes.of(result.response()))
                  .setCanBeCached(result.cacheable());
          response
              .getExecDetailsV2Builder()
              .getTimeDetailV2Builder()
              .setKvReadWallTimeNs(result.scanNanos());
          KeyRange scanned = result.scanned();
          return scanned == null ? response : response.setRange(TableRanges.toProto(scanned));
        });
  }

  private Work analyze(AnalyzeReq request, List<KeyRange> ranges) {
    return new Work(
        "coprocessor_analyze",
        false,
        false,
        (rows, checkpoint) ->
            Response.newBuilder()
                .setData(
                    Analyze.collect(
                        request,
                        ranges,
                        rows,
                        clock,
                        randoms.create("analyze-samples"),
                        checkpoint)));
  }

  /** Checksums are also served during a flashback, because backups compare them then. */
  private static Work checksum(ChecksumRequest request, List<KeyRange> ranges) {
    return new Work(
        "coprocessor_checksum",
        true,
        false,
        (rows, checkpoint) ->
            Response.newBuilder()
                .setData(Checksum.collect(request, ranges, rows, checkpoint).toByteString()));
  }

  private <M extends MessageLite> M parse(ByteString data, Parser<M> parser) {
    CodedInputStream in = data.newCodedInput();
    in.setRecursionLimit(settings.recursionLimit());
    try {
      return parser.parseFrom(in);
    } catch (InvalidProtocolBufferException e) {
      throw new PlanException("failed to decode the coprocessor request: " + e.getMessage());
    }
  }
}
