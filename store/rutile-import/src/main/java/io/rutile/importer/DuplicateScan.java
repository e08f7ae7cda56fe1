package io.rutile.importer;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.backup.limit.MemoryReservation;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.importsstpb.DuplicateDetectRequest;
import io.rutile.proto.importsstpb.KvPair;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.scan.ValueCursor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Finds the keys that an import has written although they already had a value. For each key with a
 * version above the request's {@code min_commit_ts}, it returns the values from the newest down to
 * the first at or below that timestamp. A key with a single value is not a duplicate.
 *
 * <p>A batch is limited in bytes, and its memory is reserved before its values are read, so the
 * versions of one key may span batches. The cursors stay open throughout, because a snapshot alone
 * does not keep the GC compaction filter from removing the older versions. Owned by one thread.
 */
public final class DuplicateScan implements AutoCloseable {
  private static final int BATCH_PAIRS = 4096;
  private static final int BATCH_BYTES = 1 << 20;

  private record Version(byte[] key, long commitTs, Write write) {
    byte[] valueKey() {
      return KeyCodec.appendTimestamp(key, write.startTs());
    }
  }

  private final RegionSnapshot snapshot;
  private final EngineIterator records;
  private final ValueCursor values;
  private final MemoryReservation memory;
  private final boolean keyOnly;
  private final long minCommitTs;

  /** Duplicates that were found but not yet added to a batch; at most two. */
  private final Queue<Version> pending = new ArrayDeque<>();

  /** The newest version of the current key. */
  private @Nullable Version newest;

  private boolean newestReported;
  private boolean historyEnded;

  /** The snapshot and the reservation are closed with the scan. */
  DuplicateScan(RegionSnapshot snapshot, DuplicateDetectRequest request, MemoryReservation memory) {
    this.snapshot = snapshot;
    this.memory = memory;
    this.keyOnly = request.getKeyOnly();
    this.minCommitTs = request.getMinCommitTs();
    byte[] start = KeyCodec.encode(request.getStartKey().toByteArray());
    byte[] end =
        request.getEndKey().isEmpty()
            ? Bytes.EMPTY
            : KeyCodec.encode(request.getEndKey().toByteArray());
    this.values = new ValueCursor(snapshot, start, end, ReadOptions.DEFAULT);
    this.records = snapshot.iterator(Cf.WRITE, start, end, ReadOptions.DEFAULT);
    try {
      records.seekToFirst();
    } catch (RuntimeException e) {
      records.close();
      throw e;
    }
  }

  /**
   * Returns the next duplicates, or an empty list at the end. The caller must be done with the
   * previous batch.
   *
   * @throws ImportException if the newest version of an imported key is not a put
   */
  public List<KvPair> next() {
    List<Version> batch = new ArrayList<>();
    long bytes = 0;
    while (batch.size() < BATCH_PAIRS && bytes < BATCH_BYTES && advance()) {
      Version version = pending.remove();
      batch.add(version);
      bytes += version.key().length + (keyOnly ? 0 : valueLength(version));
    }
    memory.replace(bytes);
    return batch.stream().map(this::pair).toList();
  }

  /** Returns whether there is another duplicate. */
  private boolean advance() {
    for (; pending.isEmpty() && records.valid(); records.next()) {
      byte[] versioned = records.key();
      long commitTs = KeyCodec.timestamp(versioned);
      if (newest != null && KeyCodec.isVersionOf(versioned, newest.key())) {
        if (!historyEnded) {
          visitOlder(
              newest, new Version(newest.key(), commitTs, WriteCodec.decode(records.value())));
        }
      } else if (Long.compareUnsigned(commitTs, minCommitTs) > 0) {
        visitNewest(
            new Version(
                KeyCodec.truncateTimestamp(versioned),
                commitTs,
                WriteCodec.decode(records.value())));
      }
    }
    return !pending.isEmpty();
  }

  private void visitNewest(Version version) {
    if (version.write().type() != WriteType.PUT) {
      throw ImportException.engine(
          "found a "
              + version.write().type()
              + " key with commits ts "
              + Long.toUnsignedString(version.commitTs())
              + " larger than min_commit_ts of importer "
              + Long.toUnsignedString(minCommitTs));
    }
    newest = version;
    newestReported = false;
    historyEnded = false;
  }

  private void visitOlder(Version imported, Version older) {
    if (!older.write().type().changesValue()) {
      return;
    }
    historyEnded = Long.compareUnsigned(older.commitTs(), minCommitTs) <= 0;
    if (older.write().type() == WriteType.DELETE || (historyEnded && isFenced(older.write()))) {
      historyEnded = true;
      return;
    }
    if (!newestReported) {
      pending.add(imported);
      newestReported = true;
    }
    pending.add(older);
  }

  /** Returns whether the GC fence shows the value as already replaced at {@code min_commit_ts}. */
  private boolean isFenced(Write write) {
    Long fence = write.gcFence();
    return fence != null && fence != 0 && Long.compareUnsigned(fence, minCommitTs) <= 0;
  }

  private int valueLength(Version version) {
    byte[] shortValue = version.write().shortValue();
    return shortValue != null ? shortValue.length : Math.max(0, values.length(version.valueKey()));
  }

  private KvPair pair(Version version) {
    KvPair.Builder pair =
        KvPair.newBuilder()
            .setKey(UnsafeByteOperations.unsafeWrap(KeyCodec.decode(version.key())))
            .setCommitTs(version.commitTs());
    if (!keyOnly) {
      pair.setValue(UnsafeByteOperations.unsafeWrap(value(version)));
    }
    return pair.build();
  }

  private byte[] value(Version version) {
    byte[] value = version.write().shortValue();
    if (value == null) {
      value = values.read(version.valueKey());
    }
    if (value == null) {
      throw new CorruptionException(
          ErrorCodes.STORAGE_DEFAULT_NOT_FOUND,
          "default not found: key " + Bytes.hex(version.key()));
    }
    return value;
  }

  @Override
  public void close() {
    try (memory;
        snapshot;
        values) {
      records.close();
    }
  }
}
