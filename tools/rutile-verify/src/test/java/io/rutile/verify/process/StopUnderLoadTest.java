package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import io.rutile.base.testing.FirstSeed;
import io.rutile.base.testing.Nightly;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.verify.workload.BankWorkload;
import io.rutile.verify.workload.Connections;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stops a server during transactions and GC compactions. It must exit promptly and cleanly, and the
 * bank's total must be intact.
 */
@Tag("night")
class StopUnderLoadTest {
  private static final int MOVES_BEFORE_STOP = 20;

  @TempDir Path directory;

  @Test
  void aServerStopsCleanlyDuringGc() {
    int stops = Nightly.rounds(3, 30);
    long seed = FirstSeed.get();
    Random random = new Random(seed);
    long slowest = 0;
    int moves = 0;
    try (Playground playground = Playground.start(directory, 1)) {
      for (int stop = 1; stop <= stops; stop++) {
        try (Connections connections = new Connections(playground.pdEndpoint())) {
          advanceSafePoint(connections.pd());
          BankWorkload bank = new BankWorkload(connections, "stop" + stop);
          bank.start(seed + stop);
          Thread compactor = Thread.ofPlatform().start(() -> compact(playground.kvEndpoint()));
          Awaitility.await()
              .atMost(60, TimeUnit.SECONDS)
              .pollInterval(random.nextInt(1, 50), TimeUnit.MILLISECONDS)
              .until(() -> bank.transfers() >= MOVES_BEFORE_STOP);
          long startNanos = System.nanoTime();
          playground.process().stop();
          slowest = Math.max(slowest, System.nanoTime() - startNanos);
          assertThat(playground.process().exitCode())
              .as("seed %d: %s", seed, playground.process().output())
              .isZero();
          join(compactor);
          playground.restart();
          BankWorkload.Result result = bank.end();
          assertThat(result.violations()).as("seed %d, stop %d", seed, stop).isEmpty();
          moves += result.transfers();
        }
      }
    }
    System.out.printf(
        "RESULT stopUnderLoad seed=%d stops=%d moves=%d wrong=0 slowestStop_ms=%d%n",
        seed, stops, moves, TimeUnit.NANOSECONDS.toMillis(slowest));
  }

  /**
   * Advances the safe point to now. The store learns of it at its next start, when no client reads
   * below it any more.
   */
  private static void advanceSafePoint(PdClient pd) {
    PdClient.await(pd.updateGcSafePoint(PdClient.await(pd.tso())));
  }

  /** Compacts repeatedly until the store stops. */
  private static void compact(String store) {
    ManagedChannel channel = ManagedChannelBuilder.forTarget(store).usePlaintext().build();
    DebugGrpc.DebugBlockingStub debug = DebugGrpc.newBlockingStub(channel);
    CompactRequest request = CompactRequest.newBuilder().setDb(DB.KV).setCf("write").build();
    try {
      while (true) {
        debug.compact(request);
      }
    } catch (StatusRuntimeException e) {
      channel.shutdownNow();
    }
  }

  private static void join(Thread thread) {
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
