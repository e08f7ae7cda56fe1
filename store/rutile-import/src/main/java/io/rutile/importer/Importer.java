package io.rutile.importer;

import io.rutile.backup.limit.ConcurrencyLimit;
import io.rutile.backup.limit.MemoryReservation;
import io.rutile.backup.log.LogApply;
import io.rutile.backup.log.SealedKeys;
import io.rutile.backup.log.UnloggedWrites;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.Async;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import io.rutile.base.gap.LogGap;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DuplicateDetectRequest;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.RawWriteBatch;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.store.disk.DiskSpace;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds SST files from clients' data, and ingests them into regions.
 *
 * <p>When a replica applies an ingest command, it must have the files, or it can only be repaired
 * by a snapshot. So before the leader proposes the command, it checks that every other replica's
 * store has the files, and sends any that are missing. If a transfer fails, it goes ahead provided
 * that a majority has the files: the other replicas will need a snapshot. If a replica is added in
 * the meantime, the epoch changes and no longer matches the epoch of the files.
 *
 * <p>Thread-safe; blocks on the disk. Downloads, log applies and duplicate scans each have a
 * concurrency limit, and wait until they can run.
 */
public final class Importer {
  private static final Logger LOG = LoggerFactory.getLogger(Importer.class);

  /** The memory of a download. It holds one value at a time, and a value fits into a Raft entry. */
  private static final long DOWNLOAD_BYTES = 8 << 20;

  /** The maximum memory that a {@link LogApply} holds. */
  private static final long APPLY_BYTES = 24 << 20;

  /**
   * The nominal memory of a duplicate scan, which pins flushed memtables that no quota covers. This
   * value allows one scan per 2 GB of memory.
   */
  private static final long SCAN_BYTES = 64 << 20;

  private final Dependencies deps;
  private final Admission admission;
  private final SpeedLimits speedLimits;
  private final ConcurrencyLimit downloads;
  private final ConcurrencyLimit applies;
  private final ConcurrencyLimit scans;
  private final SealedKeys logKeys = new SealedKeys();
  private volatile ImportSettings settings;

  /**
   * The importer's dependencies, all owned by the caller.
   *
   * @param files the instance that the store was opened with
   */
  public record Dependencies(
      Store store,
      KvEngine engine,
      StoredFiles files,
      ReplicaFiles replicas,
      UnloggedWrites unloggedWrites,
      DiskSpace disk,
      APIVersion apiVersion,
      Clock clock,
      StorageOpener storages,
      MemoryQuota memory) {}

  public Importer(Dependencies deps, ImportSettings settings) {
    this.deps = deps;
    this.settings = settings;
    this.admission = new Admission(deps.engine(), deps.clock(), settings);
    this.speedLimits = new SpeedLimits(deps.clock());
    this.downloads = new ConcurrencyLimit(concurrency(DOWNLOAD_BYTES), deps.clock());
    this.applies = new ConcurrencyLimit(concurrency(APPLY_BYTES), deps.clock());
    this.scans = new ConcurrencyLimit(concurrency(SCAN_BYTES), deps.clock());
  }

  public void setSettings(ImportSettings newSettings) {
    settings = newSettings;
    admission.setSettings(newSettings);
    downloads.setLimit(concurrency(DOWNLOAD_BYTES));
    applies.setLimit(concurrency(APPLY_BYTES));
    scans.setLimit(concurrency(SCAN_BYTES));
  }

  /** Returns the configured concurrency, capped so that the tasks fit in half the memory quota. */
  private int concurrency(long bytesPerTask) {
    return Math.clamp(deps.memory().limitBytes() / 2 / bytesPerTask, 1, settings.maxDownloads());
  }

  public ImportSettings settings() {
    return settings;
  }

  public MemoryQuota memory() {
    return deps.memory();
  }

  private MemoryReservation newReservation() {
    return new MemoryReservation(deps.memory(), deps.clock());
  }

