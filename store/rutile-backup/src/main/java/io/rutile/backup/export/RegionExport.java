package io.rutile.backup.export;

import com.google.protobuf.ByteString;
import io.rutile.backup.limit.MemoryReservation;
import io.rutile.backup.storage.Sha256;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.Async;
import io.rutile.base.error.RutileException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.backup.Error;
import io.rutile.proto.backup.File;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.command.ReadPreparation;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.LockCheck;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.record.LockCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Backs up one region's share of a range. It sends one response for each set of files, and an error
 * response if it fails. Used once, by one thread, which it blocks.
 *
 * <p>max_ts is raised to the backup ts before the snapshot is taken, so an in-memory lock that the
 * export did not see cannot commit at or below the backup ts. A lock that may commit at or below it
 * fails this region's export, and the client then resolves the lock and retries.
 */
final class RegionExport {
  private final BackupTask task;
  private final Format format;
  private final BackupRegionRange regionRange;
  private final Consumer<BackupResponse> responses;

  RegionExport(
      BackupTask task,
      Format format,
      BackupRegionRange regionRange,
      Consumer<BackupResponse> responses) {
    this.task = task;
    this.format = format;
    this.regionRange = regionRange;
    this.responses = responses;
  }

  /** Never throws: every failure becomes a response. */
  void run() {
    long nowMillis = task.deps().clock().wallMillis();
    try (RegionSnapshot snapshot = snapshot();
        MemoryReservation memory =
            new MemoryReservation(task.deps().memory(), task.deps().clock())) {
      switch (ScanMode.of(task.request())) {
        case EXPORT -> {
          try (Rows rows = checkedRows(snapshot, nowMillis / 1000, memory)) {
            save(rows, task.deps().store().storeId(), nowMillis);
          }
        }
        case CHECKSUM -> {
          // Entries that have expired since the backup still count.
          try (Rows rows = checkedRows(snapshot, 0, memory)) {
            sendSummary(Optional.of(checksum(rows)));
          }
        }
        case PROBE -> sendSummary(probe(snapshot, nowMillis / 1000, memory));
      }
    } catch (RuntimeException | IOException e) {
      responses.accept(BackupResponse.newBuilder().setError(error(e)).build());
    }
  }

  private Rows checkedRows(RegionSnapshot snapshot, long nowSeconds, MemoryReservation memory) {
    if (!task.request().getIsRawKv()) {
      checkLocks(snapshot);
    }
    Rows rows = format.rows(snapshot, regionRange.range(), nowSeconds, memory);
    return new PacedRows(rows, task.deps().quota(), task.deps().clock());
  }

  private static File checksum(Rows rows) {
    RowChecksum checksum = new RowChecksum();
    for (List<Row> batch = rows.next(); !batch.isEmpty(); batch = rows.next()) {
      batch.forEach(checksum::add);
    }
    return checksum.toFileBuilder().build();
  }

  private Optional<File> probe(RegionSnapshot snapshot, long nowSeconds, MemoryReservation memory) {
    if (!task.request().getIsRawKv()) {
      return Probe.transactional(snapshot, regionRange.range(), task.request().getStartVersion());
    }
    if (task.deps().apiVersion() == APIVersion.V2) {
      return Probe.versionedRaw(snapshot, regionRange.range());
    }
    try (Rows rows = format.rows(snapshot, regionRange.range(), nowSeconds, memory)) {
      return Probe.first(rows);
    }
  }

  /** Sends one response for the whole range. Its file metadata refers to no stored file. */
  private void sendSummary(Optional<File> file) {
    BackupResponse empty =
        response(regionRange.range().start(), regionRange.range().end(), List.of());
    responses.accept(empty.toBuilder().addAllFiles(file.stream().toList()).build());
  }

  private ReadSpec spec() {
    BackupRequest request = task.request();
    return ReadSpec.of(request.getEndVersion(), request.getContext(), false).withoutReadThrough();
  }

  private RegionSnapshot snapshot() {
    BackupRequest request = task.request();
    Context context =
        regionRange.status().context().toBuilder().setReplicaRead(request.getReplicaRead()).build();
    List<KeyRange> ranges = List.of(regionRange.range());
    long readTs = request.getIsRawKv() ? 0 : request.getEndVersion();
    if (!request.getIsRawKv()) {
      ReadPreparation.prepareRanges(task.deps().concurrency(), context, spec(), ranges);
    }
    ReadGuard guard =
        request.getReplicaRead() ? new ReadGuard.Replica(readTs, ranges) : ReadGuard.LEADER;
    return Async.join(
        task.deps().clock(), task.deps().store().snapshot(RegionContext.of(context), guard));
  }

