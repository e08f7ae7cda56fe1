package io.rutile.importer;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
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
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds keys that an import has written although they had a value: of each that has a version newer
 * than the import's lower bound, all values from the newest down to the first that is not newer. A
 * key with one value only is no duplicate. Owned by one thread.
 */
public final class DuplicateScan implements AutoCloseable {
  private static final int BATCH_PAIRS = 4096;

  private final RegionSnapshot snapshot;
  private final EngineIterator records;
  private final boolean keyOnly;
  private final long minCommitTs;

  /** The snapshot belongs to the scan from now on. */
  public DuplicateScan(RegionSnapshot snapshot, DuplicateDetectRequest request) {
    this.snapshot = snapshot;
    this.keyOnly = request.getKeyOnly();
    this.minCommitTs = request.getMinCommitTs();
    byte[] start = KeyCodec.encode(request.getStartKey().toByteArray());
    byte[] end =
        request.getEndKey().isEmpty()
            ? Bytes.EMPTY
            : KeyCodec.encode(request.getEndKey().toByteArray());
    this.records = snapshot.iterator(Cf.WRITE, start, end, ReadOptions.DEFAULT);
    records.seekToFirst();
  }

  /**
   * The next duplicates, of whole keys; nothing more when it is empty.
   *
   * @throws ImportException when the newest version of such a key is no value
   */
  public List<KvPair> next() {
    List<KvPair> pairs = new ArrayList<>();
    while (pairs.size() < BATCH_PAIRS && records.valid()) {
      byte[] versioned = records.key();
      long commitTs = KeyCodec.timestamp(versioned);
      if (Long.compareUnsigned(commitTs, minCommitTs) > 0) {
        addVersions(KeyCodec.truncateTimestamp(versioned), pairs);
      } else {
        records.next();
      }
    }
    return pairs;
  }

  private void addVersions(byte[] key, List<KvPair> pairs) {
    long newestTs = KeyCodec.timestamp(records.key());
    Write newest = WriteCodec.decode(records.value());
    if (newest.type() != WriteType.PUT) {
      throw ImportException.engine(
          "found a "
              + newest.type()
              + " key with commits ts "
              + Long.toUnsignedString(newestTs)
              + " larger than min_commit_ts of importer "
              + Long.toUnsignedString(minCommitTs));
    }
    boolean alone = true;
    boolean ended = false;
    for (records.next(); isVersionOf(key); records.next()) {
      Write older = ended ? null : WriteCodec.decode(records.value());
      if (older == null || older.type() == WriteType.LOCK || older.type() == WriteType.ROLLBACK) {
        continue;
      }
      long commitTs = KeyCodec.timestamp(records.key());
      boolean last = Long.compareUnsigned(commitTs, minCommitTs) <= 0;
      if (older.type() == WriteType.DELETE || (last && isFenced(older))) {
        ended = true;
        continue;
      }
      if (alone) {
        pairs.add(pair(key, newest, newestTs));
        alone = false;
      }
      pairs.add(pair(key, older, commitTs));
      ended = last;
    }
  }

  private boolean isVersionOf(byte[] key) {
    return records.valid() && KeyCodec.isVersionOf(records.key(), key);
  }

  /** Whether the value was gone at the lower bound, although its record is there. */
  private boolean isFenced(Write write) {
    Long fence = write.gcFence();
    return fence != null && fence != 0 && Long.compareUnsigned(fence, minCommitTs) <= 0;
  }

  private KvPair pair(byte[] key, Write write, long commitTs) {
    KvPair.Builder pair =
        KvPair.newBuilder()
            .setKey(UnsafeByteOperations.unsafeWrap(KeyCodec.decode(key)))
            .setCommitTs(commitTs);
    if (!keyOnly) {
      pair.setValue(UnsafeByteOperations.unsafeWrap(value(key, write)));
    }
    return pair.build();
  }

  private byte[] value(byte[] key, Write write) {
    byte @Nullable [] value = write.shortValue();
    if (value == null) {
      value = snapshot.get(Cf.DEFAULT, KeyCodec.appendTimestamp(key, write.startTs()));
    }
    if (value == null) {
      throw new CorruptionException(
          ErrorCodes.STORAGE_DEFAULT_NOT_FOUND, "a value of key " + Bytes.hex(key) + " is missing");
    }
    return value;
  }

  @Override
  public void close() {
    try (snapshot) {
      records.close();
    }
  }
}
