package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.text.Causes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CorruptFile;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.FileIntegrity;
import io.rutile.engine.handle.UseGate;
import io.rutile.engine.rocks.catalog.SstCatalog;
import io.rutile.engine.rocks.ffi.CorruptionReports;
import io.rutile.engine.rocks.ffi.RocksErrors;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the corrupt SST files of one open database. The state is only in memory: after a restart,
 * the caller must verify the files again.
 *
 * <p>A corrupt file can fail every compaction until it is dropped, and repairing it requires
 * writes. Write stalls that wait for compactions are therefore disabled in the meantime.
 * Thread-safe.
 */
final class RocksIntegrity implements FileIntegrity, CorruptionReports.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(RocksIntegrity.class);

  /**
   * The open database. Its native objects may be used only after entering {@code gate}, which keeps
   * it open.
   */
  record Dependencies(
      Path directory,
      RocksDB database,
      ColumnFamilyHandle[] cfHandles,
      UseGate gate,
      Supplier<Options> fileOptions,
      LiveOptions liveOptions) {}

  private final Dependencies dependencies;
  private final SstCatalog catalog;
  private final Set<String> suspects = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean blobSuspected = new AtomicBoolean();
  private volatile boolean blobFailedCompaction;
  private volatile Runnable listener = () -> {};

  /** Guarded by {@code this}, like the fields below. */
  private final Map<String, CorruptFile> corruptFiles = new TreeMap<>();

  /** The corrupt files that could not be read, as opposed to those that returned wrong data. */
  private final Set<String> unreadable = new HashSet<>();

  /** The database's sequence number at the first attempt to drop each file. */
  private final Map<String, Long> dropRequestSequences = new HashMap<>();

  /** Files whose drop is blocked by a running compaction. Their CFs' compactions are paused. */
  private final Set<String> pinnedByCompaction = new HashSet<>();

  RocksIntegrity(Dependencies dependencies, SstCatalog catalog) {
    this.dependencies = dependencies;
    this.catalog = catalog;
  }

  @Override
  public void onSstError(String name) {
    if (suspects.add(name)) {
      listener.run();
    }
  }

  @Override
  public void onBlobCompactionError() {
    blobFailedCompaction = true;
    blobSuspected.set(true);
    listener.run();
  }

  @Override
  public void setSuspectListener(Runnable newListener) {
    listener = newListener;
  }

  @Override
  public boolean takeBlobCorruptionFlag() {
    return blobSuspected.getAndSet(false);
  }

  @Override
  public List<DataFile> files() {
    return call(this::liveFiles).entrySet().stream()
        .map(file -> new DataFile(file.getKey(), file.getValue().size()))
        .toList();
  }

  @Override
  public void verify(String name) {
    if (call(() -> check(name))) {
      listener.run();
    }
  }

  /** Verifies a file. Returns whether it is corrupt; false if a compaction has just deleted it. */
  private boolean check(String name) {
    String reason = verificationError(name);
    LiveFileMetaData file = reason == null ? null : liveFiles().get(name);
    if (reason == null || file == null) {
      return false;
    }
    KeyRange range = new KeyRange(file.smallestKey(), Bytes.next(file.largestKey()));
    synchronized (this) {
      boolean isNew =
          corruptFiles.putIfAbsent(name, new CorruptFile(name, cfOf(file), range, reason)) == null;
      if (!isReadError(name, reason)) {
        unreadable.remove(name);
      } else if (isNew) {
        unreadable.add(name);
      }
    }
    return true;
  }

  private @Nullable String verificationError(String name) {
    try (Options options = dependencies.fileOptions().get()) {
      return FileCheck.verify(dependencies.directory().resolve(name), options);
    }
  }

  private boolean isReadError(String name, String reason) {
    return CorruptionReports.isLostData(reason)
        || Files.notExists(dependencies.directory().resolve(name));
  }

  @Override
  public boolean recheck(CorruptFile file) {
    String name = file.name();
    return mayRecover(name) && call(() -> !check(name)) && clear(name);
  }

  private synchronized boolean mayRecover(String name) {
    return unreadable.contains(name) && !dropRequestSequences.containsKey(name);
  }

  private synchronized boolean clear(String name) {
    if (!mayRecover(name)) {
      return false;
    }
    unreadable.remove(name);
    corruptFiles.remove(name);
    return true;
  }

  @Override
  public List<CorruptFile> verifySuspects() {
    return call(() -> {
      for (String name : List.copyOf(suspects)) {
        suspects.remove(name);
        if (!isKnown(name)) {
          check(name);
        }
      }
      return liveCorruptFiles();
    });
  }

  private synchronized boolean isKnown(String name) {
    return corruptFiles.containsKey(name);
  }

  private synchronized List<CorruptFile> liveCorruptFiles() throws RocksDBException {
    // Listing all files holds RocksDB's mutex for a long time, and a repair may poll for hours, so
    // list them only when a corrupt file has disappeared.
    if (!corruptFiles.values().stream().allMatch(this::isLive)) {
      corruptFiles.keySet().retainAll(liveFiles().keySet());
      dropRequestSequences.keySet().retainAll(corruptFiles.keySet());
      unreadable.retainAll(corruptFiles.keySet());
    }
    updatePausedCompactions();
    updateWriteStalls();
    return List.copyOf(corruptFiles.values());
  }

  private boolean isLive(CorruptFile file) {
    return catalog.contains(
        dependencies.cfHandles()[file.cf().ordinal()], file.name(), file.range().start());
  }

  /**
   * Disables write stalls while corruption may block compactions, and re-enables them only once
   * compactions have caught up. The caller must keep the engine open.
   *
   * @return whether L0 is backlogged
   */
  synchronized boolean updateWriteStalls() throws RocksDBException {
    boolean backlogged = dependencies.liveOptions().isLevel0Backlogged();
    if (!corruptFiles.isEmpty() || (blobFailedCompaction && backlogged)) {
      dependencies.liveOptions().allowBacklog(true);
    } else if (!backlogged) {
      blobFailedCompaction = false;
      dependencies.liveOptions().allowBacklog(false);
    }
    return backlogged;
  }

  /**
   * Verifies the suspected files when a write stalls. The stall may happen before anything else has
   * inspected them, for example at startup.
   */
  void onWriteStall() {
    if (!suspects.isEmpty() || blobFailedCompaction) {
      try {
        verifySuspects();
      } catch (EngineException e) {
        LOG.warn("failed to verify a suspect file during a write stall", e);
      }
    }
  }

  @Override
  public DropResult drop(CorruptFile file) {
    return call(() -> {
      DropResult outcome = tryDrop(file);
      if (outcome != DropResult.LATER) {
        release(file);
      }
      return outcome;
    });
  }

  private synchronized void release(CorruptFile file) {
    pinnedByCompaction.remove(file.name());
    updatePausedCompactions();
  }

  private synchronized DropResult tryDrop(CorruptFile file) throws RocksDBException {
    RocksDB database = dependencies.database();
    LiveFileMetaData liveFile = liveFiles().get(file.name());
    if (liveFile == null) {
      return DropResult.DONE;
    }
    if (!corruptFiles.containsKey(file.name())) {
      throw new IllegalArgumentException(file.name() + " has not failed verification");
    }
    long dropSequence =
        dropRequestSequences.computeIfAbsent(file.name(), _ -> database.getLatestSequenceNumber());
    if (liveFile.level() == 0) {
      return DropResult.AT_CLOSE;
    }
    // File deletion ignores snapshots, so an older snapshot would silently lose rows.
    long oldestSnapshotSequence = database.getLongProperty("rocksdb.oldest-snapshot-sequence");
    if (oldestSnapshotSequence != 0 && oldestSnapshotSequence < dropSequence) {
      return DropResult.LATER;
    }
    database.deleteFilesInRanges(
        dependencies.cfHandles()[file.cf().ordinal()],
        List.of(liveFile.smallestKey(), liveFile.largestKey()),
        true);
    Map<String, LiveFileMetaData> remaining = liveFiles();
    if (!remaining.containsKey(file.name())) {
      liveCorruptFiles();
      return DropResult.DONE;
    }
    if (!liveFile.beingCompacted()
        && remaining.values().stream().anyMatch(other -> shareKey(liveFile, other))) {
      return DropResult.AT_CLOSE;
    }
    pinnedByCompaction.add(file.name());
    updatePausedCompactions();
    return DropResult.LATER;
  }

  /**
   * Whether two files of one level share a boundary key. An open database can delete such files
   * only together.
   */
  private static boolean shareKey(LiveFileMetaData file, LiveFileMetaData other) {
    return !file.fileName().equals(other.fileName())
        && cfOf(file) == cfOf(other)
        && file.level() == other.level()
        && (Arrays.equals(file.largestKey(), other.smallestKey())
            || Arrays.equals(file.smallestKey(), other.largestKey()));
  }

  private synchronized void updatePausedCompactions() {
    pinnedByCompaction.retainAll(corruptFiles.keySet());
    dependencies
        .liveOptions()
        .pauseCompactions(
            pinnedByCompaction.stream()
                .map(corruptFiles::get)
                .map(CorruptFile::cf)
                .collect(Collectors.toSet()));
  }

  /**
   * The first phase of closing, once the engine rejects new calls. If files are waiting to be
   * dropped, stops compactions and lists those files with their final levels.
   */
  synchronized List<LiveFileMetaData> listFilesToDrop() {
    if (dropRequestSequences.isEmpty()) {
      return List.of();
    }
    dependencies.database().cancelAllBackgroundWork(true);
    Map<String, LiveFileMetaData> files = liveFiles();
    files.keySet().retainAll(dropRequestSequences.keySet());
    return List.copyOf(files.values());
  }

  /**
   * The second phase of closing, after the database has closed cleanly: removes the files that are
   * waiting to be dropped from the MANIFEST.
   */
  void remove(List<LiveFileMetaData> filesToDrop, DataFiles files) {
    try {
      for (LiveFileMetaData file : filesToDrop) {
        long number = Long.parseLong(nameOf(file).replace(".sst", ""));
        ManifestEdits.removeFile(dependencies.directory(), files, cfOf(file), file.level(), number);
      }
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.IO,
          dependencies.directory()
              + ": failed to drop a corrupt file: "
              + Causes.describe(e, dependencies.directory()),
          e);
    }
  }

  private Map<String, LiveFileMetaData> liveFiles() {
    Map<String, LiveFileMetaData> files = new TreeMap<>();
    dependencies.database().getLiveFilesMetaData().forEach(file -> files.put(nameOf(file), file));
    return files;
  }

  /** Returns the file's base name. RocksDB reports names with a leading slash. */
  private static String nameOf(LiveFileMetaData file) {
    return file.fileName().substring(file.fileName().lastIndexOf('/') + 1);
  }

  private static Cf cfOf(LiveFileMetaData file) {
    return Cf.ofWireName(new String(file.columnFamilyName(), StandardCharsets.UTF_8)).orElseThrow();
  }

  private <T> T call(Query<T> query) {
    int slot = dependencies.gate().enter();
    try {
      return query.get();
    } catch (RocksDBException e) {
      throw RocksErrors.translate(
          dependencies.directory() + ": failed to handle a corrupt file", e);
    } finally {
      dependencies.gate().exit(slot);
    }
  }

  private interface Query<T> {
    T get() throws RocksDBException;
  }
}
