package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.BatchScanRegionsRequest;
import io.rutile.proto.pdpb.BatchScanRegionsResponse;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.GetRegionRequest;
import io.rutile.proto.pdpb.KeyRange;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.QueryRegionRequest;
import io.rutile.proto.pdpb.QueryRegionResponse;
import io.rutile.proto.pdpb.ScanRegionsRequest;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests region lookups after a split, while only one of the new regions has reported. */
class HalfReportedSplitTest {
  private static final Region BEFORE = PdHarness.region(2, "", "", 1, 1);
  private static final Region LOWER = PdHarness.region(4, "", "g", 3, 1);
  private static final Region MIDDLE = PdHarness.region(5, "g", "m", 3, 1);
  private static final Region UPPER = PdHarness.region(2, "m", "", 3, 1);

  @TempDir Path directory;

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Test
  void lookupsOfUnreportedRangesReturnThePreSplitRegion() {
    try (PdHarness pd = startWithHalfReportedSplit()) {
      assertThat(Stream.of("a", "h", "z").map(text -> find(pd, text)))
          .containsExactly(BEFORE, MIDDLE, BEFORE);
      assertThat(pd.get("/pd/api/v1/region/key/z").get("start_key").asString()).isEmpty();
      QueryRegionResponse query = query(pd, "a", "h", "z");
      assertThat(query.getKeyIdMapList()).containsExactly(2L, 5L, 2L);
      assertThat(query.getRegionsByIdOrThrow(2).getRegion()).isEqualTo(BEFORE);

      pd.report(PdHarness.healthy(UPPER).build());
      query = query(pd, "a", "h", "z");
      assertThat(query.getKeyIdMapList()).as("one region per id").containsExactly(0L, 5L, 2L);
      assertThat(query.getRegionsByIdOrThrow(2).getRegion()).isEqualTo(UPPER);
    }
  }

  @Test
  void scansReturnOnlyCurrentRegions() {
    try (PdHarness pd = startWithHalfReportedSplit()) {
      ScanRegionsRequest scan = ScanRegionsRequest.newBuilder().setHeader(pd.header()).build();
      assertThat(pd.stub().scanRegions(scan).getRegionMetasList()).containsExactly(MIDDLE);
      assertThat(batchScan(pd).getHeader().getError().getType())
          .isEqualTo(ErrorType.REGIONS_NOT_CONTAIN_ALL_KEY_RANGE);

      pd.report(PdHarness.healthy(LOWER).build(), PdHarness.healthy(UPPER).build());
      assertThat(batchScan(pd).getRegionsList())
          .extracting(io.rutile.proto.pdpb.Region::getRegion)
          .containsExactly(LOWER, MIDDLE, UPPER);
    }
  }

  @Test
  void aHeartbeatCannotChangeTheRangeOfAnEpoch() {
    try (PdHarness pd = startWithHalfReportedSplit()) {
      pd.report(PdHarness.healthy(PdHarness.region(5, "g", "k", 3, 1)).build());

      await().until(() -> pd.commands.stream().anyMatch(command -> command.getHeader().hasError()));
      assertThat(find(pd, "h")).isEqualTo(MIDDLE);
    }
  }

  private PdHarness startWithHalfReportedSplit() {
    PdHarness pd = new PdHarness(directory);
    pd.bootstrap(1);
    pd.report(PdHarness.healthy(BEFORE).build());
    pd.report(PdHarness.healthy(MIDDLE).build());
    return pd;
  }

  private static Region find(PdHarness pd, String text) {
    return pd.stub()
        .getRegion(
            GetRegionRequest.newBuilder().setHeader(pd.header()).setRegionKey(key(text)).build())
        .getRegion();
  }

  private static BatchScanRegionsResponse batchScan(PdHarness pd) {
    BatchScanRegionsRequest request =
        BatchScanRegionsRequest.newBuilder()
            .setHeader(pd.header())
            .setContainAllKeyRange(true)
            .addRanges(KeyRange.newBuilder().setStartKey(key("a")).setEndKey(key("h")))
            .addRanges(KeyRange.newBuilder().setStartKey(key("i")).setEndKey(key("z")))
            .build();
    return pd.stub().batchScanRegions(request);
  }

  private static QueryRegionResponse query(PdHarness pd, String... keys) {
    QueryRegionRequest request =
        QueryRegionRequest.newBuilder()
            .setHeader(pd.header())
            .addAllKeys(Stream.of(keys).map(HalfReportedSplitTest::key).toList())
            .build();
    CompletableFuture<QueryRegionResponse> result = new CompletableFuture<>();
    StreamObserver<QueryRegionRequest> stream =
        PDGrpc.newStub(pd.stub().getChannel())
            .queryRegion(
                new StreamObserver<>() {
                  @Override
                  public void onNext(QueryRegionResponse response) {
                    result.complete(response);
                  }

                  @Override
                  public void onError(Throwable cause) {
                    result.completeExceptionally(cause);
                  }

                  @Override
                  public void onCompleted() {}
                });
    stream.onNext(request);
    QueryRegionResponse response = result.join();
    stream.onCompleted();
    return response;
  }
}
