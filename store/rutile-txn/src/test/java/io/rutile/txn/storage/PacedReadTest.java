package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.CommandPri;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.RawScanResponse;
import io.rutile.txn.groups.BackgroundQuota;
import io.rutile.txn.testing.TestStorage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class PacedReadTest {
  private static final int ROWS = 10_000;

  @Test
  void aLongScanWaitsForThePaceAndAShortOneDoesNot() {
    try (TestStorage store = new TestStorage(APIVersion.V1)) {
      RawKv raw = store.storage().raw();
      RawBatchPutRequest.Builder put = RawBatchPutRequest.newBuilder();
      for (int i = 0; i < ROWS; i++) {
        ByteString key = ByteString.copyFromUtf8("k" + (ROWS + i));
        put.addPairsBuilder().setKey(key).setValue(key);
      }
      await(raw.batchPut(put.build()));
      BackgroundQuota quota = store.storage().resourceGroups().quota();
      quota.pace(0.1);
      var _ = quota.afterWorking(TimeUnit.SECONDS.toNanos(1));

      RawScanRequest all = RawScanRequest.newBuilder().setLimit(ROWS).build();
      CompletableFuture<RawScanResponse> slow = raw.scan(all).toCompletableFuture();
      RawScanRequest tail = all.toBuilder().setStartKey(put.getPairs(ROWS - 100).getKey()).build();
      assertThat(await(raw.scan(tail)).getKvsCount()).isEqualTo(100);
      Context urgent = Context.newBuilder().setPriority(CommandPri.High).build();
      assertThat(await(raw.scan(all.toBuilder().setContext(urgent).build())).getKvsCount())
          .isEqualTo(ROWS);
      Awaitility.await().until(() -> store.storage().queryPool().handled() == 3);
      assertThat(slow).isNotDone();

      store.clock().advanceNanos(TimeUnit.SECONDS.toNanos(10));
      assertThat(await(slow).getKvsList()).isEqualTo(put.getPairsList());
    }
  }
}
