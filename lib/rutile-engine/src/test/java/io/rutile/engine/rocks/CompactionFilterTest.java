package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.WriteBatch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests compaction filters written in Java, which RocksDB's own threads call. */
@Timeout(60)
class CompactionFilterTest {
  private static final int RECORDS = 20_000;
  private static final String UNDER_LOAD = "under load";

  /** The exit status after SIGTERM: 128 + 15. */
  private static final int SIGTERM_EXIT_STATUS = 143;

  @TempDir private Path directory;

  /** Drops the records whose key and value both end in '0'. */
  private static final class DropEveryHundredth implements CompactionFilter {
    final AtomicInteger startedRuns = new AtomicInteger();
    final AtomicInteger finishedRuns = new AtomicInteger();
    final AtomicInteger keysSeen = new AtomicInteger();
    volatile boolean enabled = true;
    volatile boolean failing;

    @Override
    public @Nullable Run begin() {
      startedRuns.incrementAndGet();
      return enabled ? new FilterRun() : null;
    }

    private final class FilterRun implements Run {
      @Override
      public boolean needsValue(byte[] key) {
        keysSeen.incrementAndGet();
        if (failing) {
          throw new IllegalStateException("injected filter failure");
        }
        return key[key.length - 1] == '0';
      }

      @Override
      public boolean shouldDrop(byte[] value) {
        return value[value.length - 1] == '0';
      }

      @Override
      public void end() {
        finishedRuns.incrementAndGet();
      }
    }
  }

  private final DropEveryHundredth filter = new DropEveryHundredth();

  private static byte[] key(int number) {
    return String.format("key%09d", number).getBytes(StandardCharsets.US_ASCII);
  }

  private static void fill(RocksKvEngine engine, Cf cf) {
    WriteBatch batch = engine.newWriteBatch();
    for (int i = 0; i < RECORDS; i++) {
      batch.put(cf, key(i), Integer.toString(i / 10).getBytes(StandardCharsets.US_ASCII));
    }
    engine.write(batch, false);
    engine.flush();
  }

  private static long countRecords(RocksKvEngine engine, Cf cf) {
    long count = 0;
    try (var records =
        engine.iterator(cf, Bytes.EMPTY, Bytes.EMPTY, io.rutile.engine.api.ReadOptions.DEFAULT)) {
      for (boolean valid = records.seekToFirst(); valid; valid = records.next()) {
        count++;
      }
    }
    return count;
  }

  private void compact(RocksKvEngine engine, Cf cf) {
    engine.compactRange(cf, Bytes.EMPTY, Bytes.EMPTY, true);
  }

