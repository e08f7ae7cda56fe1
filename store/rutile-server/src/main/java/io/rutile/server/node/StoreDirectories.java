package io.rutile.server.node;

import io.rutile.base.file.TempDirectory;
import io.rutile.base.text.Causes;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.engine.rocks.EngineDirectory;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.identity.StartStamps;
import io.rutile.store.Store;
import io.rutile.store.StoreIdentityException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that all of a store's directories are present before anything is written to them. They may
 * be on different disks, and a directory that was moved or is not mounted looks empty. Initializing
 * it would make a replica lose its data or its votes.
 */
final class StoreDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(StoreDirectories.class);

  private StoreDirectories() {}

  /**
   * Creates the data directory if needed and returns it.
   *
   * @throws StoreIdentityException if a link is dangling, or there is a Raft log but no engine
   */
  static Path prepare(TikvConfig config) throws IOException {
    Path data = Path.of(config.storage().dataDir());
    for (Path directory :
        List.of(
            data,
            config.engineDir(),
            config.raftLogDir(),
            config.snapshotDir(),
            config.importDir())) {
      if (Files.isSymbolicLink(directory) && !Files.exists(directory)) {
        throw new StoreIdentityException(
            directory
                + " is a symbolic link to "
                + Files.readSymbolicLink(directory)
                + ", which does not exist: mount the disk or fix the link");
      }
    }
    Files.createDirectories(data);
    if (!EngineDirectory.exists(config.engineDir()) && SegmentRaftLog.exists(config.raftLogDir())) {
      if (Files.isDirectory(config.engineDir())) {
        EngineDirectory.requireNoData(
            config.engineDir()); // If it has data, the disk is mounted but corrupt.
      }
      throw missingDataError(
          config.engineDir().resolve(EngineDirectory.CURRENT)
              + " is missing, but "
              + config.raftLogDir()
              + " holds a Raft log");
    }
    TempDirectory.configureLibraries(data);
    return data;
  }

  /**
   * Throws {@link StoreIdentityException} if the store has joined a cluster, since only a new store
   * may create a Raft log.
   */
  static void requireNewStore(TikvConfig config, KvEngine engine) {
    if (Store.isMember(engine)) {
      throw missingDataError(
          config.raftLogDir()
              + " holds no Raft log, but "
              + config.engineDir()
              + " holds the data of a store");
    }
  }

  /**
   * TiDB Operator's log sidecar creates an empty {@code rocksdb.info}, where TiKV has the engine's
   * log, and follows it by name. This replaces that file with a link to the log.
   */
  static void linkEngineLog(TikvConfig config) {
    Path sidecarLog = Path.of(config.storage().dataDir(), "rocksdb.info");
    try {
      if (Files.isRegularFile(sidecarLog, LinkOption.NOFOLLOW_LINKS)
          && Files.size(sidecarLog) == 0) {
        Files.delete(sidecarLog);
        Files.createSymbolicLink(sidecarLog, config.engineDir().resolve("LOG").toAbsolutePath());
      }
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("error", Causes.describe(e))
          .log("failed to link rocksdb.info to the engine's log");
    }
  }

  static StartStamps stamps(TikvConfig config, long clusterId, long storeId) {
    return new StartStamps(
        Path.of(config.storage().dataDir()),
        List.of(config.engineDir(), config.raftLogDir()),
        clusterId,
        storeId);
  }

  private static StoreIdentityException missingDataError(String problem) {
    return new StoreIdentityException(
        problem + ": mount or restore what is missing. " + StoreStartException.REPLACE_STORE_HINT);
  }
}
