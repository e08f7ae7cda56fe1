package io.rutile.txn.upgrade;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.Async;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.gc.Compaction;
import io.rutile.txn.gc.CompactionScheduler;
import io.rutile.txn.gc.GcMetrics;
import io.rutile.txn.gc.GcRuntime;
import io.rutile.txn.gc.GcSettings;
import io.rutile.txn.gc.LocalRemover;
import io.rutile.txn.gc.SafePoints;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the orphan values that earlier releases left in the default CF, which no lock or write
 * record refers to. It makes one rate-limited pass with {@link OrphanScan}. Progress is stored in
 * the engine, so a restart resumes the pass and a finished pass is not repeated. A store that first
 * starts before the cluster has a safe point has no orphans and is finished at once.
 *
 * <p>A bulk load writes old values before their write records, which makes them look orphaned for a
 * while. So nothing is deleted while an SST import or a Raft snapshot is incomplete ({@link
 * Host#isLoading}), or while a restore has paused GC ({@link GcRuntime#stopped}). Both conditions
 * are checked after the batch's engine snapshot is taken, and while ingestion is blocked. A load
 * that is partly visible in the snapshot is therefore detected, and a load that starts later cannot
 * affect the batch.
 *
 * <p>API V1 does not mark raw keys, and a raw entry can be byte-for-byte identical to an orphan.
 * With API V1, the sweep therefore runs only if the operator declares that there is no raw data.
 *
 * <p>Owned by: the GC worker.
 */
public final class OrphanSweep {
  private static final Logger LOG = LoggerFactory.getLogger(OrphanSweep.class);
  private static final long READ_BYTES_PER_SECOND = 32 << 20;

  /**
   * The number of bytes to read between two checkpoints. Each checkpoint may compact the range read
   * since the previous one.
   */
  private static final long CHECKPOINT_BYTES = 256 << 20;

  /**
   * How long to wait before resuming after a restart. A restart clears import mode, which a running
   * restore sets again within five minutes.
   */
  static final Duration RESUME_DELAY = Duration.ofMinutes(6);

  private static final byte[] DATA_START = {KeyCodec.DATA_PREFIX};
  private static final byte[] DATA_END = {KeyCodec.DATA_END};

  /**
   * The store to sweep.
   *
   * @param progressKey the key in the raft CF under which the progress is stored
   * @param isLoading whether an import or a Raft snapshot may be incomplete in an engine snapshot
   *     that was just taken
   */
  public record Host(APIVersion api, byte[] progressKey, Predicate<EngineReader> isLoading) {}

  /**
   * The stored progress, encoded as {@code horizon} in eight bytes, followed by the key.
   *
   * @param horizon the safe point when the pass began; every orphan is older
   * @param next the first on-disk key that has not been swept yet
   */
  private record Checkpoint(long horizon, byte[] next) {
    static Checkpoint decode(byte[] stored) {
      return new Checkpoint(
          Numbers.getLong(stored, 0), Arrays.copyOfRange(stored, Long.BYTES, stored.length));
    }

    byte[] encode() {
      return Bytes.concat(Numbers.longBytes(horizon), next);
    }

    boolean isFinished() {
      return Arrays.equals(next, DATA_END);
    }
  }

  private final KvEngine engine;
  private final CompactionScheduler compactions;
  private final SafePoints.Source safePoints;
  private final Host host;
  private final LocalRemover remover;
  private final GcMetrics metrics;
  private final Supplier<GcSettings> settings;
  private final BooleanSupplier stopped;
  private final BooleanSupplier closed;
  private boolean waiting;

  // The progress since the last checkpoint.
  private byte[] position = Bytes.EMPTY;
  private long readBytes;
  private long deletedBytes;

  public OrphanSweep(GcRuntime gc, Host host) {
    this.engine = gc.engine();
    this.compactions = gc.compactions();
    this.safePoints = gc.safePoints();
    this.host = host;
    this.remover = gc.remover();
    this.metrics = gc.metrics();
    this.settings = gc.settings();
    this.stopped = gc.stopped();
    this.closed = gc.closed();
  }

  /** Starts or resumes the sweep, which ends with the GC worker. */
  public void start() {
    byte[] stored = engine.get(Cf.RAFT, host.progressKey());
    boolean isResuming = stored != null && !Checkpoint.decode(stored).isFinished();
    remover.after(isResuming ? RESUME_DELAY.toNanos() : 0, () -> run(this::poll));
  }

  private void pollLater() {
    remover.after(settings.get().pollInterval().toNanos(), () -> run(this::poll));
  }

  private void run(Runnable step) {
    if (closed.getAsBoolean()) {
      return;
    }
    try {
      step.run();
    } catch (RuntimeException e) {
      LOG.warn("orphan value sweep failed, will retry", e);
      pollLater();
    }
  }

  private void poll() {
    byte[] stored = engine.get(Cf.RAFT, host.progressKey());
    if (!settings.get().sweepOrphanValues()) {
      if (stored != null) {
        clearProgress();
      }
      pollLater();
    } else if (mayHaveRawData() || (stored != null && Checkpoint.decode(stored).isFinished())) {
      pollLater();
    } else {
      Async.whenComplete(
          safePoints.newest(),
          (current, failure) -> {
            if (current == null) {
              pollLater();
            } else {
              remover.after(0, () -> run(() -> step(current)));
            }
          });
    }
  }

  private boolean mayHaveRawData() {
    return host.api() == APIVersion.V1 && !settings.get().assumeNoRawData();
  }

  private void step(SafePoints current) {
    if (!settings.get().sweepOrphanValues() || mayHaveRawData() || stopped.getAsBoolean()) {
      pollLater();
      return;
    }
    Checkpoint checkpoint = loadOrBegin(current);
    if (checkpoint.isFinished()) {
      pollLater();
      return;
    }
    byte[] from = position.length == 0 ? checkpoint.next() : position;
    OrphanScan.Batch batch = remover.remove(snapshot -> scan(snapshot, from, checkpoint, current));
    boolean wasWaiting = waiting;
    waiting = Arrays.equals(batch.next(), from);
    if (waiting) {
      if (!wasWaiting) {
        LOG.info("orphan value sweep is waiting for staged import SSTs or a Raft snapshot");
      }
      pollLater();
      return;
    }
    metrics.orphansFound.add(batch.modifies().size());
    metrics.orphansCleaned.add(batch.modifies().size());
    readBytes += batch.readBytes();
    deletedBytes += batch.orphanBytes();
    position = batch.next() == null ? DATA_END : batch.next();
    if (batch.next() == null || readBytes >= CHECKPOINT_BYTES) {
      advance(checkpoint);
    }
    long pause = TimeUnit.SECONDS.toNanos(batch.readBytes()) / READ_BYTES_PER_SECOND;
    remover.afterWriting(
        batch.writtenBytes(), () -> remover.after(pause, () -> run(() -> step(current))));
  }

  /** Scans one batch. The batch makes no progress if a bulk load could explain its orphans. */
  private OrphanScan.Batch scan(
      EngineReader snapshot, byte[] from, Checkpoint checkpoint, SafePoints current) {
    OrphanScan.Batch batch =
        new OrphanScan(
                snapshot, host.api(), row -> Math.min(checkpoint.horizon(), current.forRow(row)))
            .scanFrom(from);
    boolean blocked =
        !batch.modifies().isEmpty() && (stopped.getAsBoolean() || host.isLoading().test(snapshot));
    return blocked ? new OrphanScan.Batch(List.of(), 0, 0, from) : batch;
  }

  private Checkpoint loadOrBegin(SafePoints current) {
    byte[] stored = engine.get(Cf.RAFT, host.progressKey());
    if (stored != null) {
      return Checkpoint.decode(stored);
    }
    long horizon = current.newest();
    Checkpoint first = new Checkpoint(horizon, horizon == TimeStamp.ZERO ? DATA_END : DATA_START);
    save(first);
    if (!first.isFinished()) {
      LOG.atInfo().addKeyValue("safe_point", horizon).log("orphan value sweep started");
    }
    return first;
  }

  /** If worthwhile, frees the space deleted since the last checkpoint. Then writes a new one. */
  private void advance(Checkpoint last) {
    GcSettings.CompactionThresholds thresholds = settings.get().compactAt();
    if (thresholds.isReachedByBytes(deletedBytes, readBytes)) {
      KeyRange swept = new KeyRange(last.next(), position);
      double share = deletedBytes / (double) readBytes;
      compactions.submit(new Compaction(Cf.DEFAULT, swept, share, false, true), stopped, _ -> {});
    }
    Checkpoint checkpoint = new Checkpoint(last.horizon(), position);
    save(checkpoint);
    if (deletedBytes > 0) {
      LOG.atInfo().addKeyValue("bytes", deletedBytes).log("deleted orphan values");
    }
    if (checkpoint.isFinished()) {
      LOG.info("orphan value sweep finished");
    }
    resetPosition();
  }

  private void save(Checkpoint checkpoint) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.RAFT, host.progressKey(), checkpoint.encode());
      engine.write(batch, true);
    }
  }

  private void clearProgress() {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.delete(Cf.RAFT, host.progressKey());
      engine.write(batch, true);
    }
    resetPosition();
  }

  private void resetPosition() {
    position = Bytes.EMPTY;
    readBytes = 0;
    deletedBytes = 0;
  }
}