  @Test
  void writeCfCompactionsDropFilteredRecords() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, RocksConfig.small(), filter)) {
      fill(engine, Cf.WRITE);
      fill(engine, Cf.DEFAULT);
      long startNanos = System.nanoTime();
      compact(engine, Cf.WRITE);
      long elapsedNanos = System.nanoTime() - startNanos;
      compact(engine, Cf.DEFAULT);
      assertThat(countRecords(engine, Cf.WRITE)).isEqualTo(RECORDS - RECORDS / 100);
      assertThat(countRecords(engine, Cf.DEFAULT)).isEqualTo(RECORDS);
      assertThat(engine.get(Cf.WRITE, key(0))).isNull();
      assertThat(engine.get(Cf.WRITE, key(10))).isNotNull();
      assertThat(filter.keysSeen.get()).isGreaterThanOrEqualTo(RECORDS);
      while (filter.finishedRuns.get() < filter.startedRuns.get()) {
        Thread.onSpinWait();
      }
      System.out.printf(
          "RESULT CompactionFilter records=%d millis=%d%n",
          filter.keysSeen.get(), TimeUnit.NANOSECONDS.toMillis(elapsedNanos));
    }
  }

  @Test
  void disabledOrFailingFilterKeepsAllRecords() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, RocksConfig.small(), filter)) {
      filter.enabled = false;
      fill(engine, Cf.WRITE);
      compact(engine, Cf.WRITE);
      assertThat(filter.keysSeen).hasValue(0);
      filter.enabled = true;
      filter.failing = true;
      compact(engine, Cf.WRITE);
      assertThat(filter.keysSeen.get()).isPositive();
      assertThat(countRecords(engine, Cf.WRITE)).isEqualTo(RECORDS);
    }
  }

  @Test
  void severalEnginesHaveTheirOwnFilters() {
    DropEveryHundredth other = new DropEveryHundredth();
    other.enabled = false;
    try (RocksKvEngine first =
            RocksKvEngine.open(directory.resolve("first"), RocksConfig.small(), filter);
        RocksKvEngine second =
            RocksKvEngine.open(directory.resolve("second"), RocksConfig.small(), other)) {
      fill(first, Cf.WRITE);
      fill(second, Cf.WRITE);
      compact(first, Cf.WRITE);
      compact(second, Cf.WRITE);
      assertThat(countRecords(first, Cf.WRITE)).isLessThan(RECORDS);
      assertThat(countRecords(second, Cf.WRITE)).isEqualTo(RECORDS);
    }
  }

  /** A child process that compacts with a filter, and exits with the engine open or closed. */
  static final class ChildProcess {
    private ChildProcess() {}

    public static void main(String[] arguments) {
      CompactionFilterTest test = new CompactionFilterTest();
      test.filter.enabled = !arguments[1].equals("off");
      RocksKvEngine engine =
          RocksKvEngine.open(Path.of(arguments[0]), RocksConfig.small(), test.filter);
      fill(engine, Cf.WRITE);
      test.compact(engine, Cf.WRITE);
      switch (arguments[2]) {
        case "close" -> engine.close();
        case "halt" -> Runtime.getRuntime().halt(0);
        case "signal" -> runUntilStopped(test, engine);
        default -> System.exit(0);
      }
    }

    /** Writes and compacts until it is signaled, like a server under load. */
    private static void runUntilStopped(CompactionFilterTest test, RocksKvEngine engine) {
      Runtime.getRuntime().addShutdownHook(new Thread(engine::close));
      for (int i = 0; i < 2; i++) {
        Thread.ofPlatform().daemon().start(() -> repeat(() -> fill(engine, Cf.WRITE)));
        Thread.ofPlatform().daemon().start(() -> repeat(() -> test.compact(engine, Cf.WRITE)));
      }
      System.out.println(UNDER_LOAD);
      repeat(() -> test.compact(engine, Cf.WRITE));
    }

    private static void repeat(Runnable work) {
      while (true) {
        try {
          work.run();
        } catch (EngineException e) {
          return; // The engine is closed, or about to be.
        }
      }
    }
  }

  /** RocksDB joins its threads at exit, which hangs if one is still attached to the JVM. */
  @ParameterizedTest
  @CsvSource({"on, close", "on, exit", "on, halt", "off, close", "off, exit"})
  void theProcessExitsAfterFilteredCompactions(String filterMode, String exitMode)
      throws Exception {
    Process process = start(filterMode, exitMode);
    try {
      assertThat(process.waitFor(40, TimeUnit.SECONDS)).as("the process exits").isTrue();
      assertThat(process.exitValue()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /** The process must exit no matter when the signal arrives during a filtered compaction. */
  @ParameterizedTest
  @ValueSource(ints = {0, 40, 90, 150})
  @Tag("night")
  void aProcessExitsOnSigtermDuringACompaction(int delayMillis) throws Exception {
    Process process = start("on", "signal");
    try {
      while (!Files.readString(output()).contains(UNDER_LOAD)) {
        assertThat(process.isAlive()).as("is still running").isTrue();
        Thread.onSpinWait();
      }
      process.waitFor(delayMillis, TimeUnit.MILLISECONDS);
      process.destroy();
      assertThat(process.waitFor(40, TimeUnit.SECONDS)).as("the process exits").isTrue();
      assertThat(process.exitValue()).isEqualTo(SIGTERM_EXIT_STATUS);
    } finally {
      process.destroyForcibly();
    }
  }

  private Path output() {
    return directory.resolve("output");
  }

  private Process start(String filterMode, String exitMode) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            ChildProcess.class.getName(),
            directory.toString(),
            filterMode,
            exitMode)
        .redirectErrorStream(true)
        .redirectOutput(output().toFile())
        .start();
  }
}
