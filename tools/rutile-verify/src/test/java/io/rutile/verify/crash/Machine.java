package io.rutile.verify.crash;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.UnloggedWrites;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.clock.Clock;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.importer.ImportException;
import io.rutile.importer.ImportSettings;
import io.rutile.importer.Importer;
import io.rutile.importer.ReplicaFiles;
import io.rutile.importer.StoredFiles;
import io.rutile.importer.Upload;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.store.Store;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimDisk;
import java.nio.file.Path;

/** One incarnation of a store: its storage, wrapped in crash points, and its importer. */
final class Machine implements SimCluster.UpperLayer {
  private static final long MEMORY_BYTES = 64 << 20;

  private final int store;
  private final CrashPoints points;
  private final StoredFiles files;
  private final ReplicaFiles replicas;
  private final Clock clock;
  private Importer importer;

  Machine(int store, CrashPoints points, Path importDirectory, ReplicaFiles replicas, Clock clock) {
    this.store = store;
    this.points = points;
    this.files = new StoredFiles(importDirectory);
    this.replicas = replicas;
    this.clock = clock;
  }

  Importer importer() {
    return importer;
  }

  /** Uploads an SST unless the store already has it. */
  void upload(SSTMeta file, byte[] contents) {
    try (Upload upload = importer.upload(file)) {
      upload.write(ByteString.copyFrom(contents));
      upload.finish();
    } catch (ImportException e) {
      if (!e.getMessage().contains("FileExists")) {
        throw e;
      }
    }
  }

  @Override
  public KvEngine wrap(KvEngine engine) {
    return points.wrap(store, KvEngine.class, engine);
  }

  @Override
  public RaftLog wrap(RaftLog log) {
    return points.wrap(store, RaftLog.class, log);
  }

  @Override
  public ImportedFiles imports() {
    return files;
  }

  @Override
  public void onOpened(Store opened, KvEngine engine) {
    importer =
        new Importer(
            new Importer.Dependencies(
                opened,
                wrap(engine),
                files,
                replicas,
                UnloggedWrites.UNRECORDED,
                new SimDisk(),
                APIVersion.V1,
                clock,
                StorageOpener.REAL,
                new MemoryQuota(MEMORY_BYTES)),
            ConfigRecords.defaults(ImportSettings.class));
  }
}
