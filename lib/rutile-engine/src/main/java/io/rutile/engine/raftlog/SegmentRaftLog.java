package io.rutile.engine.raftlog;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.text.Causes;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.handle.UseGate;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A Raft log stored in segment files that all groups share. A batch of all groups' changes is
 * stored as one checksummed frame, with one write and one fdatasync.
 *
 * <p>The sync dominates the cost of a durable append, so all regions of a store share it. Syncing
 * existing blocks costs half as much as syncing a growing file, so segments are recycled. The index
 * (see {@link GroupIndex}) is in memory, and {@link LogRecovery} rebuilds it at startup. Every read
 * of an entry goes to the files and verifies checksums, since the caller caches recent entries
 * itself.
 *
 * <p>Threads: writes, purges and segment changes hold {@code writeLock}. Reads only lock the group
 * briefly, and keep the segment open while they read. A write is validated, written and, if
 * requested, synced before it is published in the index, so a crash cannot undo a synced write that
 * a reader has seen.
 *
 * <p>Segments are removed strictly in ID order, after {@link LogPurger} has rewritten the live data
 * of the oldest segment. The remaining frames are thus always contiguous, and replaying them
 * restores the state.
 *
 * <p>A failed sync is never retried: the kernel may have dropped the dirty pages, and would report
 * success the second time. The log then fails permanently.
 */
public final class SegmentRaftLog implements RaftLog {
  static final String CORRUPTION_CODE = ErrorCodes.ENGINE_DATA_LOSS;

  private static final int READ_STRIPES = 8;

  private final SegmentDirectory directory;
  private final ConcurrentHashMap<Long, GroupIndex> groups = new ConcurrentHashMap<>();
  private final ConcurrentSkipListMap<Long, Segment> segments = new ConcurrentSkipListMap<>();
  private final UseGate gate;
  private final EntryReader reader = new EntryReader(segments);
  private final LogPurger purger;
  private final EntryCompressor compressor;

  private final ReentrantLock writeLock = new ReentrantLock();
  private final ByteBuffer staging = Segment.newStagingBuffer();
  private final BatchCheck batchCheck = new BatchCheck(this::copyRange);
  private final ChangeApplier applier = new ChangeApplier(groups, this::addLiveBytes, this::onTrim);
  private Segment active;
  private long lastSequence;
  private long durableSequence;
  private long durablePosition;
  private long minNeededSegmentId;
  private volatile @Nullable Throwable failure;

  private SegmentRaftLog(SegmentDirectory directory, RaftLogConfig config) throws IOException {
    this.directory = directory;
    this.gate = new UseGate("the raft log in " + directory.path(), READ_STRIPES);
    this.purger = new LogPurger(this, config, Share.RAFT_LOG_INDEX.bytes());
    List<Segment> opened = directory.openSegments();
    try {
      LogRecovery recovery = new LogRecovery(directory);
      recovery.replay(opened);
      groups.putAll(recovery.groups());
      lastSequence = recovery.lastSequence();
      minNeededSegmentId = recovery.minNeededSegmentId();
      if (opened.isEmpty()) {
        minNeededSegmentId = 1;
        opened.add(
            directory.create(new Segment.Header(Segment.PLAIN_FORMAT, 1, 1, minNeededSegmentId)));
      }
      compressor = new EntryCompressor(config.compressionThresholdBytes());
    } catch (RuntimeException | IOException e) {
      for (Segment segment : opened) {
        segment.close();
      }
      throw e;
    }
    durableSequence = lastSequence;
    directory.syncedMark().write(durableSequence);
    opened.forEach(segment -> segments.put(segment.id, segment));
    active = opened.getLast();
    durablePosition = active.position();
  }

  /**
   * Opens the log in that directory, creating it if necessary.
   *
   * @throws EngineException of kind LOCKED if it is in use, or INVALID_ARGUMENT if its format
   *     version is unsupported
   * @throws CorruptionException naming the file and offset, if synced data is corrupt or missing
   */
  public static SegmentRaftLog open(Path path, RaftLogConfig config) {
    return open(path, config, null);
  }

  /**
   * Like {@link #open(Path, RaftLogConfig)}, but encrypts the files unless {@code keys} is null.
   */
  public static SegmentRaftLog open(Path path, RaftLogConfig config, @Nullable FileKeys keys) {
    try {
      SegmentDirectory directory = SegmentDirectory.lock(path, config, keys);
      try {
        return new SegmentRaftLog(directory, config);
      } catch (RuntimeException | IOException e) {
        directory.close();
        throw e;
      }
    } catch (IOException e) {
      throw toEngineException(path + ": failed to open the Raft log", e);
    }
  }

