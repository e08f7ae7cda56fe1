package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.memory.MemoryBudget;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.CachedRows;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.EngineDiskUsage;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.importer.StoredFiles;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.TikvConfig;
import io.rutile.store.disk.DiskSpace;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.raw.TtlFilter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store's on-disk state.
 *
 * @param filter the engine's GC compaction filter
 * @param imports SST files that await ingestion
 */
record StoreData(
    KvEngine engine,
    VersionFilter filter,
    SegmentRaftLog log,
    DiskSpace space,
    StoredFiles imports) {
  private static final Logger LOG = LoggerFactory.getLogger(StoreData.class);

  /** Disk space per unflushed byte: a flush writes an SST and preallocates a new WAL. */
  private static final int FLUSH_SPACE_FACTOR = 2;

  /** The part of a shutdown's minute that a flush may take. It cannot be interrupted. */
  private static final int MAX_FLUSH_SECONDS = 10;

  /**
   * Opens the engine and the Raft log, which recover in parallel.
   *
   * @param owner receives each resource as soon as it is open, and must close it, even if a later
   *     step fails
   */
  static StoreData open(
      Path directory,
      LiveConfig live,
      MetricRegistry metrics,
      Clock clock,
      Clock ttlClock,
      Consumer<AutoCloseable> owner)
      throws IOException {
    TikvConfig config = live.current();
    SpaceReserve.release(directory);
    FileKeys keys = FileEncryption.prepare(config, clock);
    StartupTask<Optional<SegmentRaftLog>> replay =
        new StartupTask<>("open-raft-log", logOwner -> openExistingLog(config, keys, logOwner));
    owner.accept(replay);
    VersionFilter filter = new VersionFilter();
    Map<Cf, CompactionFilter> filters =
        config.storage().api() == APIVersion.V1TTL
            ? Map.of(Cf.WRITE, filter, Cf.DEFAULT, new TtlFilter(ttlClock, metrics))
            : Map.of(Cf.WRITE, filter);
    RocksKvEngine rocks = RocksKvEngine.open(config.engineDir(), config.rocks(), filters, keys);
    owner.accept(rocks);
    live.onChange(changed -> rocks.configure(changed.rocks()));
    long rowCacheBytes = MemoryBudget.rowCacheBytes(Runtime.getRuntime().maxMemory());
    KvEngine engine = IndexedEngine.wrap(rocks, config.rocks().indexes(rowCacheBytes));
    owner.accept(engine);
    CachedRows rows = engine.cachedRows();
    metrics
        .gauge("rutile_row_cache_bytes", "Memory used by the row cache, in bytes")
        .labels()
        .setSource(() -> rows == null ? 0 : rows.sizeBytes());
    SegmentRaftLog log = replay.await().orElseGet(() -> createLog(config, engine, keys, owner));
    if (keys != null) {
      ThreadTimers kmsTimers = new ThreadTimers("kms-rotation");
      owner.accept(kmsTimers);
      owner.accept(keys.followKmsRotation(kmsTimers));
    }
    SpaceReserve.reserve(directory, config.storage().reservedBytes());
    FileDiskSpace space =
        new FileDiskSpace(
            directory,
            config.storage().capacityBytes(),
            config.storage().reservedBytes(),
            () -> {
              EngineDiskUsage data = engine.diskUsage();
              return new FileDiskSpace.StoreUsage(
                  data.usedBytes() + log.usedBytes(), FLUSH_SPACE_FACTOR * data.unflushedBytes());
            });
    ThreadTimers timers = new ThreadTimers("disk-space");
    owner.accept(timers);
    space.refreshPeriodically(timers);
    owner.accept(
        () -> flushBeforeClose(engine, space, live.current().rocks().rateBytesPerSecond()));
    return new StoreData(engine, filter, log, space, new StoredFiles(config.importDir()));
  }

  /** Spares the next start from replaying the WAL. Durability does not depend on it. */
  private static void flushBeforeClose(KvEngine engine, DiskSpace space, long bytesPerSecond) {
    if (space.usage() != DiskSpace.Usage.NORMAL) {
      LOG.info("skipping the flush before shutdown, because the disk is almost full");
      return;
    }
    try {
      long bytes = engine.diskUsage().unflushedBytes();
      if (bytesPerSecond > 0 && bytes / MAX_FLUSH_SECONDS > bytesPerSecond) {
        LOG.info("skipping the flush before shutdown, because the write rate limit is too low");
        return;
      }
      LOG.atInfo().addKeyValue("bytes", bytes).log("flushing memtables before shutdown");
      engine.flush();
    } catch (EngineException e) {
      LOG.atWarn()
          .addKeyValue("err", e.getMessage())
          .log("failed to flush before shutdown, the next start will replay the WAL");
    }
  }

  private static Optional<SegmentRaftLog> openExistingLog(
      TikvConfig config, @Nullable FileKeys keys, Consumer<AutoCloseable> owner) {
    return SegmentRaftLog.exists(config.raftLogDir())
        ? Optional.of(openLog(config, keys, owner))
        : Optional.empty();
  }

  private static SegmentRaftLog createLog(
      TikvConfig config, KvEngine engine, @Nullable FileKeys keys, Consumer<AutoCloseable> owner) {
    StoreDirectories.requireNewStore(config, engine);
    return openLog(config, keys, owner);
  }

  private static SegmentRaftLog openLog(
      TikvConfig config, @Nullable FileKeys keys, Consumer<AutoCloseable> owner) {
    SegmentRaftLog log = SegmentRaftLog.open(config.raftLogDir(), config.raftLog(), keys);
    owner.accept(log);
    return log;
  }
}
