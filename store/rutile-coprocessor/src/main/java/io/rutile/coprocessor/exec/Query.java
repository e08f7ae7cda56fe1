package io.rutile.coprocessor.exec;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.eval.TimeZones;
import io.rutile.coprocessor.scan.RangeScan;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.EncodeType;
import io.rutile.proto.tipb.Error;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.ExecutorExecutionSummary;
import io.rutile.proto.tipb.IntermediateOutput;
import io.rutile.proto.tipb.IntermediateOutputChannel;
import io.rutile.proto.tipb.SelectResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs one pushed-down query over the rows of a region, and builds its response batch by batch.
 * Batches start small, so that a query that needs few rows reads few.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class Query {
  private static final int INITIAL_BATCH_ROWS = Threshold.of(32);
  private static final int MAX_WARNINGS = 64;
  private static final int DIV_PRECISION_INCREMENT = 4;

  /**
   * The limits at which a response ends early, leaving the rest to another request. 0 means no
   * limit.
   *
   * @param rows the limit on rows returned
   * @param bytes the limit on bytes scanned
   * @param keys the limit on keys scanned
   */
  public record Page(long rows, long bytes, long keys) {
    public static final Page ALL = new Page(0, 0, 0);

    /** Whether the client asks for the rest of a response that ends early. */
    boolean isPaging() {
      return rows > 0 || bytes > 0;
    }

    boolean isLimited() {
      return isPaging() || keys > 0;
    }
  }

  /** Called between batches and function calls. May suspend the request, or throw to end it. */
  @FunctionalInterface
  public interface Checkpoint {
    void check();
  }

  /**
   * The outcome of a query.
   *
   * @param scanned the range that was scanned, if the response ended early
   * @param cacheable whether the response is valid for all later reads until the next write
   * @param scanNanos time spent in the table or index scan
   */
  public record Result(
      SelectResponse response, @Nullable KeyRange scanned, boolean cacheable, long scanNanos) {}

  private final DAGRequest request;
  private final Page page;
  private final EvalContext context;
  private final List<@Nullable Executor> executors;
  private final Executor root;
  private final RangeScan scan;
  private final Output output;
  private final List<Channel> channels = new ArrayList<>();

  /** An intermediate output, for the index entries whose rows were not looked up. */
  private static final class Channel {
    private final Output output;
    private final IntermediateOutput.Builder response;
    private long rows;

    Channel(Output output) {
      this.output = output;
      this.response = IntermediateOutput.newBuilder().setEncodeType(output.encoding());
    }

    void write(Batch entries) {
      response.addChunks(output.encode(entries));
      rows += entries.size();
    }
  }

  /** Throws {@link PlanException} if the plan is invalid or unsupported. */
  public Query(DAGRequest request, List<KeyRange> ranges, RowStore store, Page page, Clock clock) {
    this.request = request;
    this.page = isResumable(request) ? page : new Page(page.rows(), 0, page.keys());
    this.context = createContext(request);
    boolean chunkEncoding = request.getEncodeType() == EncodeType.TypeChunk;
    PlanBuilder plan =
        new PlanBuilder(
            new Execution(context, clock, page.rows(), this.page.isPaging(), page.keys()),
            store,
            ranges,
            this.page.isLimited(),
            chunkEncoding);
    try {
      plan.build(request.getExecutorsList());
    } catch (EvalException e) {
      throw new PlanException(String.valueOf(e.getMessage()));
    }
    this.executors = plan.executors();
    this.root = plan.root();
    this.scan = plan.scan();
    this.output = new Output(context, root.schema(), request.getOutputOffsetsList(), chunkEncoding);
    for (IntermediateOutputChannel channel : request.getIntermediateOutputChannelsList()) {
      channels.add(createChannel(channel, chunkEncoding));
    }
    for (Executor executor : executors) {
      if (executor instanceof IndexLookUp lookUp && !lookUp.hasUnresolvedConsumer()) {
        throw new PlanException(
            "IndexLookup should have exactly one intermediate output channel, but got 0");
      }
    }
  }

  /**
   * Whether another request can resume after any scanned row, as the byte limit requires. Executors
   * that buffer rows would lose the buffered rows. Such executors enforce the row and key limits
   * themselves.
   */
  private static boolean isResumable(DAGRequest request) {
    for (int i = 1; i < request.getExecutorsCount(); i++) {
      ExecType type = request.getExecutors(i).getTp();
      if (type != ExecType.TypeSelection && type != ExecType.TypeProjection) {
        return false;
      }
    }
    return true;
  }

  private Channel createChannel(IntermediateOutputChannel channel, boolean chunkEncoding) {
    int index = channel.getExecutorIdx();
    if (!channel.hasExecutorIdx()
        || index < 0
        || index >= executors.size()
        || !(executors.get(index) instanceof IndexLookUp source)) {
      throw new PlanException(
          "Invalid intermediate output channel idx: " + Integer.toUnsignedString(index));
    }
    Output entries =
        new Output(
            context, source.source().schema(), channel.getOutputOffsetsList(), chunkEncoding);
    Channel outputChannel = new Channel(entries);
    source.setUnresolvedConsumer(outputChannel::write);
    return outputChannel;
  }

  private static EvalContext createContext(DAGRequest request) {
    return new EvalContext(
        request.getFlags(),
        request.getSqlMode(),
        TimeZones.of(request.getTimeZoneName(), request.getTimeZoneOffset()),
        request.hasDivPrecisionIncrement()
            ? request.getDivPrecisionIncrement()
            : DIV_PRECISION_INCREMENT,
        request.hasMaxWarningCount()
            ? Math.clamp(request.getMaxWarningCount(), 0, Integer.MAX_VALUE)
            : MAX_WARNINGS);
  }

  /**
   * Runs the query to completion or to the end of the page. Evaluation errors are reported in the
   * response.
   */
  public Result run(Checkpoint checkpoint) {
    context.setCheckpoint(checkpoint::check);
    try {
      return buildResponse(checkpoint);
    } catch (EvalException e) {
      return errorResult(e.mysqlCode(), e);
    } catch (CorruptionException e) {
      return errorResult(EvalException.UNKNOWN, e);
    }
  }

  public long scannedRows() {
    return scan.rows();
  }

  public long scannedBytes() {
    return scan.bytes();
  }

  private Result errorResult(int code, Exception failure) {
    Error error =
        Error.newBuilder().setCode(code).setMsg(String.valueOf(failure.getMessage())).build();
    return result(SelectResponse.newBuilder().setError(error), null);
  }

  private Result result(SelectResponse.Builder response, @Nullable KeyRange scanned) {
    long scanNanos = Objects.requireNonNull(executors.getFirst()).elapsedNanos();
    return new Result(
        response.build(), scanned, !response.hasError() && isCacheable(scanned != null), scanNanos);
  }

  /**
   * Returns whether TiDB may cache the result. Its cache key holds the plan, the ranges and whether
   * the request uses paging, so a partial result is cacheable only with paging. Index lookups are
   * not cacheable, because rows in other regions have their own data versions.
   */
  private boolean isCacheable(boolean partial) {
    return (!partial || page.isPaging())
        && !scan.metNewerData()
        && !context.isNondeterministic()
        && channels.isEmpty();
  }

  private Result buildResponse(Checkpoint checkpoint) {
    SelectResponse.Builder response = SelectResponse.newBuilder();
    long returnedRows = 0;
    for (int rows = INITIAL_BATCH_ROWS; ; rows = Math.min(rows * 2, Executor.MAX_ROWS)) {
      checkpoint.check();
      Batch batch = root.next(rows);
      batch.throwIfFailed();
      if (batch.size() > 0) {
        response.addChunks(output.encode(batch));
        returnedRows += batch.size();
      }
      long entries = 0;
      for (Channel channel : channels) {
        entries += channel.rows;
      }
      if (batch.end() != Batch.End.MORE || isPageFull(returnedRows + entries)) {
        boolean partial = batch.end() != Batch.End.LAST && page.isLimited();
        finish(response);
        return result(response, partial ? scan.takeScanned() : null);
      }
    }
  }

  private boolean isPageFull(long returnedRows) {
    return (page.rows() > 0 && returnedRows >= page.rows())
        || (page.bytes() > 0 && scan.bytes() >= page.bytes());
  }

  private void finish(SelectResponse.Builder response) {
    response
        .setEncodeType(output.encoding())
        .addAllOutputCounts(scan.takeCounts())
        .setWarningCount(context.warningCount());
    for (EvalContext.Warning warning : context.warnings()) {
      response.addWarnings(Error.newBuilder().setCode(warning.code()).setMsg(warning.message()));
    }
    if (request.getCollectExecutionSummaries()) {
      for (Executor executor : executors) {
        response.addExecutionSummaries(
            ExecutorExecutionSummary.newBuilder()
                .setTimeProcessedNs(executor == null ? 0 : executor.elapsedNanos())
                .setNumProducedRows(executor == null ? 0 : executor.producedRows())
                .setNumIterations(executor == null ? 0 : executor.iterations()));
      }
    }
    channels.forEach(channel -> response.addIntermediateOutputs(channel.response));
  }
}