  public Admission admission() {
    return admission;
  }

  /** Starts writing one region's SST files from transactional key-value pairs. */
  public PairWriter<WriteBatch> write(SSTMeta meta, Context context) {
    checkWrite(meta);
    return new TxnPairWriter(
        deps.engine(), deps.files().folder(), meta, deps.apiVersion(), context.getTxnSource());
  }

  /** Starts writing one region's SST file from RawKV pairs. */
  public PairWriter<RawWriteBatch> rawWrite(SSTMeta meta) {
    checkWrite(meta);
    return new RawPairWriter(
        deps.engine(), deps.files().folder(), meta, deps.apiVersion(), deps.clock());
  }

  /** Starts receiving a prebuilt SST file. */
  public Upload upload(SSTMeta meta) {
    checkDisk();
    return new Upload(deps.engine().files(), deps.files().folder(), meta);
  }

  public SpeedLimits speedLimits() {
    return speedLimits;
  }

  /**
   * Downloads a backup file for one region, and rewrites its keys.
   *
   * @return the first and last key, or null if no entry is left
   */
  public @Nullable Range download(DownloadRequest request) {
    checkDisk();
    long regionId = request.getSst().getRegionId();
    if (region(regionId).isEmpty()) {
      throw ImportException.engine(
          "region " + regionId + " not found, maybe it's not a replica of this store");
    }
    downloads.acquire();
    try (ObjectStorage storage = deps.storages().open(request.getStorageBackend())) {
      return new Download(
              deps.engine(), deps.files().folder(), storage, request, speedLimits::throttle)
          .run();
    } finally {
      downloads.release();
    }
  }

  /** Applies log backup files to a region that this store leads. */
  public void apply(ApplyRequest request) {
    checkDisk();
    applies.acquire();
    try (MemoryReservation memory = newReservation()) {
      memory.replace(applyBytes(request));
      KeyRange keys;
      // Taking the snapshot rejects a request with a stale region epoch or leader, so that no
      // {@code LogGap} is recorded for keys that are not written.
      try (RegionSnapshot region = snapshot(request.getContext())) {
        keys = keyRange(request).intersection(new KeyRange(region.startKey(), region.endKey()));
      }
      LogApply apply = new LogApply(deps.store(), deps.storages(), logKeys, deps.clock(), request);
      if (keys.isEmpty()) {
        // No key is in the region's range, so the region rejects any write from these files.
        apply.run();
      } else {
        deps.unloggedWrites().runBlocking(LogGap.Kind.LOG_RESTORE, keys, apply::run);
      }
    } finally {
      applies.release();
    }
  }

  private static KeyRange keyRange(ApplyRequest request) {
    return LogApply.files(request).stream()
        .map(file -> new KeyRange(file.getStartKey().toByteArray(), file.getEndKey().toByteArray()))
        .reduce(KeyRange::span)
        .orElseThrow();
  }

  /**
   * Estimates the memory of an apply as twice the files' uncompressed length: once for the events,
   * and once for the Raft entries built from them.
   */
  private static long applyBytes(ApplyRequest request) {
    long length =
        LogApply.files(request).stream()
            .mapToLong(file ->
                file.getLength() > 0 ? Math.min(file.getLength(), APPLY_BYTES) : APPLY_BYTES)
            .sum();
    return Math.min(2 * length, APPLY_BYTES);
  }

  /** Compacts a range whose keys are encoded like region boundaries. */
  public void compact(Range range) {
    byte[] start = KeyCodec.dataKey(range.getStart().toByteArray());
    byte[] end = KeyCodec.dataEndKey(range.getEnd().toByteArray());
    for (Cf cf : Cf.data()) {
      deps.engine().compactRange(cf, start, end, false);
    }
  }

