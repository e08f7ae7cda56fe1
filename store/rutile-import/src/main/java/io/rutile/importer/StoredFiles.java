package io.rutile.importer;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.file.Directories;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstReader;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.region.RegionErrors;
import io.rutile.region.observe.ImportedFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The staged SST files of this store, which its regions ingest. Created before the store opens,
 * since it may apply an ingest right away. Thread-safe.
 */
public final class StoredFiles implements ImportedFiles {
  private static final Logger LOG = LoggerFactory.getLogger(StoredFiles.class);

  private final ImportFolder folder;

  /** Opens the directory and deletes its temporary files. */
  public StoredFiles(Path directory) {
    this.folder = new ImportFolder(directory);
  }

  /** Returns whether this name in the import directory is that of an SST awaiting its ingest. */
  public static boolean isImportFile(String name) {
    return ImportFolder.isImportFile(name);
  }

  ImportFolder folder() {
    return folder;
  }

  /**
   * Ingests the default CF before the write CF, so that no reader sees a write record without its
   * value. The engine gets hard links, or copies the files if linking fails. The files stay until
   * {@link #release}, in case the entry is applied again after a crash.
   */
  @Override
  public boolean ingest(KvEngine engine, List<SSTMeta> files) {
    Map<Cf, List<Path>> byCf = new EnumMap<>(Cf.class);
    List<Path> links = new ArrayList<>();
    try {
      for (SSTMeta file : files) {
        if (!isComplete(engine, file)) {
          return false;
        }
        Path link = folder.link(file);
        if (link != null) {
          links.add(link);
        }
        byCf.computeIfAbsent(ImportFolder.columnFamily(file), cf -> new ArrayList<>())
            .add(link == null ? folder.file(file) : link);
      }
      boolean move = links.size() == files.size();
      byCf.forEach((cf, paths) -> engine.ingest(cf, KeyRange.ALL, paths, move));
      return true;
    } catch (ImportException e) {
      LOG.atError()
          .addKeyValue("region_id", files.getFirst().getRegionId())
          .setCause(e)
          .log("failed to ingest SST files");
      return false;
    } catch (EngineException e) {
      if (!EngineException.isCorruption(e)) {
        throw e;
      }
      return false; // The engine has reported it, and the replica will be replaced.
    } finally {
      links.forEach(StoredFiles::remove);
    }
  }

  /** A file that cannot be deleted now is deleted at the next startup or cleanup. */
  private static void remove(Path file) {
    try {
      ImportFolder.delete(file);
    } catch (ImportException e) {
      LOG.atWarn().addKeyValue("path", file).setCause(e).log("failed to delete import SST file");
    }
  }

  private boolean isComplete(KvEngine engine, SSTMeta file) {
    Path path = folder.file(file);
    if (!Directories.mayExist(path)) {
      return false;
    }
    try (SstReader reader = engine.openSst(path)) {
      return reader.entryCount() > 0;
    } catch (EngineException e) {
      LOG.atError().addKeyValue("path", path).setCause(e).log("failed to open SST file for ingest");
      return false;
    }
  }

  /**
   * Returns whether any file is waiting for its ingest or is being ingested. A file stays staged
   * until its whole ingest command has been applied, across restarts too.
   */
  public boolean hasStaged() {
    return !folder.staged().isEmpty();
  }

  /**
   * Throws if a file is unreadable, or if its first or last key is outside the region.
   *
   * @return the range of the file's keys; empty if the file is missing or has no keys
   */
  Optional<KeyRange> requireInside(KvEngine engine, SSTMeta file, Region region) {
    if (!folder.has(file)) {
      return Optional.empty();
    }
    try (SstReader reader = engine.openSst(folder.file(file));
        EngineIterator entries = reader.iterator()) {
      if (!entries.seekToFirst()) {
        return Optional.empty();
      }
      byte[] first = KeyCodec.originKey(entries.key());
      entries.seekToLast();
      byte[] last = KeyCodec.originKey(entries.key());
      requireInside(first, region);
      requireInside(last, region);
      return Optional.of(new KeyRange(first, Bytes.next(last)));
    }
  }

  private static void requireInside(byte[] key, Region region) {
    byte[] start = region.getStartKey().toByteArray();
    byte[] end = region.getEndKey().toByteArray();
    if (!Bytes.inRange(key, start, end)) {
      throw RegionErrors.keyNotInRegion(key, region.getId(), start, end);
    }
  }

  @Override
  public void release(List<SSTMeta> files) {
    files.forEach(file -> remove(folder.file(file)));
  }

  /**
   * Deletes the files that can no longer be ingested, because their region has changed or is not on
   * this store.
   *
   * @param regions looks up a region of this store
   */
  void cleanUp(LongFunction<Optional<Region>> regions) {
    for (ImportFolder.StagedFile staged : folder.staged()) {
      boolean isCurrent =
          regions
              .apply(staged.regionId())
              .filter(region -> !isOlder(staged.epoch(), region.getRegionEpoch()))
              .isPresent();
      if (!isCurrent) {
        LOG.atInfo()
            .addKeyValue("region_id", staged.regionId())
            .addKeyValue("path", staged.file())
            .log("deleting stale import SST file");
        remove(staged.file());
      }
    }
  }

  /** Returns whether {@code epoch} is older than {@code other} in either component. */
  static boolean isOlder(RegionEpoch epoch, RegionEpoch other) {
    return epoch.getVersion() < other.getVersion() || epoch.getConfVer() < other.getConfVer();
  }
}
