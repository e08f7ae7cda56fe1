package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.coprocessor.KeyRange;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.tipb.AnalyzeReq;
import io.rutile.proto.tipb.AnalyzeType;
import io.rutile.proto.tipb.ChecksumRequest;
import io.rutile.proto.tipb.ChecksumResponse;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.SelectResponse;
import java.nio.ByteOrder;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests coprocessor requests over large rows and wide tables. */
@Tag("night")
class LargeQueriesTest extends LargeRequestsFixture {
  private static final int DAG = 103;
  private static final int ANALYZE = 104;
  private static final int CHECKSUM = 105;
  private static final int TIDB_PAGE_ROWS = 50_000;

  @BeforeAll
  static void load() {
    loadRows();
  }

  @Test
  void pagedQueriesOverLargeRowsSucceed() {
    concurrently(client ->
        assertThat(
                countPagedRows(
                    LARGE, LARGE.plan(BlobTable.groupBy(BlobTable.BLOB)).addOutputOffsets(1)))
            .isEqualTo(LARGE_ROWS));
    concurrently(client ->
        assertThat(countPagedRows(LARGE, LARGE.plan().addOutputOffsets(1))).isEqualTo(LARGE_ROWS));
  }

  @Test
  void aQueryOnAWideTableSucceeds() {
    DAGRequest.Builder plan = NARROW.plan();
    for (int column = 2; column < 102; column++) {
      plan.getExecutorsBuilder(0)
          .getTblScanBuilder()
          .addColumns(BlobTable.column(column + 1, MysqlType.NEW_DECIMAL));
      plan.addOutputOffsets(column);
    }
    assertThat(countPagedRows(NARROW, plan)).isEqualTo(NARROW_ROWS);
  }

  @Test
  void unpagedQueriesSucceedIfTheirResultFits() {
    Expr tenfold = BlobTable.repeat(BlobTable.BLOB, 10);
    assertThat(rowCount(query(LARGE, DAG, LARGE.plan(BlobTable.topN(1, tenfold)).build()))).isOne();
    for (Executor executor :
        List.of(
            BlobTable.groupBy(BlobTable.BLOB),
            BlobTable.topN(LARGE_ROWS, BlobTable.BLOB),
            BlobTable.groupBy(BlobTable.repeat(BlobTable.BLOB, 200)))) {
      concurrently(client ->
          assertThat(query(LARGE, DAG, LARGE.plan(executor).build()).getOtherError())
              .contains(QUOTA));
    }
  }

  @Test
  void batchedTasksThatDoNotFitAreReturnedToTheClient() {
    KeyRange tenRows = LARGE.range().toBuilder().setEnd(LARGE.key(10)).build();
    Request.Builder request =
        request(DAG, LARGE.plan().addOutputOffsets(1).build()).addRanges(tenRows);
    Context region = store.context(LARGE.start());
    for (int task = 0; task < 60; task++) {
      request
          .addTasksBuilder()
          .setTaskId(task)
          .addRanges(tenRows)
          .setRegionId(region.getRegionId())
          .setRegionEpoch(region.getRegionEpoch())
          .setPeer(region.getPeer());
    }
    assertThat(send(LARGE, request).getBatchResponsesList())
        .hasSize(60)
        .allMatch(task -> task.getData().size() > 10 * MB || task.hasRegionError());
  }

  @Test
  void analyzeAndChecksum() throws InvalidProtocolBufferException {
    AnalyzeReq.Builder analyze = AnalyzeReq.newBuilder().setTp(AnalyzeType.TypeFullSampling);
    analyze.getColReqBuilder().addColumnsInfo(BlobTable.column(2, MysqlType.BLOB)).setSampleRate(1);
    assertThat(query(LARGE, ANALYZE, analyze.build()).getOtherError()).contains(QUOTA);
    for (int column = 3; column < 300; column++) {
      analyze.getColReqBuilder().addColumnsInfo(BlobTable.column(column, MysqlType.LONG_LONG));
    }
    assertThat(query(NARROW, ANALYZE, analyze.build()).getData().size())
        .isGreaterThan(NARROW_ROWS * 300);
    analyze
        .setTp(AnalyzeType.TypeColumn)
        .getColReqBuilder()
        .setCmsketchDepth(50)
        .setCmsketchWidth(20_480);
    assertThat(query(NARROW, ANALYZE, analyze.build()).getOtherError()).contains(QUOTA);

    Response checksum = query(LARGE, CHECKSUM, ChecksumRequest.getDefaultInstance());
    assertThat(ChecksumResponse.parseFrom(checksum.getData()).getTotalKvs()).isEqualTo(LARGE_ROWS);
  }

  private static Request.Builder request(int type, Message data) {
    return Request.newBuilder()
        .setTp(type)
        .setData(data.toByteString())
        .setStartTs(store.timestamp());
  }

  private static Response send(BlobTable table, Request.Builder request) {
    return call(table, context -> store.tikv().coprocessor(request.setContext(context).build()));
  }

  private static Response query(BlobTable table, int type, Message data) {
    return send(table, request(type, data).addRanges(table.range()));
  }

  /** Counts the rows of all pages. */
  private static int countPagedRows(BlobTable table, DAGRequest.Builder plan) {
    Request.Builder request =
        request(DAG, plan.build()).setPagingSize(TIDB_PAGE_ROWS).addRanges(table.range());
    int rows = 0;
    while (true) {
      Response page = send(table, request);
      rows += rowCount(page);
      if (!page.hasRange()) {
        return rows;
      }
      request.getRangesBuilder(0).setStart(page.getRange().getEnd());
    }
  }

  private static int rowCount(Response page) {
    assertThat(page.getOtherError()).isEmpty();
    try {
      return SelectResponse.parseFrom(page.getData()).getChunksList().stream()
          .mapToInt(chunk ->
              chunk.getRowsData().asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).getInt())
          .sum();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
