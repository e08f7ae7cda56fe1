package io.rutile.bench.copr;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.file.Directories;
import io.rutile.base.file.TempDirectory;
import io.rutile.base.memory.OffHeap;
import io.rutile.coprocessor.exec.Query;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.scan.RowBlocks;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code rutile bench copr}: runs queries on one thread against a private storage engine in this
 * process, interleaved with a bare iteration over the plain table. It measures CPU time, so other
 * work on the machine has little effect.
 */
@Command(
    name = "copr",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Benchmarks coprocessor queries on a table, interleaved with a bare RocksDB"
            + " iteration as the baseline.")
public final class CoprBench implements Callable<Integer> {
  private static final long CACHE_BYTES = 2L << 30;
  private static final int WARMUP_ROUNDS = 2;

  @Spec @Nullable CommandSpec spec;

  @Option(
      names = "--rows",
      defaultValue = "1000000",
      description = "Number of rows in each table (default: ${DEFAULT-VALUE}).")
  int rows;

  @Option(
      names = "--rounds",
      defaultValue = "7",
      description = "Number of measured rounds (default: ${DEFAULT-VALUE}).")
  int rounds;

  /** A task to measure. */
  private interface Task {
    void run();
  }

  @Override
  public Integer call() throws IOException {
    Path directory = TempDirectory.create("rutile-bench-copr");
    try (KvEngine engine =
        IndexedEngine.wrap(
            RocksKvEngine.open(directory.resolve("db"), RocksConfig.defaults(CACHE_BYTES)),
            IndexOptions.defaults(0))) {
      SampleTable.fill(engine, rows);
      try (EngineSnapshot snapshot = engine.snapshot()) {
        Map<String, Task> tasks = new LinkedHashMap<>();
        tasks.put("bare RocksDB iteration", () -> iterate(engine));
        for (SampleQuery query : SampleQuery.values()) {
          DAGRequest request = query.request();
          tasks.put(query.title, () -> run(query, request, snapshot));
        }
        report(tasks);
      }
    } finally {
      Directories.delete(directory);
    }
    return 0;
  }

  /** The baseline: iterates with keys and values read in place, so nearly all cost is RocksDB's. */
  private void iterate(EngineReader reader) {
    long sum = 0;
    try (InPlaceCursor cursor =
        reader.inPlaceCursor(
            Cf.WRITE, Bytes.EMPTY, KeyCodec.encode(SampleTable.PLAIN.end()), ReadOptions.DEFAULT)) {
      cursor.hold();
      for (boolean valid = cursor.seekToFirst(); valid; valid = cursor.next()) {
        sum += OffHeap.getByte(cursor.keyAddress()) + OffHeap.getByte(cursor.valueAddress());
      }
      cursor.release();
    }
    if (sum == 0) {
      throw new IllegalStateException("the table is empty");
    }
  }

  private static void run(SampleQuery sample, DAGRequest request, EngineReader reader) {
    Query query =
        new Query(
            request,
            List.of(new KeyRange(sample.table.key(0), sample.table.end())),
            (backward, keyOnly, commitTs) ->
                new RowBlocks(
                    reader,
                    ReadSpec.at(SampleTable.READ_TS),
                    backward,
                    keyOnly,
                    new ReadStatistics()),
            Query.Page.ALL,
            Clock.system());
    Query.Result result = query.run(() -> {});
    if (result.response().hasError() || result.response().getChunksCount() == 0) {
      throw new IllegalStateException(
          sample.title + " returned no rows: " + result.response().getError());
    }
  }

  private void report(Map<String, Task> tasks) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    Map<String, long[]> nanos = new LinkedHashMap<>();
    tasks.keySet().forEach(title -> nanos.put(title, new long[rounds]));
    for (int round = -WARMUP_ROUNDS; round < rounds; round++) {
      for (Map.Entry<String, Task> task : tasks.entrySet()) {
        long before = threads.getCurrentThreadCpuTime();
        task.getValue().run();
        long cpuNanos = threads.getCurrentThreadCpuTime() - before;
        if (round >= 0) {
          nanos.getOrDefault(task.getKey(), new long[0])[round] = cpuNanos;
        }
      }
    }
    PrintWriter out = spec == null ? new PrintWriter(System.out) : spec.commandLine().getOut();
    out.printf(Locale.ROOT, "%-46s %10s %10s %8s%n", "", "ns/row", "median", "of bare");
    double baselineNanos = 0;
    for (Map.Entry<String, long[]> entry : nanos.entrySet()) {
      long[] sorted = entry.getValue();
      Arrays.sort(sorted);
      double minNanos = (double) sorted[0] / rows;
      baselineNanos = baselineNanos == 0 ? minNanos : baselineNanos;
      out.printf(
          Locale.ROOT,
          "%-46s %10.1f %10.1f %8.2f%n",
          entry.getKey(),
          minNanos,
          (double) sorted[rounds / 2] / rows,
          minNanos / baselineNanos);
    }
    out.flush();
  }
}
