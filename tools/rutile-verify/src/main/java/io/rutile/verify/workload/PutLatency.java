package io.rutile.verify.workload;

import io.rutile.client.Bytes;
import io.rutile.client.RutileClientException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Measures the latency of RawKV puts, including retries, under a steady load. Each key has its own
 * region once the cluster is split at {@link #keys()}.
 */
public final class PutLatency {
  private static final int CLIENTS = 4;
  private static final long PAUSE_MILLIS = 4;
  private static final int MAX_SAMPLES = 1 << 20;

  /**
   * The writes between two calls of {@link #take()}.
   *
   * @param failed writes that were not acknowledged within the client's timeout
   */
  public record Window(int puts, int failed, double p50Millis, double p99Millis) {}

  private static final class Samples {
    final long[] nanos = new long[MAX_SAMPLES];
    final AtomicInteger puts = new AtomicInteger();
    final AtomicInteger failed = new AtomicInteger();
  }

  private final Connections connections;
  private final List<byte[]> keys;
  private final Clients clients = new Clients();
  private volatile Samples samples = new Samples();

  /**
   * @param name a name used in the workload's keys
   * @param regions the number of keys, one per region
   */
  public PutLatency(Connections connections, String name, int regions) {
    this.connections = connections;
    this.keys = IntStream.range(0, regions).mapToObj(i -> Keys.key(name, i)).toList();
  }

  public List<byte[]> keys() {
    return keys;
  }

  /** Writes incompressible values next to each key, to give its region some size. */
  public void fill(int valuesPerKey, int valueBytes, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (byte[] key : keys) {
      Map<Bytes, Bytes> values = new HashMap<>();
      for (int i = 0; i < valuesPerKey; i++) {
        byte[] value = new byte[valueBytes];
        random.nextBytes(value);
        values.put(Bytes.of(Keys.text(key) + "/" + i), Bytes.of(value));
      }
      connections.raw().putAll(values);
    }
  }

  public void start(long seed) {
    SplittableRandom seeds = new SplittableRandom(seed);
    for (int i = 0; i < CLIENTS; i++) {
      SplittableRandom random = seeds.split();
      clients.start("put-latency-" + i, () -> step(random));
    }
  }

  private void step(SplittableRandom random) throws InterruptedException {
    long startNanos = System.nanoTime();
    Samples window = samples;
    try {
      connections
          .raw()
          .put(Bytes.of(keys.get(random.nextInt(keys.size()))), Bytes.of("" + startNanos));
      int slot = window.puts.getAndIncrement();
      window.nanos[slot % MAX_SAMPLES] = System.nanoTime() - startNanos;
    } catch (RutileClientException e) {
      if (!Clients.isTolerable(e)) {
        throw e;
      }
      window.failed.getAndIncrement();
    }
    TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
  }

  /** The number of writes acknowledged in the current window. */
  public int puts() {
    clients.check();
    return samples.puts.get();
  }

  /** Returns the current window and starts a new one. Called by the test thread. */
  public Window take() {
    Samples finished = samples;
    samples = new Samples();
    int puts = finished.puts.get();
    long[] sorted = Arrays.copyOf(finished.nanos, Math.min(puts, MAX_SAMPLES));
    Arrays.sort(sorted);
    return new Window(puts, finished.failed.get(), millis(sorted, 0.5), millis(sorted, 0.99));
  }

  private static double millis(long[] sorted, double quantile) {
    return sorted.length == 0 ? Double.NaN : sorted[(int) (sorted.length * quantile)] / 1e6;
  }

  public void end() {
    clients.end();
  }
}
