package io.rutile.backup.export;

import io.rutile.backup.limit.ConcurrencyLimit;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageException;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.file.Directories;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.gc.RetentionGuard;
import io.rutile.txn.groups.BackgroundQuota;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Backs up the regions that this store leads, or with {@code replica_read} all that it holds. Other
 * regions are skipped silently, because the client asks every store and retries the ranges that are
 * missing.
 *
 * <p>At most {@code backup.num-threads} regions are read at a time across all requests. A request
 * starts no further regions while its client is slow to read. {@link #run} blocks, and may be
 * called by any thread.
 */
public final class BackupEndpoint {
  private final Dependencies deps;
  private final BackupJournal journal;
  private final ConcurrencyLimit workers;
  private final AtomicLong nextTempFileId = new AtomicLong();
  private volatile BackupSettings settings;

  /**
   * The endpoint's dependencies, all owned by the caller.
   *
   * @param tempDir the directory for temporary SST files; leftovers are deleted at construction
   * @param executor runs the export of one region, which blocks in the engine
   * @param memory the quota from which large values are reserved
   */
  public record Dependencies(
      Store store,
      KvEngine engine,
      ConcurrencyManager concurrency,
      RetentionGuard retention,
      BackgroundQuota quota,
      APIVersion apiVersion,
      Path tempDir,
      Clock clock,
      Executor executor,
      StorageOpener storages,
      MemoryQuota memory) {}

  public BackupEndpoint(Dependencies deps, BackupSettings settings) {
    this.deps = deps;
    this.journal = new BackupJournal(deps.clock());
    this.settings = settings;
    this.workers = new ConcurrencyLimit(settings.threads(), deps.clock());
    try {
      Files.createDirectories(deps.tempDir());
      // Delete only temporary files, because an administrator may keep backups in a directory of
      // this name.
      Directories.deleteFiles(deps.tempDir(), name -> name.matches("\\d+\\.sst"));
    } catch (IOException e) {
      throw new UncheckedIOException("failed to create backup directory " + deps.tempDir(), e);
    }
  }

  public void setSettings(BackupSettings newSettings) {
    settings = newSettings;
    workers.setLimit(newSettings.threads());
  }

  public BackupJournal journal() {
    return journal;
  }

  /**
   * Serves one request.
   *
   * @param client receives the responses on the calling thread, and returns false to stop the
   *     backup
   * @throws io.rutile.base.error.RutileException if the request names an unknown column family
   */
  public void run(BackupRequest request, Predicate<BackupResponse> client) {
    journal.track(
        request,
        recorder ->
            serve(
                request,
                response -> {
                  recorder.accept(response);
                  return client.test(response);
                }));
  }

  private void serve(BackupRequest request, Predicate<BackupResponse> client) {
    Format format;
    ObjectStorage storage;
    try {
      format = new Format(request, deps.apiVersion());
      storage = deps.storages().open(request.getStorageBackend());
    } catch (StorageException e) {
      boolean unused =
          client.test(BackupResponse.newBuilder().setError(RegionExport.error(e)).build());
      return;
    }
    try (storage) {
      export(task(request, storage), format, client);
    }
  }

  private void export(BackupTask task, Format format, Predicate<BackupResponse> client) {
    Queue<BackupResponse> responses = new ConcurrentLinkedQueue<>();
    List<CompletableFuture<Void>> running = new ArrayList<>();
    Iterator<BackupRegionRange> regions = regions(task.request(), format).iterator();
    try {
      boolean clientActive = true;
      while (clientActive && (regions.hasNext() || !running.isEmpty())) {
        if (regions.hasNext() && running.size() < settings.threads()) {
          running.add(start(new RegionExport(task, format, regions.next(), responses::add)));
        } else {
          deps.clock().join(CompletableFuture.anyOf(running.toArray(CompletableFuture[]::new)));
        }
        running.removeIf(CompletableFuture::isDone);
        while (clientActive && !responses.isEmpty()) {
          clientActive = client.test(responses.remove());
        }
      }
    } finally {
      running.forEach(deps.clock()::join); // Running exports still use the storage.
    }
  }

  private CompletableFuture<Void> start(RegionExport export) {
    workers.acquire();
    try {
      return CompletableFuture.runAsync(export::run, deps.executor())
          .whenComplete((done, failure) -> workers.release());
    } catch (RejectedExecutionException e) {
      workers.release();
      throw e;
    }
  }

  private BackupTask task(BackupRequest request, ObjectStorage storage) {
    return new BackupTask(
        request,
        deps,
        storage,
        () -> deps.tempDir().resolve(nextTempFileId.getAndIncrement() + ".sst"),
        new RateLimiter(request::getRateLimit, deps.clock()),
        settings.maxFileBytes());
  }

  private List<BackupRegionRange> regions(BackupRequest request, Format format) {
    NavigableMap<byte[], RegionStatus> regionsByStartKey = new TreeMap<>(Bytes.ORDER);
    for (RegionStatus status : deps.store().regions()) {
      if (status.isLeader() || request.getReplicaRead()) {
        regionsByStartKey.put(status.region().getStartKey().toByteArray(), status);
      }
    }
    List<KeyRange> ranges =
        request.getSubRangesCount() > 0
            ? request.getSubRangesList()
            : List.of(
                KeyRange.newBuilder()
                    .setStartKey(request.getStartKey())
                    .setEndKey(request.getEndKey())
                    .build());
    List<BackupRegionRange> regionRanges = new ArrayList<>();
    for (KeyRange range : ranges) {
      regionRanges.addAll(
          BackupRegionRange.of(
              regionsByStartKey,
              format.encode(range.getStartKey().toByteArray(), range.getEndKey().toByteArray())));
    }
    regionRanges.removeIf(regionRange -> !format.canHoldUserKey(regionRange.range()));
    return regionRanges;
  }
}
