package io.rutile.engine.rocks.scan;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.LookAheadBatch;
import io.rutile.engine.rocks.ffi.IteratorCalls;
import io.rutile.engine.rocks.ffi.RocksErrors;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReaderIterator;

/**
 * Iterates over a sorted run of SST files by decoding the data blocks in RocksDB's block cache.
 *
 * <p>RocksDB's iterator costs about 200 ns per entry. But the value that it returns points into a
 * block, and the block's other entries follow it in memory. So the file's iterator is moved only
 * once per block, which it pins, and the entries are decoded here. An entry is
 *
 * <pre>
 * shared key length | unshared key length | value length | unshared key bytes | value
 * </pre>
 *
 * <p>where the three lengths are varints. The key ends with an 8-byte trailer that holds its
 * sequence number and type. A block's last entry is followed by the restart array, which begins
 * with four zero bytes. No entry begins that way, so this identifies the end of the block.
 *
 * <p>The scan falls back to RocksDB's iterator on an entry that is neither a put nor a deletion, or
 * is newer than the snapshot. It also falls back on a deletion at the start of a block: the file's
 * iterator skips it without reporting its key, so the deleted entry in another file would reappear.
 */
final class SstBlockIterator extends SortedRun {
  private static final int DELETION = 0;
  private static final int PUT = 1;
  private static final int TRAILER_BYTES = Long.BYTES;

  /** Longer keys are left to RocksDB. */
  private static final int MAX_KEY_BYTES = Threshold.of(12 << 10);

  /** The maximum total size of the keys in a look-ahead batch. */
  private static final int LOOK_AHEAD_BYTES = Threshold.of(32 << 10);

  /** Padding after a key, since copying eight bytes at a time may overrun it. */
  private static final int PADDING_BYTES = 2 * Long.BYTES;

  private final SstFileCache cache;
  private final List<String> files;
  private final boolean unordered;
  private final ReadOptions readOptions;
  private final long sequence;
  private final OffHeapBuffer callArguments = new OffHeapBuffer();
  private final OffHeapBuffer keyBuffer = new OffHeapBuffer();
  private final long iteratorAddress = callArguments.address();
  private final long lengthAddress = iteratorAddress + Long.BYTES;

  private int nextFile;
  private @Nullable SstFile file;
  private @Nullable SstFileReaderIterator iterator;

  /** The key's length, including its trailer. */
  private int currentInternalKeyLength;

  /** Where the next entry begins. */
  private long entryEnd;

  /**
   * @param files disjoint files, in key order
   * @param unordered whether the files of another run may be newer or older
   * @param sequence the snapshot's sequence number
   */
  SstBlockIterator(
      SstFileCache cache,
      List<String> files,
      boolean unordered,
      ReadOptions readOptions,
      long sequence) {
    this.cache = cache;
    this.files = files;
    this.unordered = unordered;
    this.readOptions = readOptions;
    this.sequence = sequence;
    this.keyAddress = keyBuffer.reserve(MAX_KEY_BYTES + TRAILER_BYTES + PADDING_BYTES);
  }

  @Override
  boolean isUnordered() {
    return unordered;
  }

  /** Moves to the first entry at or after {@code key}. */
  void seek(byte[] key) {
    while (openNext()) {
      long deletions = skippedDeletions();
      iterator().seek(key);
      if (load(deletions)) {
        return;
      }
    }
  }

