package io.rutile.engine.rocks;

import io.rutile.base.flight.FlightEvents;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.CompactionJobInfo;
import org.rocksdb.CompactionJobStats;
import org.rocksdb.RocksDB;

/**
 * Counts compactions and reports them to Flight Recorder. Called on RocksDB's background threads.
 */
final class CompactionReports extends AbstractEventListener {
  /** A CF and a compaction reason, which is RocksDB's name without its {@code k} prefix. */
  record Cause(String family, String reason) {}

  private final Map<Cause, LongAdder> counts = new ConcurrentHashMap<>();

  CompactionReports() {
    super(EnabledEventCallback.ON_COMPACTION_COMPLETED);
  }

  /** The number of compactions so far. */
  Map<Cause, LongAdder> counts() {
    return counts;
  }

  @Override
  public void onCompactionCompleted(RocksDB database, CompactionJobInfo job) {
    String family = new String(job.columnFamilyName(), StandardCharsets.UTF_8);
    String reason = job.compactionReason().name().replaceFirst("^k", "");
    counts.computeIfAbsent(new Cause(family, reason), ignored -> new LongAdder()).increment();
    try (CompactionJobStats stats = job.stats()) {
      FlightEvents.compaction(
          family,
          job.baseInputLevel(),
          job.outputLevel(),
          TimeUnit.MICROSECONDS.toNanos(stats.elapsedMicros()),
          stats.totalInputBytes(),
          stats.totalOutputBytes());
    }
  }
}
