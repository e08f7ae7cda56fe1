package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.LookAheadBatch;
import org.jspecify.annotations.Nullable;

/**
 * An in-place cursor that overlays the changes buffered by {@link StagedEngine} on the underlying
 * engine's entries. Owned by one thread.
 */
final class MergedCursor extends InPlaceCursor {
  private final InPlaceCursor stored;
  private final Merge merge;
  private final OffHeapBuffer keyCopy = new OffHeapBuffer();
  private final OffHeapBuffer valueCopy = new OffHeapBuffer();

  /** The staged key that {@link #keyCopy} holds. */
  private byte @Nullable [] copiedKey;

  MergedCursor(StagedKeys changes, InPlaceCursor stored, byte[] lower, byte[] upper) {
    this.stored = stored;
    this.merge = new Merge(changes, new StoredCursor(), lower, upper);
  }

  @Override
  protected void enter() {
    stored.hold();
  }

  @Override
  protected void exit() {
    stored.release();
  }

  @Override
  public boolean seek(byte[] key) {
    return loadEntry(merge.ascendFrom(key, stored.seek(key)));
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    return loadEntry(merge.descendFrom(Bytes.next(key), stored.seekForPrev(key)));
  }

  @Override
  public boolean seekToFirst() {
    return loadEntry(merge.ascendFrom(Bytes.EMPTY, stored.seekToFirst()));
  }

  @Override
  public boolean seekToLast() {
    return loadEntry(merge.descendFrom(Bytes.EMPTY, stored.seekToLast()));
  }

  @Override
  public boolean next() {
    return loadEntry(merge.step(true));
  }

  @Override
  public boolean prev() {
    return loadEntry(merge.step(false));
  }

  /** Returns the engine's following entries, up to the next staged key. */
  @Override
  public @Nullable LookAheadBatch lookAhead(int maxEntries) {
    if (merge.stagedValue() != null || !merge.isAscending()) {
      return null;
    }
    LookAheadBatch entries = stored.lookAhead(maxEntries);
    if (entries == null || !merge.hasStagedKey()) {
      return entries;
    }
    byte[] staged = merge.nextStagedKey();
    int low = 0;
    int high = entries.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (compare(entries.keys()[middle], entries.keyLengths()[middle], staged) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    entries.setSize(low);
    return low == 0 ? null : entries;
  }

  @Override
  public void skip(int count) {
    stored.skip(count);
    loadEntry(true);
  }

  private int compare(long address, int length, byte[] staged) {
    return OffHeap.compare(address, length, addressOf(staged), staged.length);
  }

  private long addressOf(byte[] staged) {
    if (staged != copiedKey) {
      copiedKey = staged;
      keyCopy.set(staged);
    }
    return keyCopy.address();
  }

  private boolean loadEntry(boolean valid) {
    valueAddress = NOT_FETCHED;
    if (valid && merge.stagedValue() != null) {
      keyAddress = addressOf(merge.nextStagedKey());
      keyLength = merge.nextStagedKey().length;
    } else if (valid) {
      keyAddress = stored.keyAddress();
      keyLength = stored.keyLength();
    }
    return valid;
  }

  @Override
  protected void fetchValue() {
    byte[] staged = merge.stagedValue();
    valueAddress = staged != null ? valueCopy.set(staged) : stored.valueAddress();
    valueLength = staged != null ? staged.length : stored.valueLength();
  }

  @Override
  public void close() {
    stored.close();
    keyCopy.close();
    valueCopy.close();
  }

  private final class StoredCursor implements Merge.EngineCursor {
    @Override
    public boolean seek(byte[] key) {
      return stored.seek(key);
    }

    @Override
    public boolean seekForPrev(byte[] key) {
      return stored.seekForPrev(key);
    }

    @Override
    public boolean step(boolean forward) {
      return forward ? stored.next() : stored.prev();
    }

    @Override
    public int compareTo(byte[] key) {
      return compare(stored.keyAddress(), stored.keyLength(), key);
    }

    @Override
    public byte[] key() {
      return stored.key();
    }
  }
}
