package io.rutile.txn.scheduler;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BatchLanesTest {
  private static final int BATCHES = 30;
  private static final Context CONTEXT =
      Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();

  private final TestStorage store = new TestStorage(APIVersion.V1);
  private final List<CompletionStage<PrewriteResponse>> responses = new ArrayList<>();

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void onlyLargeBatchesOfOneTransactionWaitForEachOther() {
    store.raftKv().holdProposals();
    sendTransaction(BatchLanes.LARGE_BYTES);
    assertThat(proposals()).isEqualTo(BatchLanes.LANES_PER_THREAD);

    sendTransaction(BatchLanes.LARGE_BYTES);
    assertThat(proposals()).isEqualTo(2 * BatchLanes.LANES_PER_THREAD);

    sendTransaction(100);
    assertThat(proposals()).isEqualTo(2 * BatchLanes.LANES_PER_THREAD + BATCHES);

    store.raftKv().releaseProposals();
    for (CompletionStage<PrewriteResponse> response : responses) {
      assertThat(await(response).getErrorsList()).isEmpty();
      assertThat(await(response).hasRegionError()).isFalse();
    }
  }

  private void sendTransaction(long batchBytes) {
    long startTs = store.tso();
    for (int batch = 0; batch < BATCHES; batch++) {
      PrewriteRequest request =
          PrewriteRequest.newBuilder()
              .setContext(CONTEXT)
              .setStartVersion(startTs)
              .setPrimaryLock(ByteString.copyFromUtf8(startTs + "/0"))
              .addMutations(
                  Mutation.newBuilder()
                      .setOp(Op.Put)
                      .setKey(ByteString.copyFromUtf8(startTs + "/" + batch))
                      .setValue(ByteString.copyFrom(new byte[(int) batchBytes])))
              .build();
      responses.add(store.storage().txn().prewrite(request));
    }
  }

  /**
   * Returns the number of held proposals. It first runs a command that writes nothing, so that the
   * single scheduler thread has processed the earlier commands.
   */
  private int proposals() {
    TxnHeartBeatRequest unknown =
        TxnHeartBeatRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(1)
            .setPrimaryLock(ByteString.copyFromUtf8("unlocked"))
            .build();
    assertThat(await(store.storage().txn().txnHeartBeat(unknown)).hasError()).isTrue();
    return store.raftKv().heldProposals();
  }
}
