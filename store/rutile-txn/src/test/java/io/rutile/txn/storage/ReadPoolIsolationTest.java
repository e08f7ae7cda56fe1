package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.region.ReadGuard;
import io.rutile.txn.command.ReadCommand;
import io.rutile.txn.command.ReadEnv;
import io.rutile.txn.concurrency.ConcurrencyView;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.testing.TestStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReadPoolIsolationTest {
  private static final int QUERIES = 100;

  private final TestStorage store = new TestStorage(APIVersion.V1);

  @AfterEach
  void close() {
    store.close();
  }

  /** A query that runs until {@code end} completes. */
  private record LongQuery(CompletableFuture<GetResponse> end) implements ReadCommand<GetResponse> {
    @Override
    public String tag() {
      return "long_query";
    }

    @Override
    public Context context() {
      return Context.getDefaultInstance();
    }

    @Override
    public ReadGuard guard() {
      return ReadGuard.LEADER;
    }

    @Override
    public void beforeSnapshot(ConcurrencyView concurrency) {}

    @Override
    public GetResponse read(ReadEnv env) {
      return end.join();
    }

    @Override
    public GetResponse failure(TxnException exception) {
      throw exception;
    }

    @Override
    public GetResponse regionError(Error error) {
      return GetResponse.newBuilder().setRegionError(error).build();
    }
  }

  /** A get finds a free thread regardless of how many queries are running. */
  @Test
  void getsDoNotWaitForQueries() {
    CompletableFuture<GetResponse> end = new CompletableFuture<>();
    List<CompletionStage<GetResponse>> queries = new ArrayList<>();
    for (int i = 0; i < QUERIES; i++) {
      queries.add(store.storage().query(new LongQuery(end)));
    }
    GetRequest get =
        GetRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setVersion(store.tso())
            .build();
    assertThat(await(store.storage().txn().get(get)).getNotFound()).isTrue();
    assertThat(queries).noneMatch(query -> query.toCompletableFuture().isDone());
    end.complete(GetResponse.getDefaultInstance());
    queries.forEach(query -> assertThat(await(query).hasRegionError()).isFalse());
  }

  @Test
  void largeScansQueueWithQueriesAndSmallOnesDoNot() {
    CompletableFuture<GetResponse> end = new CompletableFuture<>();
    for (int i = 0; i < QUERIES; i++) {
      store.storage().query(new LongQuery(end));
    }
    List<CompletionStage<?>> large = scans(10_000);

    scans(256).forEach(scan -> await(scan));

    assertThat(large).noneMatch(scan -> scan.toCompletableFuture().isDone());
    end.complete(GetResponse.getDefaultInstance());
    large.forEach(scan -> await(scan));
  }

  private List<CompletionStage<?>> scans(int limit) {
    TxnStorage storage = store.storage();
    return List.of(
        storage
            .txn()
            .encodedScan(ScanRequest.newBuilder().setVersion(store.tso()).setLimit(limit).build()),
        storage.raw().encodedScan(RawScanRequest.newBuilder().setLimit(limit).build()),
        storage
            .raw()
            .encodedBatchScan(
                RawBatchScanRequest.newBuilder()
                    .addRanges(KeyRange.getDefaultInstance())
                    .setEachLimit(limit)
                    .build()));
  }
}
