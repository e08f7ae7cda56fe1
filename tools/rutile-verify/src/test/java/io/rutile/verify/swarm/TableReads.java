package io.rutile.verify.swarm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.tipb.ChecksumRequest;
import io.rutile.proto.tipb.ChecksumResponse;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.SelectResponse;
import java.util.List;
import java.util.Map;

/** Compares what the coprocessor reads from a table with a model. The table has one text column. */
record TableReads(AdjacentKeys rows, long timestamp, Map<Bytes, Bytes> model) {
  private static final int DAG = 103;
  private static final int CHECKSUM = 105;
  private static final int COLUMN = 2;
  private static final int VAR_INT_FLAG = 8;
  private static final int COMPACT_BYTES_FLAG = 2;

  /** The bytes of a row before the column's datum. */
  private static final int COLUMN_ID_BYTES = 2;

  static Bytes row(String text) {
    return Bytes.of(
        new ByteWriter()
            .writeByte(VAR_INT_FLAG)
            .writeSignedVarint(COLUMN)
            .writeByte(COMPACT_BYTES_FLAG)
            .writeCompactBytes(text.getBytes(UTF_8))
            .toByteArray());
  }

  /** Checks a table scan, the point ranges of an index lookup, and a checksum. */
  void check() {
    DAGRequest.Builder query = DAGRequest.newBuilder().addOutputOffsets(0);
    query
        .addExecutorsBuilder()
        .setTp(ExecType.TypeTableScan)
        .getTblScanBuilder()
        .addColumnsBuilder()
        .setColumnId(COLUMN)
        .setTp(MysqlType.VARCHAR);
    for (AdjacentKeys.Slice slice : rows.slices()) {
      List<Range> whole = List.of(slice.run().range());
      Bytes expected =
          slice.run().present(model).stream()
              .map(model::get)
              .map(row -> row.slice(COLUMN_ID_BYTES, row.size()))
              .reduce(Bytes.EMPTY, Bytes::concat);
      for (List<Range> ranges :
          List.of(whole, slice.run().keys().stream().map(Range::prefix).toList())) {
        SelectResponse result = serve(slice, ranges, DAG, query.build(), SelectResponse.parser());
        assertThat(
                result.getChunksList().stream()
                    .map(chunk -> Bytes.of(chunk.getRowsData().toByteArray()))
                    .reduce(Bytes.EMPTY, Bytes::concat))
            .as("a query of %d ranges in %s %s", ranges.size(), whole, result.getError())
            .isEqualTo(expected);
      }
      ChecksumResponse sum =
          serve(
              slice,
              whole,
              CHECKSUM,
              ChecksumRequest.getDefaultInstance(),
              ChecksumResponse.parser());
      slice.verifyChecksum("a checksum", sum.getTotalKvs(), sum.getChecksum(), model);
    }
  }

  private <R> R serve(
      AdjacentKeys.Slice slice, List<Range> ranges, int type, Message body, Parser<R> parser) {
    Request.Builder request =
        Request.newBuilder()
            .setContext(slice.context())
            .setTp(type)
            .setStartTs(timestamp)
            .setData(body.toByteString());
    ranges.forEach(range ->
        request
            .addRangesBuilder()
            .setStart(rows.requestKey(range.start()))
            .setEnd(rows.requestKey(range.end())));
    Response response = slice.leader().coprocessor(request.build());
    AdjacentKeys.requireServed(
        !response.hasRegionError() && !response.hasLocked() && response.getOtherError().isEmpty(),
        response);
    try {
      return parser.parseFrom(response.getData());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
