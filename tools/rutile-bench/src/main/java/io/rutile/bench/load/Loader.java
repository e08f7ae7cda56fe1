package io.rutile.bench.load;

import io.rutile.base.error.ErrorCategory;
import io.rutile.bench.error.BenchException;
import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;

/** Writes every key once before reads are measured. */
final class Loader {
  private static final int BATCH_KEYS = 256;
  private static final int MAX_BATCH_BYTES = 1 << 20;
  private static final int WRITERS = 8;

  private final LoadConfig config;
  private final Rutile db;

  Loader(LoadConfig config, Rutile db) {
    this.config = config;
    this.db = db;
  }

  void load(Progress progress) throws InterruptedException {
    Bytes value = Bytes.of(new Commands(config).value().toByteArray());
    int step = Math.max(1, Math.min(BATCH_KEYS, MAX_BATCH_BYTES / config.valueBytes()));
    progress.logPhase("loading " + config.keys() + " keys");
    try (@Nullable ProgressBar bar = progress.open("load", config.keys(), " keys");
        ExecutorService writers = Executors.newFixedThreadPool(WRITERS)) {
      List<Future<?>> writes = new ArrayList<>();
      for (int writer = 0; writer < WRITERS; writer++) {
        long first = (long) writer * step;
        writes.add(
            writers.submit(() -> {
              for (long from = first; from < config.keys(); from += (long) WRITERS * step) {
                long to = Math.min(from + step, config.keys());
                write(from, to, value);
                if (bar != null) {
                  bar.stepBy(to - from);
                }
              }
            }));
      }
      for (Future<?> write : writes) {
        write.get();
      }
    } catch (ExecutionException e) {
      throw new BenchException(
          ErrorCategory.RETRY_LATER, "failed to load the keys: " + e.getCause(), e);
    }
  }

  private void write(long from, long to, Bytes value) {
    Map<Bytes, Bytes> values = new HashMap<>();
    for (long index = from; index < to; index++) {
      values.put(Bytes.of(KeyChooser.key(index)), value);
    }
    if (config.mode() == LoadConfig.Mode.RAW) {
      db.raw().putAll(values);
    } else {
      db.update(txn -> values.forEach(txn::put));
    }
  }
}
