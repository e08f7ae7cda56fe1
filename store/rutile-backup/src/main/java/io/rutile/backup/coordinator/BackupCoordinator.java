package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.gap.LogGap;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.BackupRange;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.RawRange;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Takes an online backup. Each store writes the files of the regions that it leads. {@code
 * backupmeta}, which marks the backup as complete, is written only after checking that GC has not
 * passed the backup ts and that every file is in the storage.
 */
public final class BackupCoordinator {
  private static final long CHECKPOINT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final KeyRange RAW_V2_KEYS = KeyRange.withPrefix(new byte[] {'r'});

  private final ClusterClient cluster;
  private final CoordinatorContext context;

  /**
   * @param backupTs 0 for raw data
   * @param keys the number of keys, including the deletes of an incremental backup
   * @param bytes the total size of the files
   * @param warnings the ways in which the backup may differ from the data at {@code backupTs}
   */
  public record Result(long backupTs, long keys, int files, long bytes, List<String> warnings) {}

  public BackupCoordinator(ClusterClient cluster, CoordinatorContext context) {
    this.cluster = cluster;
    this.context = context;
  }

  /** Takes the backup, or resumes it if the storage holds an interrupted one. */
  public Result run(BackupSpec spec) {
    Optional<Backup> base = spec.base().map(backend -> readBase(backend, spec));
    BackupMeta header = header(spec, base.map(Backup::backupTs).orElse(0L));
    try (ObjectStorage objects = context.storages().create(spec.storage())) {
      BackupStorage storage = new BackupStorage(objects, spec.storage(), spec.files().cipher());
      List<BackupRange> completedRanges = List.of();
      if (storage.checkpoint().orElse(null) instanceof BackupMeta checkpoint) {
        header = resumedHeader(header, checkpoint, spec);
        completedRanges =
            checkpoint.getRangesList().stream().filter(range -> hasFiles(objects, range)).toList();
      }
      BackupMeta meta = exportHoldingGc(spec, base, header, storage, completedRanges);
      if (!spec.storage().hasNoop()) {
        requireFiles(new Backup(spec.storage(), meta, List.of(), List.of()));
      }
      if (meta.getApiVersion() == APIVersion.V2) {
        storage.saveKeyspaces(cluster.keyspaces());
      }
      List<LogGap> gaps = spec.raw() ? List.of() : gapsDuringExport(meta);
      storage.saveGaps(gaps);
      storage.saveMeta(meta);
      return new Result(
          meta.getEndVersion(),
          Checksum.of(meta.getFilesList()).keys(),
          meta.getFilesCount(),
          meta.getFilesList().stream().mapToLong(File::getSize).sum(),
          new Backup(spec.storage(), meta, List.of(), gaps).warnings());
    }
  }

  /**
   * Returns the erasures and imports that may have rewritten history after the backup ts. They do
   * not fail the backup, because a cluster that runs them constantly could then never be backed up.
   * ADD INDEX does not count, because no query uses an index that is still being built.
   */
  private List<LogGap> gapsDuringExport(BackupMeta meta) {
    return cluster.gapsSince(meta.getEndVersion()).stream()
        .filter(
            gap -> gap.kind().erasesHistory() || (gap.kind().isImport() && !gap.isWithinIndexes()))
        .filter(gap -> Backup.overlaps(gap, Backup.span(meta)))
        .toList();
  }

  /** Returns the metadata without the files. */
  private BackupMeta header(BackupSpec spec, long baseTs) {
    APIVersion version = cluster.apiVersion();
    KeyRange span =
        spec.raw() && version == APIVersion.V2
            ? spec.span().intersection(RAW_V2_KEYS)
            : spec.span();
    if (span.isEmpty()) {
      throw new BackupException("keys " + spec.span() + " contain no raw key of API V2");
    }
    if (!spec.raw() && version == APIVersion.V1TTL) {
      throw new BackupException("a cluster with storage.enable-ttl holds only raw data; use --raw");
    }
    return BackupMeta.newBuilder()
        .setClusterId(cluster.clusterId())
        .setClusterVersion("\"8.5.0\"")
        .setBrVersion("rutile")
        .setStartVersion(baseTs)
        .setEndVersion(spec.raw() ? 0 : backupTs(spec))
        .setIsRawKv(spec.raw())
        .setIsTxnKv(!spec.raw())
        .setApiVersion(version)
        .setDdls(ByteString.copyFromUtf8("[]"))
        .addRawRanges(
            RawRange.newBuilder()
                .setStartKey(ByteString.copyFrom(span.start()))
                .setEndKey(ByteString.copyFrom(span.end()))
                .setCf(spec.raw() ? "default" : ""))
        .build();
  }

  private long backupTs(BackupSpec spec) {
    long now = cluster.timestamp();
    long backupTs = spec.backupTs().orElse(now);
    if (backupTs > now) {
      throw new BackupException("--at " + Timestamps.format(backupTs) + " is in the future");
    }
    return backupTs;
  }