  /** Whether the directory holds a log, or the remains of one. */
  public static boolean exists(Path path) {
    try {
      return SegmentDirectory.hasLog(path);
    } catch (IOException e) {
      throw toEngineException(path + ": failed to list the Raft log", e);
    }
  }

  /** Whether a file of that name is encrypted in an encrypted store. */
  public static boolean isEncryptable(String name) {
    return SegmentDirectory.isSegment(name);
  }

  @Override
  public long firstIndex(long groupId) {
    int slot = enter();
    try {
      GroupIndex group = groups.get(groupId);
      return group == null ? 1 : group.first();
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public long lastIndex(long groupId) {
    int slot = enter();
    try {
      GroupIndex group = groups.get(groupId);
      return group == null ? 0 : group.last();
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public byte @Nullable [] entry(long groupId, long index) {
    int slot = enter();
    try {
      GroupIndex group = groups.get(groupId);
      return group == null ? null : reader.entry(group, index);
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public List<byte[]> entries(long groupId, long low, long high, long maxBytes) {
    int slot = enter();
    try {
      GroupIndex group = groups.get(groupId);
      if (group == null) {
        throw new CorruptionException(
            CORRUPTION_CODE, directory.path() + ": no raft log for group " + groupId);
      }
      return reader.entries(group, low, high, maxBytes);
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public byte @Nullable [] state(long groupId) {
    int slot = enter();
    try {
      GroupIndex group = groups.get(groupId);
      return group == null ? null : group.state();
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public void forEachGroup(LongConsumer consumer) {
    int slot = enter();
    long[] ids;
    try {
      ids = groups.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
    } finally {
      gate.exit(slot);
    }
    for (long id : ids) {
      consumer.accept(id);
    }
  }

  @Override
  public LogBatch newBatch() {
    return new LogBatch(compressor);
  }

  @Override
  public void write(RaftLogBatch batch, boolean sync) {
    LogBatch changes = LogBatch.of(batch);
    int slot = enter();
    writeLock.lock();
    try {
      requireUsable();
      batchCheck.check(changes);
      commit(changes, sync);
    } finally {
      writeLock.unlock();
      gate.exit(slot);
    }
    changes.clear();
  }

  /** Takes no lock, so that metrics are served while a sync hangs. */
  @Override
  public long usedBytes() {
    int slot = enter();
    try {
      return totalSegmentBytes();
    } finally {
      gate.exit(slot);
    }
  }

  /**
   * Statistics of the log; approximate during concurrent writes.
   *
   * @param files the segments in use
   * @param recycledFiles the recycled files that await reuse
   * @param entries the entries of all groups
   */
  public record Stats(int files, int recycledFiles, long entries) {}

  public Stats stats() {
    int slot = enter();
    try {
      long entries = 0;
      for (GroupIndex group : groups.values()) {
        entries += Math.max(0, group.last() - group.first() + 1);
      }
      return new Stats(segments.size(), directory.recycledCount(), entries);
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public void purge(long maxBytes, LongConsumer onLaggingGroup) {
    int slot = enter();
    try {
      purger.purge(maxBytes, onLaggingGroup);
    } finally {
      gate.exit(slot);
    }
  }

  /** Syncs pending writes, closes the files and unlocks the directory. */
  @Override
  public void close() {
    if (!gate.close()) {
      return;
    }
    writeLock.lock();
    try {
      if (failure == null && durableSequence < lastSequence) {
        active.force();
        directory.syncedMark().write(lastSequence);
      }
      for (Segment segment : segments.values()) {
        segment.close();
      }
      directory.close();
    } catch (IOException e) {
      throw toEngineException(directory.path() + ": failed to close the raft log", e);
    } finally {
      writeLock.unlock();
    }
  }

  // The methods below are shared with LogPurger. Those that use the writer's state need writeLock.

  ReentrantLock writeLock() {
    return writeLock;
  }

  ConcurrentHashMap<Long, GroupIndex> groups() {
    return groups;
  }

  SegmentDirectory directory() {
    return directory;
  }

  EntryReader reader() {
    return reader;
  }

  /** The oldest segment, or null if that is the active one. */
  @Nullable Segment oldestClosed() {
    Segment oldest = segments.firstEntry().getValue();
    return oldest == active ? null : oldest;
  }

  Segment activeSegment() {
    return active;
  }

  /** The end of the synced part of the active segment. */
  long durablePosition() {
    return durablePosition;
  }

  /** All segments except the active one, oldest first. */
  Collection<Segment> closedSegments() {
    return segments.headMap(active.id).values();
  }

  long totalSegmentBytes() {
    long bytes = 0;
    for (Segment segment : segments.values()) {
      bytes += segment.position();
    }
    return bytes;
  }

  long liveBytesLocked() {
    long bytes = 0;
    for (Segment segment : segments.values()) {
      bytes += segment.liveBytes();
    }
    return bytes;
  }

  void requireUsable() {
    Throwable cause = failure;
    if (cause != null) {
      throw new EngineException(
          EngineException.Kind.IO,
          directory.path()
              + ": the raft log failed and rejects all operations until the store restarts",
          cause);
    }
  }

  /** Writes a validated batch, syncs it if requested, and publishes it in the index. */
  void commit(LogBatch batch, boolean sync) {
    if (!batch.isEmpty()) {
      int frameBytes = batch.frameBytes();
      if (!active.hasRoomFor(frameBytes) || batch.formatVersion() > active.formatVersion) {
        rotate(batch);
      }
      byte[] frame = batch.seal(lastSequence + 1, active.id, durableSequence);
      long offset = active.position();
      try {
        active.append(frame, frameBytes, staging);
      } catch (IOException e) {
        throw failedWrite(e);
      }
      lastSequence++;
      applier.setFrameLocation(active.id, (int) offset);
    }
    if (sync) {
      sync();
    }
    batch.forEach(applier);
  }

  /**
   * Removes the oldest segment, which must have no live data, after syncing a TRIM record.
   *
   * @return its file, for the caller to delete; null if it is recycled
   */
  @Nullable Path dropOldest(Segment oldest) {
    if (oldest.liveBytes() != 0) {
      throw new IllegalStateException(
          oldest.path + " still holds " + oldest.liveBytes() + " live bytes");
    }
    LogBatch batch = new LogBatch();
    batch.trim(oldest.id + 1);
    commit(batch, true);
    segments.remove(oldest.id);
    try {
      return directory.retire(oldest);
    } catch (IOException e) {
      throw fatal(e);
    }
  }

  private void sync() {
    if (durableSequence == lastSequence) {
      return;
    }
    try {
      active.force();
    } catch (IOException e) {
      throw fatal(e);
    }
    durableSequence = lastSequence;
    durablePosition = active.position();
    directory.syncedMark().write(durableSequence);
  }

  /** Starts the next segment, which returns to format 1 if compression has been turned off. */
  private void rotate(LogBatch first) {
    sync();
    int format = compressor.isEnabled() ? active.formatVersion : Segment.PLAIN_FORMAT;
    Segment.Header header =
        new Segment.Header(
            Math.max(format, first.formatVersion()),
            active.id + 1,
            lastSequence + 1,
            minNeededSegmentId);
    try {
      active = directory.create(header);
    } catch (IOException e) {
      throw failedWrite(e);
    }
    durablePosition = active.position();
    segments.put(active.id, active);
  }

  private void addLiveBytes(long segmentId, long delta) {
    Segment segment = segmentId == active.id ? active : segments.get(segmentId);
    if (segment != null) {
      segment.addLiveBytes(delta);
    }
  }

  private void onTrim(long segmentId) {
    minNeededSegmentId = Math.max(minNeededSegmentId, segmentId);
  }

  private void copyRange(long groupId, LogRange target) {
    GroupIndex group = groups.get(groupId);
    if (group != null) {
      group.copyRangeTo(target);
    }
  }

  private int enter() {
    int slot = gate.enter();
    if (failure != null) {
      gate.exit(slot);
      requireUsable();
    }
    return slot;
  }

  private RutileException failedWrite(IOException e) {
    return NoSpace.isCauseOf(e)
        ? toEngineException(directory.path() + ": failed to extend the raft log", e)
        : fatal(e);
  }

  private RutileException fatal(IOException e) {
    failure = e;
    return toEngineException(directory.path() + ": the raft log failed and is closed", e);
  }

  static EngineException toEngineException(String message, IOException e) {
    EngineException.Kind kind =
        NoSpace.isCauseOf(e) ? EngineException.Kind.NO_SPACE : EngineException.Kind.IO;
    return new EngineException(kind, message + ": " + Causes.describe(e), e);
  }
}
