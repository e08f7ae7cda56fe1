package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.EngineReader;
import io.rutile.txn.command.action.GcAction;
import io.rutile.txn.command.action.TxnChanges;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the rows that compactions report because {@link VersionFilter} may not finish them.
 *
 * <p>A report is only a hint: the garbage is still on disk, complete with its write records, so a
 * report lost in a crash or shutdown leaks nothing. The queue is bounded by bytes. Rows that do not
 * fit, or whose removal fails, are folded into one key range, which {@link LocalCollection} sweeps
 * in its next round.
 *
 * <p>Threads: compaction threads report and never wait for the worker; the worker removes. The
 * queue is guarded by this.
 */
final class ReportedRows implements VersionFilter.Leftovers {
  private static final Logger LOG = LoggerFactory.getLogger(ReportedRows.class);

  static final long MAX_QUEUED_BYTES = 16 << 20;

  /** Heap that a queued key takes besides its bytes. */
  private static final int KEY_OVERHEAD = 24;

  private record Report(List<byte[]> rows, SafePoints safePoints) {
    long bytes() {
      return rows.stream().mapToLong(row -> row.length + KEY_OVERHEAD).sum();
    }
  }

  private final LocalRemover remover;
  private final GcMetrics metrics;
  private final BooleanSupplier stopped;
  private final Consumer<GarbageSweep.Batch> onRemoved;
  private final long maxQueuedBytes;
  private final Deque<Report> queue = new ArrayDeque<>();
  private long queuedBytes;
  private boolean draining;
  private @Nullable KeyRange missed;

  /**
   * @param stopped whether GC is paused or closed
   * @param onRemoved told of each batch, on the worker
   */
  ReportedRows(
      LocalRemover remover,
      GcMetrics metrics,
      BooleanSupplier stopped,
      Consumer<GarbageSweep.Batch> onRemoved,
      long maxQueuedBytes) {
    this.remover = remover;
    this.metrics = metrics;
    this.stopped = stopped;
    this.onRemoved = onRemoved;
    this.maxQueuedBytes = maxQueuedBytes;
  }

  @Override
  public void report(List<byte[]> rows, SafePoints inForce) {
    metrics.reportedRows.add(rows.size());
    if (enqueue(new Report(rows, inForce))) {
      remover.after(0, this::collectNext);
    }
  }

  /** Returns whether the caller has to start the worker. */
  private synchronized boolean enqueue(Report report) {
    long bytes = report.bytes();
    if (queuedBytes + bytes > maxQueuedBytes) {
      miss(report.rows());
      return false;
    }
    queue.add(report);
    queuedBytes += bytes;
    boolean idle = !draining;
    draining = true;
    return idle;
  }

  private synchronized @Nullable Report dequeue() {
    Report report = queue.poll();
    if (report == null) {
      draining = false;
    } else {
      queuedBytes -= report.bytes();
    }
    return report;
  }

  private synchronized void miss(List<byte[]> rows) {
    metrics.reportedRowsWasted.add(rows.size());
    byte[] start = rows.getFirst();
    byte[] end = Bytes.next(rows.getLast());
    if (missed != null) {
      start = Bytes.compare(missed.start(), start) < 0 ? missed.start() : start;
      end = Bytes.compare(missed.end(), end) > 0 ? missed.end() : end;
    }
    missed = new KeyRange(start, end);
  }

  /** A range of on-disk keys that covers every row missed since the last call; null if none. */
  synchronized @Nullable KeyRange takeMissed() {
    KeyRange range = missed;
    missed = null;
    return range;
  }

  private void collectNext() {
    Report report = dequeue();
    for (; report != null && stopped.getAsBoolean(); report = dequeue()) {
      miss(report.rows());
    }
    if (report != null) {
      collect(report);
    }
  }

  private void collect(Report report) {
    if (stopped.getAsBoolean()) {
      miss(report.rows());
      remover.after(0, this::collectNext);
      return;
    }
    GarbageSweep.Batch batch;
    try {
      batch = remover.remove(snapshot -> decide(snapshot, report));
    } catch (RuntimeException e) {
      LOG.atWarn()
          .addKeyValue("keys", report.rows().size())
          .setCause(e)
          .log("failed to GC keys reported by the compaction filter, will retry");
      miss(report.rows());
      remover.after(0, this::collectNext);
      return;
    }
    onRemoved.accept(batch);
    byte[] next = batch.next();
    List<byte[]> rest =
        report.rows().stream()
            .filter(row -> next != null && Bytes.compare(row, next) >= 0)
            .toList();
    (batch.removed() > 0 ? metrics.reportedRowsHandled : metrics.reportedRowsWasted)
        .add(report.rows().size() - rest.size());
    remover.afterWriting(
        batch.bytes(),
        rest.isEmpty() ? this::collectNext : () -> collect(new Report(rest, report.safePoints())));
  }

  /** Stops at the row that fills the batch, since a row may have any number of versions. */
  private static GarbageSweep.Batch decide(EngineReader snapshot, Report report) {
    TxnChanges changes = new TxnChanges();
    long scanned = 0;
    long removed = 0;
    byte[] next = null;
    for (byte[] row : report.rows()) {
      long safePoint = report.safePoints().withinRow(row);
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
