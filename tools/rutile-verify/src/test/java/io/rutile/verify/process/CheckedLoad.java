package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.client.pd.PdClient;
import io.rutile.verify.workload.Connections;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Light writes that never stop, and the check that all acknowledged ones can be read. A key has
 * only one value, so a retry that arrives late does no harm. Used by one test thread.
 */
final class CheckedLoad implements AutoCloseable {
  static final int REGIONS = 3;
  static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final int FIRST_KEYS = 1_200;
  private static final int BATCH = 200;
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final Connections connections;
  private final long seed;
  private final CompletableFuture<Void> writer;
  private volatile int acknowledged;
  private volatile boolean over;
  private long lastTimestamp;
  private long lastId;

  CheckedLoad(Connections connections, long seed) {
    this.connections = connections;
    this.seed = seed;
    while (acknowledged < FIRST_KEYS) {
      write(BATCH);
    }
    writer = CompletableFuture.runAsync(this::keepWriting, task -> Thread.ofPlatform().start(task));
  }

  private void keepWriting() {
    while (!over) {
      write(1);
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private void write(int count) {
    int end = acknowledged + count;
    Map<Bytes, Bytes> entries = entries(acknowledged, end);
    boolean written =
        Connections.patiently(() -> {
          if (over) {
            return false;
          }
          connections.raw().putAll(entries);
          return true;
        });
    if (written) {
      acknowledged = end;
    }
  }

  /** No write is lost or wrong, and PD's timestamps and IDs have not gone back. */
  void check() {
    assertThat(writer).isNotDone();
    int end = acknowledged;
    for (int from = 0; from < end; from += BATCH) {
      Map<Bytes, Bytes> expected = entries(from, Math.min(end, from + BATCH));
      Map<Bytes, Bytes> found = eventually(() -> connections.raw().getAll(expected.keySet()));
      assertThat(
              expected.keySet().stream().filter(key -> !expected.get(key).equals(found.get(key))))
          .as("keys that are lost or wrong")
          .isEmpty();
    }
    long timestamp = eventually(() -> PdClient.await(connections.pd().tso()));
    long id = eventually(() -> PdClient.await(connections.pd().allocId(1)));
    assertThat(timestamp).isGreaterThan(lastTimestamp);
    assertThat(id).isGreaterThan(lastId);
    lastTimestamp = timestamp;
    lastId = id;
  }

  /** Retries as {@link Connections#patiently} does, but not for ever. */
  static <T> T eventually(Supplier<T> call) {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    return Connections.patiently(() -> {
      assertThat(deadline - System.nanoTime()).as("time left for a call").isPositive();
      return call.get();
    });
  }

  private Map<Bytes, Bytes> entries(int from, int to) {
    Map<Bytes, Bytes> entries = new HashMap<>();
    for (int i = from; i < to; i++) {
      SplittableRandom contents = new SplittableRandom(seed + i);
      byte[] value = new byte[100 + contents.nextInt(1_400)];
      contents.nextBytes(value);
      entries.put(Bytes.of(i % REGIONS + "/" + i), Bytes.of(value));
    }
    return entries;
  }

  @Override
  public void close() {
    over = true;
    writer.join();
  }
}