  @Override
  boolean next() {
    while (true) {
      long position = entryEnd;
      int header = OffHeap.getInt(position);
      int sharedBytes;
      int unsharedBytes;
      int length;
      if ((header & 0x808080) == 0) {
        sharedBytes = header & 0x7F;
        unsharedBytes = header >>> 8 & 0x7F;
        length = header >>> 16 & 0x7F;
        position += 3;
      } else if ((header & 0x80808080) == 0x800000) {
        sharedBytes = header & 0x7F;
        unsharedBytes = header >>> 8 & 0x7F;
        length = header >>> 16 & 0x7F | header >>> 24 << 7;
        position += 4;
      } else {
        sharedBytes = varint(position);
        position = skipVarint(position);
        unsharedBytes = varint(position);
        position = skipVarint(position);
        length = varint(position);
        position = skipVarint(position);
      }
      if ((sharedBytes | unsharedBytes) == 0) {
        return nextBlock();
      }
      int internalKeyLength = sharedBytes + unsharedBytes;
      boolean sameUserKey =
          internalKeyLength == currentInternalKeyLength
              && (sharedBytes >= internalKeyLength - TRAILER_BYTES
                  || (sharedBytes == 0
                      && OffHeap.equal(position, keyAddress, internalKeyLength - TRAILER_BYTES)));
      if (!sameUserKey) {
        if (unsharedBytes < TRAILER_BYTES
            || internalKeyLength > MAX_KEY_BYTES + TRAILER_BYTES
            || sharedBytes > currentInternalKeyLength) {
          throw new FallbackException("failed to decode an SST entry");
        }
        long trailer = OffHeap.getLong(position + unsharedBytes - TRAILER_BYTES);
        requireSupported(trailer);
        deleted = (byte) trailer == DELETION;
        entrySequence = sequenceOf(trailer);
      }
      for (long to = keyAddress + sharedBytes, from = position, end = position + unsharedBytes;
          from < end;
          from += Long.BYTES, to += Long.BYTES) {
        OffHeap.putLong(to, OffHeap.getLong(from));
      }
      currentInternalKeyLength = internalKeyLength;
      valueAddress = position + unsharedBytes;
      entryEnd = valueAddress + length;
      if (!sameUserKey) {
        keyLength = internalKeyLength - TRAILER_BYTES;
        valueLength = length;
        sharedPrefixLength = sharedBytes;
        consumed = false;
        return true;
      }
      // Skip an older version of the same key, which a snapshot has retained.
    }
  }

  /**
   * Decodes only the common case: short entries with a plain value that the snapshot sees, and no
   * repeated key. {@link #next} handles the rest, and decides when to fall back.
   */
  @Override
  int lookAhead(LookAheadBatch batch, int maxEntries) {
    long[] keys = batch.keys();
    int[] keyLengths = batch.keyLengths();
    int[] shared = batch.sharedPrefixLengths();
    long[] values = batch.values();
    int[] valueLengths = batch.valueLengths();
    long snapshotSequence = sequence;
    long previousKey = keyAddress;
    int previousKeyLength = currentInternalKeyLength;
    long key = batch.reserveKeys(LOOK_AHEAD_BYTES + PADDING_BYTES);
    long keysEnd = key + LOOK_AHEAD_BYTES;
    long position = entryEnd;
    int count = 0;
    while (count < maxEntries) {
      int header = OffHeap.getInt(position);
      int sharedBytes = header & 0x7F;
      int unsharedBytes = header >>> 8 & 0x7F;
      int length = header >>> 16 & 0x7F;
      if ((header & 0x808080) == 0) {
        position += 3;
      } else if ((header & 0x80808080) == 0x800000) {
        length |= header >>> 24 << 7;
        position += 4;
      } else {
        break;
      }
      int internalKeyLength = sharedBytes + unsharedBytes;
      // At the end of the block, the header is all zeros.
      if (unsharedBytes < TRAILER_BYTES
          || sharedBytes > previousKeyLength
          || key + internalKeyLength > keysEnd) {
        break;
      }
      long value = position + unsharedBytes;
      long trailer = OffHeap.getLong(value - TRAILER_BYTES);
      if ((byte) trailer != PUT || trailer >>> Byte.SIZE > snapshotSequence) {
        break;
      }
      for (int i = 0; i < sharedBytes; i += Long.BYTES) {
        OffHeap.putLong(key + i, OffHeap.getLong(previousKey + i));
      }
      for (int i = 0; i < unsharedBytes; i += Long.BYTES) {
        OffHeap.putLong(key + sharedBytes + i, OffHeap.getLong(position + i));
      }
      int keyBytes = internalKeyLength - TRAILER_BYTES;
      if (sharedBytes == 0) {
        sharedBytes =
            OffHeap.mismatch(key, keyBytes, previousKey, previousKeyLength - TRAILER_BYTES);
      }
      if (sharedBytes >= keyBytes && internalKeyLength == previousKeyLength) {
        break;
      }
      keys[count] = key;
      keyLengths[count] = keyBytes;
      // A shared prefix longer than the key extends into its trailer.
      shared[count] = Math.min(sharedBytes, Math.min(keyBytes, previousKeyLength - TRAILER_BYTES));
      values[count] = value;
      valueLengths[count] = length;
      count++;
      previousKey = key;
      previousKeyLength = internalKeyLength;
      key += internalKeyLength;
      position = value + length;
    }
    return count;
  }

  @Override
  void skip(LookAheadBatch batch, int count) {
    int last = count - 1;
    keyLength = batch.keyLengths()[last] + batch.strippedBytes();
    currentInternalKeyLength = keyLength + TRAILER_BYTES;
    OffHeap.copy(batch.keys()[last] - batch.strippedBytes(), keyAddress, currentInternalKeyLength);
    sharedPrefixLength = 0;
    valueAddress = batch.values()[last];
    valueLength = batch.valueLengths()[last];
    entryEnd = valueAddress + valueLength;
    deleted = false;
    consumed = false;
  }

