package io.rutile.backup.export;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageException;
import io.rutile.backup.storage.Storages;
import io.rutile.base.clock.Clock;
import io.rutile.base.file.Directories;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.txn.concurrency.ConcurrencyView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Backs up the regions that this store leads. Others are passed over without a word: the client
 * asks every store, and again for what is missing.
 *
 * <p>Owns the threads {@code backup-i}, which all requests share; {@link #run} may be called by any
 * thread, which it blocks.
 */
public final class Backups implements AutoCloseable {
  private static final long IDLE_SECONDS = 60;

  private final Parts parts;
  private final ThreadPoolExecutor workers;
  private final AtomicLong nextDraft = new AtomicLong();
  private volatile BackupSettings settings;

  /**
   * What backups work with; all of it belongs to the caller.
   *
   * @param folder for files that are being made; emptied now
   */
  public record Parts(
      Store store,
      KvEngine engine,
      ConcurrencyView concurrency,
      APIVersion apiVersion,
      Path folder,
      Clock clock) {}

  public Backups(Parts parts, BackupSettings settings) {
    this.parts = parts;
    this.settings = settings;
    this.workers =
        new ThreadPoolExecutor(
            settings.threads(),
            settings.threads(),
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("backup-", 0).factory());
    workers.allowCoreThreadTimeOut(true);
    try {
      if (Files.exists(parts.folder())) {
        Directories.delete(parts.folder());
      }
      Files.createDirectories(parts.folder());
    } catch (IOException e) {
      throw new UncheckedIOException(parts.folder() + " cannot be used", e);
    }
  }

  public void setSettings(BackupSettings changed) {
    settings = changed;
    // In this order the core never exceeds the maximum.
    if (changed.threads() > workers.getMaximumPoolSize()) {
      workers.setMaximumPoolSize(changed.threads());
      workers.setCorePoolSize(changed.threads());
    } else {
      workers.setCorePoolSize(changed.threads());
      workers.setMaximumPoolSize(changed.threads());
    }
  }

  /**
   * Serves one request.
   *
   * @param client gets the answers; says whether it wants more
   * @throws io.rutile.base.error.RutileException when the request names a family that is none
   */
  public void run(BackupRequest request, Predicate<BackupResponse> client) {
    Format format;
    ObjectStorage storage;
    try {
      format = new Format(request, parts.apiVersion());
      storage = Storages.open(request.getStorageBackend(), settings.partBytes());
    } catch (StorageException e) {
      boolean unused =
          client.test(BackupResponse.newBuilder().setError(RegionExport.error(e)).build());
      return;
    }
    try (storage) {
      List<RegionPart> regions = regions(request, format);
      BlockingQueue<List<BackupResponse>> answers = new LinkedBlockingQueue<>();
      AtomicBoolean wanted = new AtomicBoolean(true);
      BackupTask task = task(request, storage);
      for (RegionPart region : regions) {
        workers.execute(() -> {
          if (wanted.get()) {
            new RegionExport(task, format, region, answer -> answers.add(List.of(answer)))
                .run(parts.store(), parts.concurrency(), parts.clock().wallMillis());
          }
          answers.add(List.of());
        });
      }
      for (int open = regions.size(); open > 0; ) {
        List<BackupResponse> answer = answers.take();
        if (answer.isEmpty()) {
          open--;
        } else if (wanted.get()) {
          wanted.set(client.test(answer.getFirst()));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private BackupTask task(BackupRequest request, ObjectStorage storage) {
    return new BackupTask(
        request,
        parts.engine(),
        storage,
        BackupTask.compression(request),
        () -> parts.folder().resolve(nextDraft.getAndIncrement() + ".sst"),
        new RateLimiter(request::getRateLimit, parts.clock()),
        settings.fileBytesMax());
  }

  private List<RegionPart> regions(BackupRequest request, Format format) {
    List<RegionStatus> served =
        parts.store().regions().stream()
            .filter(region -> region.isLeader() || request.getReplicaRead())
            .toList();
    List<KeyRange> ranges =
        request.getSubRangesCount() > 0
            ? request.getSubRangesList()
            : List.of(
                KeyRange.newBuilder()
                    .setStartKey(request.getStartKey())
                    .setEndKey(request.getEndKey())
                    .build());
    List<RegionPart> found = new ArrayList<>();
    for (KeyRange range : ranges) {
      found.addAll(
          RegionPart.of(
              served,
              format.encoded(range.getStartKey().toByteArray(), range.getEndKey().toByteArray())));
    }
    found.removeIf(part -> !format.hasRoom(part.range()));
    return found;
  }

  @Override
  public void close() {
    workers.shutdownNow();
  }
}
