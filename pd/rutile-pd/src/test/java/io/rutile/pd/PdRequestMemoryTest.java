package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.proto.keyspacepb.GetAllKeyspacesRequest;
import io.rutile.proto.keyspacepb.KeyspaceGrpc;
import io.rutile.proto.pdpb.AskBatchSplitRequest;
import io.rutile.proto.pdpb.GlobalConfigItem;
import io.rutile.proto.pdpb.LoadGlobalConfigRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.QueryRegionRequest;
import io.rutile.proto.pdpb.ReportBucketsRequest;
import io.rutile.proto.pdpb.StoreGlobalConfigRequest;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests requests that are within the message limit, but would expand to many times their size. */
class PdRequestMemoryTest {
  private static final String LARGE = "x".repeat(600_000);

  @TempDir Path directory;
  private PdHarness pd;

  @BeforeEach
  void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(0);
  }

  @AfterEach
  void stop() {
    pd.close();
  }

  @Test
  void globalConfigRejectsRequestsThatExpandTooMuch() {
    var item = GlobalConfigItem.newBuilder().setName("a");
    var store =
        StoreGlobalConfigRequest.newBuilder()
            .setConfigPath("/global/config/" + LARGE)
            .addAllChanges(Collections.nCopies(10_000, item.build()))
            .build();
    assertThatThrownBy(() -> pd.stub().storeGlobalConfig(store)).hasMessageContaining("expands");
    pd.stub()
        .storeGlobalConfig(
            StoreGlobalConfigRequest.newBuilder().addChanges(item.setValue(LARGE)).build());
    var load =
        LoadGlobalConfigRequest.newBuilder().addAllNames(Collections.nCopies(10_000, "a")).build();
    assertThatThrownBy(() -> pd.stub().loadGlobalConfig(load)).hasMessageContaining("expands");
  }

  @Test
  void askBatchSplitLimitCountsPeerIds() {
    var ask =
        AskBatchSplitRequest.newBuilder()
            .setHeader(pd.header())
            .setSplitCount(30_000)
            .setRegion(PdHarness.region(2, "", "", 1, new long[30_000]));
    assertThat(pd.stub().askBatchSplit(ask.build()).getHeader().getError().getMessage())
        .contains("expands");
    ask.setSplitCount(2).setRegion(PdHarness.region(2, "", "", 1, 1, 2));
    var ids = pd.stub().askBatchSplit(ask.build()).getIdsList();
    long first = ids.getFirst().getNewRegionId();
    assertThat(ids.getFirst().getNewPeerIdsList()).containsExactly(first + 1, first + 2);
    assertThat(ids.getLast().getNewRegionId()).isEqualTo(first + 3);
    assertThat(pd.stub().askBatchSplit(ask.build()).getIds(0).getNewRegionId())
        .isGreaterThan(first + 5);
  }

  @Test
  void aKeyspaceCannotGrowWithoutLimit() {
    String keyspaces = "/pd/api/v2/keyspaces";
    pd.post(keyspaces, "{\"name\":\"k\",\"config\":{\"a\":\"" + LARGE + "\"}}");
    assertThat(
            pd.send("PATCH", keyspaces + "/k/config", "{\"config\":{\"b\":\"" + LARGE + "\"}}")
                .body())
        .contains("exceeds");
    var list = GetAllKeyspacesRequest.newBuilder().setHeader(pd.header()).setStartId(1).build();
    var response = KeyspaceGrpc.newBlockingStub(pd.stub().getChannel()).getAllKeyspaces(list);
    assertThat(response.getKeyspaces(0).getConfigMap()).containsOnlyKeys("a");
  }

  @Test
  void aStreamedMessageIsMeasuredBeforeItIsDecoded() throws Exception {
    var call = PDGrpc.newBlockingV2Stub(pd.stub().getChannel()).queryRegion();
    var query = QueryRegionRequest.newBuilder().setHeader(pd.header());
    query.addAllKeys(Collections.nCopies(30_000, ByteString.EMPTY));
    for (int i = 0; i < 3; i++) {
      call.write(query.build());
      assertThat(call.read().getKeyIdMapCount()).isEqualTo(30_000);
    }
    call.write(
        query
            .addAllKeys(Collections.nCopies((int) (Share.REQUESTS.bytes() / 128), ByteString.EMPTY))
            .build());
    assertThatThrownBy(call::read)
        .hasMessageContainingAll("INVALID_ARGUMENT", "request is too large");
  }

  @Test
  void aBucketReportIsMeasuredBeforeItIsDecoded() throws Exception {
    var report = ReportBucketsRequest.newBuilder().setHeader(pd.header());
    report
        .getBucketsBuilder()
        .addAllKeys(Collections.nCopies((int) (Share.REQUESTS.bytes() / 256), ByteString.EMPTY));
    var call = PDGrpc.newBlockingV2Stub(pd.stub().getChannel()).reportBuckets();
    call.write(report.build());
    call.halfClose();
    assertThatThrownBy(call::read)
        .hasMessageContainingAll("INVALID_ARGUMENT", "request is too large");
  }
}
