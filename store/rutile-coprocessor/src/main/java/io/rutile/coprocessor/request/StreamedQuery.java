package io.rutile.coprocessor.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.threshold.Threshold;
import io.rutile.proto.coprocessor.KeyRange;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.EncodeType;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.SelectResponse;
import io.rutile.proto.tipb.StreamResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves a streaming query as a series of small pages. Each page is a separate request at the
 * query's timestamp, so a slow client holds neither a thread nor a snapshot. A plan that buffers
 * rows returns its result in one piece.
 *
 * <p>Not thread-safe.
 */
public final class StreamedQuery {
  /** The approximate number of rows per page. */
  private static final int PAGE_ROWS = Threshold.of(128);

  private static final int DAG = 103;

  private final boolean backward;
  private @Nullable Request next;

  public StreamedQuery(Request request) {
    Request.Builder first = request.toBuilder().setIsCacheEnabled(false).clearTasks();
    boolean descending = false;
    if (request.getTp() == DAG) {
      try {
        DAGRequest plan = DAGRequest.parseFrom(request.getData());
        descending = isBackward(plan);
        first
            .setData(plan.toBuilder().setEncodeType(EncodeType.TypeDefault).build().toByteString())
            .setPagingSize(isResumable(plan) ? PAGE_ROWS : 0);
      } catch (InvalidProtocolBufferException e) {
        // Serving the request will report the error.
      }
    }
    this.backward = descending;
    this.next = first.build();
  }

  private static boolean isBackward(DAGRequest plan) {
    return plan.getExecutorsCount() > 0
        && (plan.getExecutors(0).getTblScan().getDesc()
            || plan.getExecutors(0).getIdxScan().getDesc());
  }

  /** Whether another request can resume after any row. */
  private static boolean isResumable(DAGRequest plan) {
    return plan.getExecutorsList().stream()
        .skip(1)
        .allMatch(executor ->
            executor.getTp() == ExecType.TypeSelection
                || executor.getTp() == ExecType.TypeProjection);
  }

  /** The request for the next page, or null at the end. */
  public @Nullable Request next() {
    return next;
  }

  /**
   * Converts the response to the request from {@link #next()} into a stream response, and prepares
   * the following request.
   */
  public Response onResponse(Response page) {
    Request request = next;
    next = null;
    if (request == null
        || page.hasRegionError()
        || page.hasLocked()
        || !page.getOtherError().isEmpty()) {
      return page;
    }
    SelectResponse result;
    try {
      result = SelectResponse.parseFrom(page.getData());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("failed to decode a partial coprocessor response", e);
    }
    StreamResponse.Builder streamResponse =
        StreamResponse.newBuilder()
            .setData(rows(result).toByteString())
            .addAllWarnings(result.getWarningsList())
            .setWarningCount(result.getWarningCount())
            .addAllOutputCounts(result.getOutputCountsList());
    if (result.hasError()) {
      streamResponse.setError(result.getError());
    } else if (page.hasRange()) {
      List<KeyRange> remaining = remainingRanges(request.getRangesList(), page.getRange());
      next =
          remaining.isEmpty()
              ? null
              : request.toBuilder().clearRanges().addAllRanges(remaining).build();
    }
    return page.toBuilder()
        .setData(streamResponse.build().toByteString())
        .setRange(page.hasRange() ? page.getRange() : span(request.getRangesList()))
        .build();
  }

  private static Chunk rows(SelectResponse result) {
    ByteString rows = ByteString.EMPTY;
    for (Chunk chunk : result.getChunksList()) {
      rows = rows.concat(chunk.getRowsData());
    }
    return Chunk.newBuilder().setRowsData(rows).build();
  }

  private static KeyRange span(List<KeyRange> ranges) {
    return ranges.isEmpty()
        ? KeyRange.getDefaultInstance()
        : ranges.getFirst().toBuilder().setEnd(ranges.getLast().getEnd()).build();
  }

  /** Returns the parts of the ranges that remain to be scanned. */
  private List<KeyRange> remainingRanges(List<KeyRange> ranges, KeyRange scanned) {
    List<KeyRange> remaining = new ArrayList<>();
    for (KeyRange range : ranges) {
      KeyRange.Builder unscanned = range.toBuilder();
      if (backward && isLess(scanned.getStart(), range.getEnd())) {
        unscanned.setEnd(scanned.getStart());
      } else if (!backward && isLess(range.getStart(), scanned.getEnd())) {
        unscanned.setStart(scanned.getEnd());
      }
      if (isLess(unscanned.getStart(), unscanned.getEnd())) {
        remaining.add(unscanned.build());
      }
    }
    return remaining;
  }

  private static boolean isLess(ByteString a, ByteString b) {
    return ByteString.unsignedLexicographicalComparator().compare(a, b) < 0;
  }
}