  /** Rejects an empty range. */
  public static void checkPartition(Range range) {
    if (Bytes.compare(range.getStart().toByteArray(), range.getEnd().toByteArray()) >= 0) {
      throw ImportException.badFormat("the partition range is empty");
    }
  }

  /** Deletes the local copies of files under a prefix. */
  public void clear(String prefix) {
    deps.files().folder().clear(prefix);
  }

  private void checkDisk() {
    if (deps.disk().usage() != DiskSpace.Usage.NORMAL) {
      throw ImportException.diskFull();
    }
  }

  private void checkWrite(SSTMeta meta) {
    checkDisk();
    Region region =
        region(meta.getRegionId())
            .orElseThrow(
                () -> ImportException.tooOld("region " + meta.getRegionId() + " is not found"));
    RegionEpoch local = region.getRegionEpoch();
    RegionEpoch requested = meta.getRegionEpoch();
    if (StoredFiles.isOlder(local, requested)) {
      throw ImportException.tooNew(
          "request region " + region.getId() + " is ahead of local region, please retry later");
    }
    if (StoredFiles.isOlder(requested, local)) {
      throw ImportException.tooOld(
          "request region " + region.getId() + " is staler than local region");
    }
  }

  private static KeyRange keyRange(Region region) {
    return new KeyRange(region.getStartKey().toByteArray(), region.getEndKey().toByteArray());
  }

  private Optional<Region> region(long id) {
    return deps.store().region(id).map(RegionStatus::region);
  }

  /**
   * Ingests files into a region that this store leads. The stage completes with null on success,
   * and otherwise with the error for the response.
   */
  public CompletionStage<@Nullable Error> ingest(Context context, List<SSTMeta> files) {
    KeyRange keys;
    try {
      keys = files.stream().map(this::checkKeys).reduce(KeyRange::span).orElse(KeyRange.ALL);
    } catch (RutileException e) {
      return CompletableFuture.completedFuture(error(e));
    }
    Error admissionError = admission.begin(files);
    if (admissionError != null) {
      return CompletableFuture.completedFuture(admissionError);
    }
    RegionContext region = RegionContext.of(context);
    return deps.store()
        .snapshot(region, ReadGuard.LEADER)
        .thenCompose(snapshot -> replicateAndIngest(region, snapshot, files, keys))
        .handle((done, failure) -> {
          admission.end(files);
          return failure == null ? null : error(failure);
        });
  }

  /**
   * Checks a file's actual keys, since its metadata may claim any range. Keys outside the region
   * would reach only some replicas of the region that they belong to. A missing file or a stale
   * epoch is rejected later.
   *
   * @return the range of the file's keys, or all keys if the range is unknown
   */
  private KeyRange checkKeys(SSTMeta file) {
    return region(file.getRegionId())
        .filter(region -> region.getRegionEpoch().equals(file.getRegionEpoch()))
        .flatMap(region -> deps.files().requireInside(deps.engine(), file, region))
        .orElse(KeyRange.ALL);
  }