  private void checkLocks(RegionSnapshot snapshot) {
    ReadSpec spec = spec();
    KeyRange range = regionRange.range();
    try (EngineIterator locks =
        snapshot.iterator(Cf.LOCK, range.start(), range.end(), ReadOptions.DEFAULT)) {
      for (boolean valid = locks.seekToFirst(); valid; valid = locks.next()) {
        LockCheck.check(locks.key(), LockCodec.decode(locks.value()), spec);
      }
    }
  }

  /**
   * Writes all files before uploading any, because cursors pin memtables and the storage may be
   * slow. Reopening the cursors after each upload would expose the remaining versions to GC.
   */
  private void save(Rows rows, long storeId, long nowMillis) throws IOException {
    List<FileSet> sets = new ArrayList<>();
    List<byte[]> bounds = new ArrayList<>();
    bounds.add(regionRange.range().start());
    try {
      List<Row> batch = rows.next();
      do {
        FileSet files = new FileSet(task);
        sets.add(files);
        while (!batch.isEmpty() && files.bytes() < task.maxFileBytes()) {
          batch.forEach(files::add);
          batch = rows.next();
        }
        files.finish();
        bounds.add(batch.isEmpty() ? regionRange.range().end() : format.boundary(batch.getFirst()));
      } while (!batch.isEmpty());
      rows.close();
      checkRetention();
      for (int i = 0; i < sets.size(); i++) {
        List<File> saved = sets.get(i).save(name(bounds.get(i), storeId, nowMillis));
        responses.accept(response(bounds.get(i), bounds.get(i + 1), saved));
      }
    } finally {
      sets.forEach(FileSet::close);
    }
  }

  /**
   * If {@code gc.retention} is set, checks that GC has not passed the oldest timestamp that the
   * backup reads. GC removes versions even from open snapshots, so this must run after the last
   * read.
   */
  private void checkRetention() {
    BackupRequest request = task.request();
    if (!request.getIsRawKv()) {
      long oldest =
          request.getStartVersion() == 0 ? request.getEndVersion() : request.getStartVersion();
      task.deps().retention().check(oldest, regionRange.range().start(), regionRange.range().end());
    }
  }

  /** Returns a file name. It is never parsed, and need only be unique per attempt and store. */
  private String name(byte[] start, long storeId, long nowMillis) {
    char separator =
        switch (task.request().getStorageBackend().getBackendCase()) {
          case LOCAL, S3 -> '/';
          default -> '_';
        };
    byte[] hash = Sha256.of(format.userKey(start));
    return storeId
        + String.valueOf(separator)
        + regionRange.region().getId()
        + "_"
        + regionRange.region().getRegionEpoch().getVersion()
        + "_"
        + HexFormat.of().formatHex(hash)
        + "_"
        + nowMillis;
  }

  private BackupResponse response(byte[] start, byte[] end, List<File> files) {
    byte[] first = format.userKey(start);
    byte[] last = format.userKey(end);
    BackupResponse.Builder response =
        BackupResponse.newBuilder()
            .setStartKey(ByteString.copyFrom(first))
            .setEndKey(ByteString.copyFrom(last));
    if (task.request().getIsRawKv()) {
      response.setApiVersion(task.request().getDstApiVersion());
    }
    for (File file : files) {
      response.addFiles(
          file.toBuilder()
              .setStartKey(ByteString.copyFrom(format.toFileKey(first)))
              .setEndKey(ByteString.copyFrom(last.length == 0 ? last : format.toFileKey(last))));
    }
    return response.build();
  }

  static Error error(Throwable failure) {
    Error.Builder error = Error.newBuilder().setMsg(text(failure));
    return switch (failure) {
      // Clients treat a key error as a lock to resolve.
      case TxnException txn when txn.error() instanceof TxnError.BelowSafePoint -> error.build();
      case TxnException txn -> error.setKvError(KeyErrors.of(txn)).build();
      case RegionErrorException region -> error.setRegionError(region.error()).build();
      default -> error.build();
    };
  }

  private static String text(Throwable failure) {
    return failure instanceof RutileException
        ? String.valueOf(failure.getMessage())
        : failure.toString();
  }
}