  private static int varint(long from) {
    int value = 0;
    int shift = 0;
    for (long position = from; ; position++) {
      byte next = OffHeap.getByte(position);
      value |= (next & 0x7F) << shift;
      if (next >= 0) {
        return value;
      }
      shift += 7;
    }
  }

  private static long skipVarint(long from) {
    long position = from;
    while (OffHeap.getByte(position) < 0) {
      position++;
    }
    return position + 1;
  }

  /** Falls back unless the entry is a put or a deletion that the snapshot sees. */
  private void requireSupported(long trailer) {
    byte kind = (byte) trailer;
    if ((kind != PUT && kind != DELETION) || trailer >>> Byte.SIZE > sequence) {
      throw new FallbackException("an SST entry has an unknown type or is newer than the snapshot");
    }
  }

  /** The entry's sequence number; 0 in an ingested file, where it is meaningless. */
  private long sequenceOf(long trailer) {
    return file != null && file.isIngested() ? 0 : trailer >>> Byte.SIZE;
  }

  /** Moves to the next block by seeking to the current key with a zero byte appended. */
  private boolean nextBlock() {
    OffHeap.putByte(keyAddress + keyLength, (byte) 0);
    long deletions = skippedDeletions();
    IteratorCalls.seek(iteratorAddress, keyAddress, keyLength + 1);
    if (load(deletions)) {
      return true;
    }
    while (openNext()) {
      deletions = skippedDeletions();
      iterator().seekToFirst();
      if (load(deletions)) {
        return true;
      }
    }
    return false;
  }

  /** The tombstones skipped so far; 0 for a file that has none. */
  private long skippedDeletions() {
    return file != null && file.hasDeletions() ? SkippedDeletions.count() : 0;
  }

  /** Loads the entry that the file's iterator has moved to. */
  private boolean load(long deletionsBefore) {
    if (skippedDeletions() != deletionsBefore) {
      throw new FallbackException("a data block starts with a tombstone");
    }
    if (!IteratorCalls.valid(iteratorAddress)) {
      checkStatus();
      return false;
    }
    long sourceKeyAddress = IteratorCalls.key(iteratorAddress, lengthAddress);
    int length = (int) OffHeap.getLong(lengthAddress);
    long value = IteratorCalls.value(iteratorAddress, lengthAddress);
    if (length == 0 || length > MAX_KEY_BYTES) {
      throw new FallbackException("a key is too long");
    }
    if (OffHeap.getByte(sourceKeyAddress + length - 1)
        != OffHeap.getByte(value - TRAILER_BYTES - 1)) {
      throw new FallbackException("a value is not stored directly after its key");
    }
    long trailer = OffHeap.getLong(value - TRAILER_BYTES);
    requireSupported(trailer);
    deleted = false;
    entrySequence = sequenceOf(trailer);
    OffHeap.copy(sourceKeyAddress, keyAddress, length);
    OffHeap.putLong(keyAddress + length, trailer);
    keyLength = length;
    currentInternalKeyLength = length + TRAILER_BYTES;
    valueAddress = value;
    valueLength = (int) OffHeap.getLong(lengthAddress);
    entryEnd = value + valueLength;
    sharedPrefixLength = 0;
    valid = true;
    consumed = false;
    return true;
  }

  private boolean openNext() {
    if (nextFile == files.size()) {
      valid = false;
      return false;
    }
    SstFile opened = cache.acquire(files.get(nextFile), sequence);
    closeFile();
    nextFile++;
    file = opened;
    SstFileReaderIterator created = opened.iterator(readOptions);
    iterator = created;
    OffHeap.putLong(iteratorAddress, created.getNativeHandle());
    return true;
  }

  private SstFileReaderIterator iterator() {
    SstFileReaderIterator open = iterator;
    if (open == null) {
      throw new IllegalStateException("no file is open");
    }
    return open;
  }

  private void checkStatus() {
    try {
      iterator().status();
    } catch (RocksDBException e) {
      if (RocksErrors.isIncomplete(e)) {
        throw new FallbackException("an SST file has too many consecutive hidden entries");
      }
      throw RocksErrors.translate("failed to scan SST files", e);
    }
  }

  private void closeFile() {
    if (iterator != null) {
      iterator.close();
      iterator = null;
    }
    if (file != null) {
      file.release();
      file = null;
    }
  }

  @Override
  public void close() {
    valid = false;
    closeFile();
    callArguments.close();
    keyBuffer.close();
  }
}
