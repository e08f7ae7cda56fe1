package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.rutile.proto.kvrpcpb.Context;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The base of tests that send requests of ten times the usual size or more to a store with a 512 MB
 * heap. Each request must succeed or fail with a clear error, and the store must keep serving. The
 * store exits on OutOfMemoryError.
 */
@Timeout(600)
abstract class LargeRequestsFixture {
  static final String QUOTA = "server.grpc-memory-pool-quota";
  static final int MB = 1_000_000;
  private static final int CLIENTS = 4;

  static final BlobTable LARGE = new BlobTable(101);
  static final int LARGE_ROWS = 150;
  static final BlobTable NARROW = new BlobTable(102);
  static final int NARROW_ROWS = 100_000;
  static final BlobTable HISTORY = new BlobTable(103);
  static final BlobTable SCRATCH = new BlobTable(104);

  static SmallHeapStore store;

  @BeforeAll
  static void start(@TempDir Path directory) {
    store = new SmallHeapStore(directory);
    for (BlobTable table : List.of(LARGE, NARROW, HISTORY, SCRATCH)) {
      store.splitAt(table.start());
    }
  }

  static void loadRows() {
    for (int row = 0; row < LARGE_ROWS; row++) {
      store.put(List.of(LARGE.key(row)), BlobTable.row(row, MB));
    }
    for (int row = 0; row < NARROW_ROWS; row += 10_000) {
      store.put(NARROW.keys(row, row + 10_000), BlobTable.row(0, 1));
    }
  }

  @AfterEach
  void assertStoreStillServes() {
    assertThat(store.playground.process().alive()).as(store.playground.process()::output).isTrue();
    store.put(List.of(SCRATCH.start()), BlobTable.row(0, 1));
  }

  @AfterAll
  static void stop() {
    store.close();
  }

  static void concurrently(IntConsumer request) {
    concurrently(CLIENTS, request);
  }

  static void concurrently(int clients, IntConsumer request) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      IntStream.range(0, clients)
          .mapToObj(client -> CompletableFuture.runAsync(() -> request.accept(client), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  static <R extends Message> R call(BlobTable table, Function<Context, R> request) {
    return store.call(table.start(), request);
  }
}
