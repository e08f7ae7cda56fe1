package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that reads stop early once their response is no longer needed. */
@Timeout(60)
class ReadCancellationTest {
  private static final List<ByteString> KEYS =
      IntStream.range(0, 5000)
          .mapToObj(i -> ByteString.copyFromUtf8("r\0\0\0%05d".formatted(i)))
          .toList();
  private static final int CHECKS = 5;
  private static final Context CONTEXT =
      Context.newBuilder()
          .setRegionId(SingleEngineKv.REGION_ID)
          .setApiVersion(APIVersion.V2)
          .setMaxExecutionDurationMs(1000)
          .build();

  private final TestStorage store = new TestStorage(APIVersion.V2);
  private final AtomicInteger checks = new AtomicInteger();

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void readStopsWhenTheClientDisconnects() {
    expectCancellation(() -> checks.incrementAndGet() >= CHECKS, "deadline is exceeded");
  }

  @Test
  void readStopsAtItsDeadline() {
    expectCancellation(
        () -> {
          if (checks.incrementAndGet() == CHECKS) {
            store.clock().advanceNanos(2_000_000_000L);
          }
          return false;
        },
        "deadline is exceeded");
  }

  @Test
  void readStopsWhenTheStoreCloses() {
    CompletableFuture<Void> stopped = new CompletableFuture<>();
    expectCancellation(
        () -> {
          if (checks.incrementAndGet() == CHECKS) {
            Thread.ofPlatform()
                .start(() -> {
                  store.storage().close();
                  stopped.complete(null);
                });
            while (!store.storage().readPool().isClosed()) {
              Thread.onSpinWait();
            }
          }
          return false;
        },
        "TiKV is Closing",
        List.of(this::rawBatchGet));
    await(stopped);
  }

  private void expectCancellation(BooleanSupplier isDisconnected, String text) {
    expectCancellation(
        isDisconnected, text, List.of(this::rawBatchGet, this::rawScan, this::batchGet));
  }

  private void expectCancellation(
      BooleanSupplier isDisconnected, String text, List<Supplier<CompletionStage<Error>>> reads) {
    RawBatchPutRequest.Builder put = RawBatchPutRequest.newBuilder().setContext(CONTEXT);
    KEYS.forEach(key -> put.addPairs(KvPair.newBuilder().setKey(key).setValue(key)));
    assertThat(await(store.storage().raw().batchPut(put.build())).getError()).isEmpty();
    for (Supplier<CompletionStage<Error>> read : reads) {
      checks.set(0);
      CompletableFuture<Error> error = new CompletableFuture<>();
      RequestScope.run(
          isDisconnected, () -> false, null, () -> read.get().thenAccept(error::complete));
      assertThat(await(error).toString()).contains(text);
      assertThat(checks.get()).isEqualTo(CHECKS);
    }
  }

  private CompletionStage<Error> rawBatchGet() {
    return error(
        store
            .storage()
            .raw()
            .batchGet(RawBatchGetRequest.newBuilder().setContext(CONTEXT).addAllKeys(KEYS).build()),
        response -> response.getRegionError());
  }

  private CompletionStage<Error> rawScan() {
    return error(
        store
            .storage()
            .raw()
            .scan(
                RawScanRequest.newBuilder()
                    .setContext(CONTEXT)
                    .setStartKey(KEYS.getFirst())
                    .setEndKey(KEYS.getLast())
                    .setLimit(KEYS.size())
                    .build()),
        response -> response.getRegionError());
  }

  private CompletionStage<Error> batchGet() {
    BatchGetRequest.Builder request =
        BatchGetRequest.newBuilder().setContext(CONTEXT).setVersion(store.tso());
    KEYS.forEach(key -> request.addKeys(ByteString.copyFromUtf8("x").concat(key)));
    return error(
        store.storage().txn().batchGet(request.build()), response -> response.getRegionError());
  }

  private static <R> CompletionStage<Error> error(
      CompletionStage<R> response, Function<R, Error> error) {
    return response.thenApply(error);
  }
}
