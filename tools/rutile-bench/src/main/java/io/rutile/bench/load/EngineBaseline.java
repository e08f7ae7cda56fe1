package io.rutile.bench.load;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.ErrorCategory;
import io.rutile.bench.error.BenchException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The storage baseline: the same operations on a bare engine in this process, without network, Raft
 * or transactions. Puts are synced individually from one thread per request in flight (at most
 * {@value #MAX_THREADS}), so that the engine group-commits them. Reads use one thread per CPU.
 */
final class EngineBaseline implements Target {
  private static final int MAX_THREADS = 256;
  private static final int LOAD_BATCH = 1000;
  private static final long BLOCK_CACHE_BYTES = 256L << 20;

  private final LoadConfig config;
  private final byte[] value;
  private final Measurement measurement = new Measurement("engine alone");
  private final KvEngine engine;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private volatile boolean stopped;

  /** Opens an engine in a new directory, and loads all keys if the workload reads them. */
  EngineBaseline(LoadConfig config, Path directory) {
    this.config = config;
    this.value = new Commands(config).value().toByteArray();
    this.engine = RocksKvEngine.open(directory, RocksConfig.defaults(BLOCK_CACHE_BYTES));
    if (config.workload() != LoadConfig.Workload.PUT) {
      fill();
    }
  }

  @Override
  public Measurement measurement() {
    return measurement;
  }

  @Override
  public void run(int warmupSeconds, int seconds, Progress progress) throws InterruptedException {
    stopped = false;
    KeyChooser.Zipf zipf = KeyChooser.Zipf.of(config.keys());
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < threadCount(); i++) {
      KeyChooser chooser = new KeyChooser(config, zipf, i);
      threads.add(Thread.ofPlatform().name("engine-limit-" + i).start(() -> loop(chooser)));
    }
    progress.runPhases(measurement, warmupSeconds, seconds, () -> failure.get() != null);
    stopped = true;
    for (Thread thread : threads) {
      thread.join();
    }
    Throwable cause = failure.get();
    if (cause != null) {
      throw new BenchException(
          ErrorCategory.RETRY_LATER, "the bare engine failed: " + cause.getMessage(), cause);
    }
  }

  @Override
  public void close() {
    engine.close();
  }

  private int threadCount() {
    return switch (config.workload()) {
      case GET, SCAN -> Math.min(config.concurrency(), Runtime.getRuntime().availableProcessors());
      case PUT, MIXED -> Math.min(config.concurrency(), MAX_THREADS);
    };
  }

  private void fill() {
    WriteBatch batch = engine.newWriteBatch();
    for (long index = 0; index < config.keys(); index++) {
      batch.put(Cf.DEFAULT, KeyChooser.key(index), value);
      if (batch.count() == LOAD_BATCH) {
        engine.write(batch, false);
        batch.clear();
      }
    }
    engine.write(batch, true);
  }

  private void loop(KeyChooser chooser) {
    WriteBatch batch = engine.newWriteBatch();
    try {
      while (!stopped) {
        Operation operation = chooser.nextOperation();
        byte[][] keys = chooser.keys(operation == Operation.PUT ? config.keysPerPut() : 1);
        long startNanos = System.nanoTime();
        switch (operation) {
          case GET -> engine.get(Cf.DEFAULT, keys[0]);
          case PUT -> {
            batch.clear();
            for (byte[] key : keys) {
              batch.put(Cf.DEFAULT, key, value);
            }
            engine.write(batch, true);
          }
          case SCAN -> scan(keys[0]);
        }
        measurement.recordSuccess(System.nanoTime() - startNanos);
      }
    } catch (RuntimeException e) {
      failure.compareAndSet(null, e);
    }
  }

  private void scan(byte[] start) {
    try (EngineIterator cursor =
        engine.iterator(Cf.DEFAULT, start, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      int rows = 0;
      for (boolean valid = cursor.seekToFirst();
          valid && rows < config.scanLimit();
          valid = cursor.next()) {
        cursor.key();
        cursor.value();
        rows++;
      }
    }
  }
}
