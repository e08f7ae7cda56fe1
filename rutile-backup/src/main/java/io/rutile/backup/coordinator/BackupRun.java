package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.StorageException;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.client.kv.TxnClient;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.BackupRange;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.backup.Error;
import io.rutile.proto.backup.RawRange;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.metapb.Store;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * One backup: every store is asked for the ranges that are missing, again and again, until none is.
 * Regions that move or split meanwhile leave holes, which the next round fills.
 *
 * <p>Answers come on the threads of the stores' calls; this object's monitor guards what is done.
 */
public final class BackupRun {
  private static final Duration HOLD = Duration.ofMinutes(5);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
  private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Regions of a store that dies have another leader long before. */
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final Cluster cluster;
  private final BackupFolder folder;
  private final BackupRequest request;
  private final Coverage coverage;
  private final List<BackupRange> done = new ArrayList<>();
  private final List<KeyError> locks = new ArrayList<>();
  private final List<Long> passable = new ArrayList<>();
  private final Clock clock = Clock.system();
  private long keptNanos = clock.monotonicNanos();
  private String failure = "";
  private boolean hopeless;
  private long furtherNanos = keptNanos;

  /**
   * @param request everything but the ranges that single rounds ask for
   * @param before what an earlier try has done
   */
  public BackupRun(
      Cluster cluster, BackupFolder folder, BackupRequest request, List<BackupRange> before) {
    this.cluster = cluster;
    this.folder = folder;
    this.request = request;
    this.coverage =
        new Coverage(request.getStartKey().toByteArray(), request.getEndKey().toByteArray());
    before.forEach(this::take);
  }

  /** The description of the backup, which is complete. */
  public BackupMeta run() {
    long oldest =
        request.getStartVersion() == 0 ? request.getEndVersion() : request.getStartVersion();
    String holder = "rutile-backup-" + Long.toUnsignedString(request.getEndVersion());
    int regions = PdClient.await(cluster.pd().scanRegions(new byte[0], new byte[0], 0)).size();
    try (Repeated _ =
            new Repeated(
                HOLD.dividedBy(3),
                () -> hold(holder, oldest - 1),
                () -> PdClient.await(cluster.pd().updateServiceGcSafePoint(holder, 0, 0)));
        Progress bar = cluster.progress("backup", regions)) {
      folder.keep(progress());
      folder.lock();
      complete(bar);
      hold(holder, oldest - 1); // had that not held all the time, versions might be missing
    }
    BackupMeta meta = result();
    folder.finish(meta);
    return meta;
  }

  private void complete(Progress bar) {
    try {
      while (!round(bar)) {
        if (!clock.awaitMonotonic(clock.monotonicNanos() + PAUSE_NANOS)) {
          throw new ToolException("the backup was interrupted");
        }
      }
    } catch (RuntimeException e) {
      try {
        folder.keep(progress());
      } catch (StorageException unkept) {
        e.addSuppressed(unkept); // a second try begins with what was kept before
      }
      throw e;
    }
  }

  /** Versions that the backup needs stay while it runs. */
  private void hold(String holder, long safePoint) {
    if (request.getIsRawKv()) {
      return;
    }
    long least =
        PdClient.await(cluster.pd().updateServiceGcSafePoint(holder, HOLD.toSeconds(), safePoint));
    if (Long.compareUnsigned(least, safePoint) > 0) {
      throw new ToolException(
          "versions of "
              + Instant.ofEpochMilli(TimeStamp.physicalMillis(safePoint))
              + " are collected already; take a later time"
              + (request.getStartVersion() == 0 ? "" : ", or a full backup")
              + ", in a place of its own");
    }
  }

  /** Asks every store once; true when nothing is missing any more. */
  private boolean round(Progress bar) {
    int before = done.size();
    try {
      askAll(bar);
    } catch (RutileException e) {
      if (e.category() != ErrorCategory.RETRY_LATER) {
        throw e;
      }
      fail(String.valueOf(e.getMessage())); // such as a placement driver that changes its leader
    }
    if (done.size() > before) {
      folder.keep(progress());
    }
    long now = clock.monotonicNanos();
    if (done.size() > before || failure.isEmpty()) {
      furtherNanos = now;
    } else if (hopeless || now - furtherNanos > PATIENCE_NANOS) {
      throw new ToolException("the backup cannot go on: " + failure);
    }
    return coverage.isComplete();
  }

  private void askAll(Progress bar) {
    BackupRequest.Builder part = request.toBuilder().addAllSubRanges(missing());
    part.getContextBuilder().addAllResolvedLocks(passable);
    BackupRequest asked = part.build();
    List<Store> members = cluster.members();
    try (ExecutorService calls = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Store store : members) {
        calls.execute(() -> ask(store, asked, bar));
      }
    }
    List<KeyError> met = List.copyOf(locks);
    locks.clear();
    if (!met.isEmpty()) {
      TxnClient client = cluster.transactions(cluster.apiVersion());
      client.clearLocks(met, request.getEndVersion(), passable);
    }
  }

  private synchronized List<io.rutile.proto.kvrpcpb.KeyRange> missing() {
    failure = "";
    return coverage.missing();
  }

  private void ask(Store store, BackupRequest asked, Progress bar) {
    try {
      cluster.stores().backup(store, asked, response -> take(response, bar));
    } catch (RutileException e) {
      fail(String.valueOf(e.getMessage()));
    }
  }

  private synchronized void fail(String reason) {
    failure = reason;
  }

  private synchronized void take(BackupResponse response, Progress bar) {
    if (response.hasError()) {
      Error error = response.getError();
      if (error.hasKvError()) {
        locks.add(error.getKvError());
      } else if (!error.hasRegionError()) {
        failure = error.getMsg();
        if (failure.contains("NotFound") || failure.contains("PermissionDenied")) {
          hopeless = true; // nothing gets better by waiting
        }
      }
      return;
    }
    take(
        BackupRange.newBuilder()
            .setStartKey(response.getStartKey())
            .setEndKey(response.getEndKey())
            .addAllFiles(response.getFilesList())
            .build());
    bar.step();
    if (clock.monotonicNanos() - keptNanos > KEEP_NANOS) {
      keptNanos = clock.monotonicNanos();
      folder.keep(progress());
    }
  }

  /** Two stores may answer for a region whose leader moved: one of them counts. */
  private void take(BackupRange part) {
    if (coverage.cover(part.getStartKey().toByteArray(), part.getEndKey().toByteArray())) {
      done.add(part);
    }
  }

  /** What a second try begins with: the ranges that are done, each with its files. */
  private synchronized BackupMeta progress() {
    return description().addAllRanges(done).build();
  }

  private synchronized BackupMeta result() {
    BackupMeta.Builder meta = description();
    done.forEach(part -> meta.addAllFiles(part.getFilesList()));
    return meta.build();
  }

  private BackupMeta.Builder description() {
    return BackupMeta.newBuilder()
        .setClusterId(cluster.pd().clusterId())
        .setClusterVersion("\"8.5.0\"")
        .setBrVersion("rutile")
        .setStartVersion(request.getStartVersion())
        .setEndVersion(request.getEndVersion())
        .setIsRawKv(request.getIsRawKv())
        .setIsTxnKv(!request.getIsRawKv())
        .setApiVersion(request.getDstApiVersion())
        .setDdls(ByteString.copyFromUtf8("[]"))
        .addRawRanges(
            RawRange.newBuilder()
                .setStartKey(request.getStartKey())
                .setEndKey(request.getEndKey())
                .setCf(request.getCf()));
  }
}
