package io.rutile.coprocessor.statistics;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.coprocessor.codec.MessageBytes;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.proto.tipb.AnalyzeColumnsReq;
import io.rutile.proto.tipb.AnalyzeColumnsResp;
import io.rutile.proto.tipb.AnalyzeMixedResp;
import io.rutile.proto.tipb.AnalyzeReq;
import io.rutile.proto.tipb.AnalyzeType;
import java.util.List;
import java.util.random.RandomGenerator;

/** Serves ANALYZE for the rows of one region. */
public final class Analyze {
  private Analyze() {}

  /** Returns the encoded response for the request's type. */
  public static ByteString collect(
      AnalyzeReq request,
      List<KeyRange> ranges,
      RowStore store,
      Clock clock,
      RandomGenerator random,
      Checkpoint checkpoint) {
    return switch (request.getTp()) {
      case TypeIndex, TypeCommonHandle ->
          encode(
              IndexStatistics.collect(
                  request.getIdxReq(),
                  request.getTp() == AnalyzeType.TypeCommonHandle,
                  ranges,
                  store,
                  checkpoint));
      case TypeColumn -> {
        AnalyzeColumnsReq columns = request.getColReq();
        yield encode(
            new ColumnStatistics(
                    columns, new TableColumns(columns, ranges, store, clock), null, random)
                .collect(checkpoint));
      }
      case TypeMixed -> {
        AnalyzeColumnsReq columns = request.getColReq();
        IndexStatistics primary = IndexStatistics.ofPrimaryKey(columns);
        AnalyzeColumnsResp response =
            new ColumnStatistics(
                    columns, new TableColumns(columns, ranges, store, clock), primary, random)
                .collect(checkpoint);
        yield encode(
            AnalyzeMixedResp.newBuilder()
                .setColumnsResp(response)
                .setIndexResp(primary.toProto())
                .build());
      }
      case TypeFullSampling -> {
        AnalyzeColumnsReq columns = request.getColReq();
        yield MessageBytes.field(
            AnalyzeColumnsResp.ROW_COLLECTOR_FIELD_NUMBER,
            new RowSamples(columns, new TableColumns(columns, ranges, store, clock), random)
                .collect(checkpoint));
      }
      case TypeSampleIndex -> throw new PlanException("Analyze of this kind not implemented");
    };
  }

  static ByteString encode(MessageLite message) {
    QueryMemory.current().retained().reserve(message.getSerializedSize());
    return message.toByteString();
  }
}
