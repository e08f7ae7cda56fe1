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

/** Counts compactions and reports them to Flight Recorder. Runs on RocksDB's background threads. */
final class CompactionListener extends AbstractEventListener {
  /** A CF and a compaction reason, which is RocksDB's name without its {@code k} prefix. */
  record CountKey(String cfName, String reason) {}

  private final Map<CountKey, LongAdder> counts = new ConcurrentHashMap<>();

  CompactionListener() {
    super(EnabledEventCallback.ON_COMPACTION_COMPLETED);
  }

  Map<CountKey, LongAdder> counts() {
    return counts;
  }

  @Override
  public void onCompactionCompleted(RocksDB database, CompactionJobInfo job) {
    String cfName = new String(job.columnFamilyName(), StandardCharsets.UTF_8);
    String reason = job.compactionReason().name().replaceFirst("^k", "");
    counts.computeIfAbsent(new CountKey(cfName, reason), ignored -> new LongAdder()).increment();
    try (CompactionJobStats stats = job.stats()) {
      FlightEvents.recordCompaction(
          cfName,
          job.baseInputLevel(),
          job.outputLevel(),
          TimeUnit.MICROSECONDS.toNanos(stats.elapsedMicros()),
          stats.totalInputBytes(),
          stats.totalOutputBytes());
    }
  }
}