  private Backup readBase(StorageBackend backend, BackupSpec spec) {
    Backup base = Backup.read(context.storages(), backend, spec.files().cipher());
    base.requireBaseOf("the new backup", cluster.clusterId(), spec.span());
    if (!base.meta().getIsTxnKv()) {
      throw Backup.incompatible(base + " is a backup of TiDB tables; continue it with BR");
    }
    if (base.backupTs() > backupTs(spec)) {
      throw Backup.incompatible(
          base
              + " was taken at "
              + Timestamps.format(base.backupTs())
              + ", after the new backup's time");
    }
    return base;
  }

  private static BackupMeta resumedHeader(
      BackupMeta header, BackupMeta checkpoint, BackupSpec spec) {
    long backupTs = checkpoint.getEndVersion();
    if (checkpoint.getClusterId() != header.getClusterId()
        || checkpoint.getStartVersion() != header.getStartVersion()
        || checkpoint.getIsRawKv() != header.getIsRawKv()
        || !Backup.span(checkpoint).equals(Backup.span(header))
        || spec.backupTs().orElse(backupTs) != backupTs) {
      throw Backup.incompatible(
          StorageUrl.describe(spec.storage())
              + " holds an interrupted backup of another cluster, key range, time or base;"
              + " repeat its options to resume it, or use a new location");
    }
    return header.toBuilder().setEndVersion(backupTs).build();
  }

  private static boolean hasFiles(ObjectStorage objects, BackupRange range) {
    return range.getFilesList().stream()
        .allMatch(file -> BackupVerifier.findDefect(objects, file, false).isEmpty());
  }

  private BackupMeta exportHoldingGc(
      BackupSpec spec,
      Optional<Backup> base,
      BackupMeta header,
      BackupStorage storage,
      List<BackupRange> completedRanges) {
    if (spec.raw()) {
      return export(spec, header, storage, completedRanges);
    }
    boolean full = base.isEmpty();
    BackupGcHold gcHold =
        new BackupGcHold(
            cluster,
            "rutile-backup-" + header.getEndVersion(),
            spec.span(),
            full ? header.getEndVersion() : header.getStartVersion(),
            full
                ? "back up a later time to a new location"
                : "take a full backup to a new location");
    try (Lease _ = gcHold.acquire(context)) {
      Optional<BaseCheck> check =
          base.map(baseBackup -> new BaseCheck(cluster, context, baseBackup));
      check.ifPresent(baseCheck -> baseCheck.beforeExport(header.getEndVersion()));
      BackupMeta meta = export(spec, header, storage, completedRanges);
      check.ifPresent(BaseCheck::afterExport);
      gcHold.renew();
      return meta;
    }
  }

  private BackupMeta export(
      BackupSpec spec,
      BackupMeta header,
      BackupStorage storage,
      List<BackupRange> completedRanges) {
    KeyRange span = Backup.span(header);
    RangeScan scan = new RangeScan(cluster, context, request(spec, header), List.of(span));
    completedRanges.forEach(scan::complete);
    Runnable checkpoint =
        () -> storage.saveCheckpoint(header.toBuilder().addAllRanges(scan.completed()).build());
    storage.begin(header);
    KeyFormat keys = new KeyFormat(spec.raw(), header.getApiVersion());
    long regions =
        context.regionWalk(cluster).list(keys.encode(span.start()), keys.encode(span.end())).size();
    try (ProgressListener.Phase progress = context.listener().begin("backup", regions)) {
      Runnable periodicCheckpoint = throttled(checkpoint);
      Runnable onRange =
          () -> {
            progress.step();
            periodicCheckpoint.run();
          };
      BackupMeta.Builder meta = header.toBuilder();
      scan.run("backup", onRange, checkpoint)
          .forEach(range -> meta.addAllFiles(range.getFilesList()));
      return meta.build();
    }
  }

  private Runnable throttled(Runnable action) {
    AtomicLong lastNanos = new AtomicLong(context.clock().monotonicNanos());
    return () -> {
      long last = lastNanos.get();
      long now = context.clock().monotonicNanos();
      if (now - last > CHECKPOINT_INTERVAL_NANOS && lastNanos.compareAndSet(last, now)) {
        action.run();
      }
    };
  }

  private static BackupRequest request(BackupSpec spec, BackupMeta header) {
    RawRange range = header.getRawRanges(0);
    return BackupRequest.newBuilder()
        .setClusterId(header.getClusterId())
        .setStartKey(range.getStartKey())
        .setEndKey(range.getEndKey())
        .setStartVersion(header.getStartVersion())
        .setEndVersion(header.getEndVersion())
        .setStorageBackend(spec.storage())
        .setIsRawKv(spec.raw())
        .setCf(range.getCf())
        .setDstApiVersion(header.getApiVersion())
        .setRateLimit(spec.files().bytesPerSecond())
        .setCompressionType(spec.files().compression())
        .setCipherInfo(spec.files().cipher())
        .build();
  }

  /**
   * Checks that every file is in the storage. A store may have written to a local directory of the
   * same name instead of a shared one.
   */
  private void requireFiles(Backup backup) {
    try {
      new BackupVerifier(context).verify(backup, false);
    } catch (BackupException e) {
      throw StoreErrors.failed(
          "backup", e.getMessage() + " (all stores and this machine must share the storage)");
    }
  }
}
