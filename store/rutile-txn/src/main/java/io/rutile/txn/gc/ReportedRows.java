package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.EngineReader;
import io.rutile.txn.command.action.GcAction;
import io.rutile.txn.command.action.TxnChanges;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Garbage-collects the rows (user keys) that the compaction filter, {@link VersionFilter}, reports
 * because it cannot drop all their garbage.
 *
 * <p>A report is only a hint: the garbage is still on disk, together with its write records, so
 * losing a report in a crash or shutdown does not leak space. The queue is bounded by bytes. Rows
 * that do not fit, or whose removal fails, are recorded as missed. The missed rows of a region are
 * merged into one key range, which {@link LocalGc} scans in its next round.
 *
 * <p>Threads: compaction threads report and never wait for the worker; the {@link GcThreads} remove
 * the garbage. The queue is guarded by {@code this}.
 */
final class ReportedRows implements VersionFilter.RemainingGarbageListener {
  private static final Logger LOG = LoggerFactory.getLogger(ReportedRows.class);

  static final long MAX_QUEUED_BYTES = 16 << 20;

  /** The heap overhead of a queued key. */
  private static final int KEY_OVERHEAD = 24;

  private record Report(List<byte[]> rows, SafePoints safePoints) {
    long bytes() {
      return rows.stream().mapToLong(row -> row.length + KEY_OVERHEAD).sum();
    }
  }

  /**
   * The components that process reports.
   *
   * @param concurrency the number of reports that are collected at a time
   */
  record Runner(LocalRemover remover, GcThreads threads, IntSupplier concurrency) {}

  private final Runner runner;
  private final LocalRemover remover;
  private final GcMetrics metrics;
  private final BooleanSupplier stopped;
  private final Consumer<GarbageSweep.Batch> onRemoved;
  private final long maxQueuedBytes;
  private final Deque<Report> queue = new ArrayDeque<>();
  private long queuedBytes;
  private int collectors;
  private NavigableSet<byte[]> regionStarts = new TreeSet<>(Bytes.ORDER);

  /** The key ranges of the missed rows, by region start key. */
  private final Map<byte[], KeyRange> missed = new TreeMap<>(Bytes.ORDER);

  /**
   * @param stopped whether GC is paused or closed
   * @param onRemoved receives each batch, on the worker
   */
  ReportedRows(
      Runner runner,
      GcMetrics metrics,
      BooleanSupplier stopped,
      Consumer<GarbageSweep.Batch> onRemoved,
      long maxQueuedBytes) {
    this.runner = runner;
    this.remover = runner.remover();
    this.metrics = metrics;
    this.stopped = stopped;
    this.onRemoved = onRemoved;
    this.maxQueuedBytes = maxQueuedBytes;
  }

  @Override
  public void report(List<byte[]> rows, SafePoints safePoints) {
    metrics.reportedRows.add(rows.size());
    if (enqueue(new Report(rows, safePoints))) {
      remover.after(0, this::collectNext);
    }
  }

  /** Queues a report, and returns whether the caller has to start a collector. */
  private synchronized boolean enqueue(Report report) {
    long bytes = report.bytes();
    if (queuedBytes + bytes > maxQueuedBytes) {
      recordMissed(report.rows());
      return false;
    }
    queue.add(report);
    queuedBytes += bytes;
    boolean startCollector = collectors < runner.concurrency().getAsInt();
    collectors += startCollector ? 1 : 0;
    return startCollector;
  }

  private synchronized @Nullable Report dequeue() {
    Report report = queue.poll();
    if (report == null) {
      collectors--;
    } else {
      queuedBytes -= report.bytes();
    }
    return report;
  }

  private synchronized void recordMissed(List<byte[]> rows) {
    metrics.reportedRowsWasted.add(rows.size());
    for (byte[] row : rows) {
      byte[] region = Objects.requireNonNullElse(regionStarts.floor(row), Bytes.EMPTY);
      missed.merge(region, new KeyRange(row, Bytes.next(row)), ReportedRows::union);
    }
  }

  private static KeyRange union(KeyRange a, KeyRange b) {
    return new KeyRange(
        Bytes.compare(a.start(), b.start()) < 0 ? a.start() : b.start(),
        Bytes.compare(a.end(), b.end()) > 0 ? a.end() : b.end());
  }

  /**
   * Sets the region boundaries by which missed rows are grouped.
   *
   * @param starts the regions' start keys in on-disk form; must not be modified afterwards
   */
  synchronized void setRegionStarts(NavigableSet<byte[]> starts) {
    regionStarts = starts;
  }

  /** Ranges of on-disk keys that cover every row missed since the last call. */
  synchronized List<KeyRange> takeMissed() {
    List<KeyRange> ranges = List.copyOf(missed.values());
    missed.clear();
    return ranges;
  }

  private void collectNext() {
    Report report = dequeue();
    for (; report != null && stopped.getAsBoolean(); report = dequeue()) {
      recordMissed(report.rows());
    }
    if (report != null) {
      collect(report);
    }
  }

  private void collect(Report report) {
    runner
        .threads()
        .run(
            stopped,
            () -> remover.remove(snapshot -> findGarbage(snapshot, report)),
            batch -> onCollected(report, batch),
            e ->
                LOG.atWarn()
                    .addKeyValue("keys", report.rows().size())
                    .setCause(e)
                    .log("failed to GC keys reported by the compaction filter, will retry"),
            () -> skip(report));
  }

  private void skip(Report report) {
    recordMissed(report.rows());
    remover.after(0, this::collectNext);
  }

  private void onCollected(Report report, GarbageSweep.Batch batch) {
    onRemoved.accept(batch);
    byte[] next = batch.next();
    List<byte[]> remaining =
        report.rows().stream()
            .filter(row -> next != null && Bytes.compare(row, next) >= 0)
            .toList();
    (batch.removed() > 0 ? metrics.reportedRowsHandled : metrics.reportedRowsWasted)
        .add(report.rows().size() - remaining.size());
    remover.afterWriting(
        batch.bytes(),
        remaining.isEmpty()
            ? this::collectNext
            : () -> collect(new Report(remaining, report.safePoints())));
  }

  /**
   * Computes the deletions for a report. Stops at the row that fills the batch, since a row may
   * have any number of versions.
   */
  private static GarbageSweep.Batch findGarbage(EngineReader snapshot, Report report) {
    TxnChanges changes = new TxnChanges();
    long scanned = 0;
    long removed = 0;
    byte[] next = null;
    for (byte[] row : report.rows()) {
      long safePoint = report.safePoints().forRow(row);
      GcAction.Progress progress =
          GcAction.collect(changes, snapshot, row, safePoint, GarbageSweep.MAX_BATCH_BYTES);
      scanned += progress.scanned();
      removed += progress.deleted();
      if (!progress.complete()) {
        next = row;
        break;
      }
    }
    return new GarbageSweep.Batch(
        changes.modifies(), changes.sizeBytes(), next, scanned, removed, 0);
  }
}