  private CompletionStage<Void> replicateAndIngest(
      RegionContext context, RegionSnapshot snapshot, List<SSTMeta> files, KeyRange keys) {
    long term;
    try (snapshot) {
      term = snapshot.term();
    }
    RegionStatus region = deps.store().region(context.regionId()).orElse(null);
    if (region == null) {
      return CompletableFuture.failedFuture(RegionErrors.regionNotFound(context.regionId()));
    }
    if (files.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    for (SSTMeta file : files) {
      if (!file.getRegionEpoch().equals(region.region().getRegionEpoch())) {
        return CompletableFuture.failedFuture(
            RegionErrors.epochNotMatch(
                "the SST files are for another region epoch", List.of(region.region())));
      }
      if (!deps.files().folder().has(file)) {
        return CompletableFuture.failedFuture(missingFileError());
      }
    }
    return replicate(region.region(), files)
        .thenCompose(ignored ->
            deps.unloggedWrites()
                .run(
                    LogGap.Kind.INGEST,
                    keys.intersection(keyRange(region.region())),
                    () -> deps.store().ingest(context.withTerm(term), files)))
        .thenApply(applied -> null);
  }

  /**
   * Completes when every reachable replica has the files. Fails if the voters that have them are
   * not a majority.
   */
  private CompletableFuture<Void> replicate(Region region, List<SSTMeta> files) {
    Map<Peer, CompletableFuture<Boolean>> ready = new LinkedHashMap<>();
    for (Peer peer : region.getPeersList()) {
      if (peer.getStoreId() != deps.store().storeId()) {
        ready.put(peer, ensureFilesOnPeer(peer, files));
      }
    }
    return CompletableFuture.allOf(ready.values().toArray(CompletableFuture[]::new))
        .thenAccept(all -> {
          List<Long> storesMissingFiles =
              ready.entrySet().stream()
                  .filter(peer -> peer.getKey().getRole() != PeerRole.Learner)
                  .filter(peer -> !peer.getValue().join())
                  .map(peer -> peer.getKey().getStoreId())
                  .toList();
          long voters =
              region.getPeersList().stream()
                  .filter(peer -> peer.getRole() != PeerRole.Learner)
                  .count();
          if (2 * (voters - storesMissingFiles.size()) <= voters) {
            throw RegionErrors.serverIsBusy(
                "failed to send SST files to stores " + storesMissingFiles);
          }
        });
  }

  private CompletableFuture<Boolean> ensureFilesOnPeer(Peer peer, List<SSTMeta> files) {
    CompletableFuture<?>[] transfers =
        files.stream()
            .map(file ->
                deps.replicas()
                    .ensure(peer.getStoreId(), file, deps.files().folder().file(file))
                    .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(transfers)
        .handle((all, failure) -> {
          if (failure != null) {
            LOG.atWarn()
                .addKeyValue("region_id", files.getFirst().getRegionId())
                .addKeyValue("store_id", peer.getStoreId())
                .setCause(failure)
                .log("failed to send SST files to a replica");
          }
          return failure == null;
        });
  }

  /** Returns the error for a missing file, with the same text and type as in TiKV. */
  private static RegionErrorException missingFileError() {
    Error error =
        RegionErrors.staleCommand().error().toBuilder()
            .setMessage("The file which would be ingested doest not exist.")
            .build();
    return new RegionErrorException(
        ErrorCodes.RAFTSTORE_STALE_COMMAND, ErrorCategory.RETRY_ELSEWHERE, error);
  }

  private static Error error(Throwable failure) {
    Throwable cause = Async.unwrap(failure);
    return cause instanceof RegionErrorException regionError
        ? regionError.error()
        : Error.newBuilder().setMessage("ingest failed: " + cause.getMessage()).build();
  }

  /**
   * Runs a duplicate scan once a slot is free, unless it is cancelled first. The scan is queued
   * rather than rejected, because TiDB retries only a few times and without backoff.
   */
  public void runDuplicateScan(CompletionStage<?> cancelled, Runnable scan) {
    if (scans.acquireUnless(cancelled)) {
      try {
        scan.run();
      } finally {
        scans.release();
      }
    }
  }

  public boolean hasWaitingScans() {
    return scans.hasWaiters();
  }

  /** Waits for a leader snapshot of the region. */
  public RegionSnapshot snapshot(Context context) {
    return Async.join(
        deps.clock(), deps.store().snapshot(RegionContext.of(context), ReadGuard.LEADER));
  }

  /** Scans a {@link #snapshot} for duplicates, and closes it at the end. */
  public DuplicateScan duplicates(RegionSnapshot snapshot, DuplicateDetectRequest request) {
    return new DuplicateScan(snapshot, request, newReservation());
  }

  /** Deletes the files that can no longer be ingested. */
  public void cleanUp() {
    logKeys.clear();
    deps.files().cleanUp(this::region);
  }
}
