package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.EngineIterator;
import org.jspecify.annotations.Nullable;

/**
 * An iterator that overlays the changes buffered by {@link StagedEngine} on the underlying engine's
 * entries. Owned by one thread.
 */
final class MergedIterator implements EngineIterator {
  private final EngineIterator stored;
  private final Merge merge;

  /** The engine's current key, once a comparison has copied it. */
  private byte @Nullable [] storedKey;

  MergedIterator(StagedKeys changes, EngineIterator stored, byte[] lower, byte[] upper) {
    this.stored = stored;
    this.merge = new Merge(changes, new StoredCursor(), lower, upper);
  }

  @Override
  public boolean valid() {
    stored.valid(); // Throws if the iterator is closed.
    return merge.isValid();
  }

  @Override
  public boolean seek(byte[] key) {
    return merge.ascendFrom(key, afterMove(stored.seek(key)));
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    return merge.descendFrom(Bytes.next(key), afterMove(stored.seekForPrev(key)));
  }

  @Override
  public boolean seekToFirst() {
    return merge.ascendFrom(Bytes.EMPTY, afterMove(stored.seekToFirst()));
  }

  @Override
  public boolean seekToLast() {
    return merge.descendFrom(Bytes.EMPTY, afterMove(stored.seekToLast()));
  }

  @Override
  public boolean next() {
    stagedValue();
    return merge.step(true);
  }

  @Override
  public boolean prev() {
    stagedValue();
    return merge.step(false);
  }

  private boolean afterMove(boolean valid) {
    storedKey = null;
    return valid;
  }

  @Override
  public byte[] key() {
    if (stagedValue() != null) {
      return merge.nextStagedKey().clone();
    }
    byte[] copied = storedKey;
    storedKey = null;
    return copied != null ? copied : stored.key();
  }

  @Override
  public byte[] value() {
    byte[] staged = stagedValue();
    return staged != null ? staged.clone() : stored.value();
  }

  /** The current value if it is staged, else null. Throws unless the cursor is open and valid. */
  private byte @Nullable [] stagedValue() {
    byte[] staged = merge.stagedValue();
    if (staged != null) {
      stored.valid();
    }
    return staged;
  }

  @Override
  public void close() {
    storedKey = null;
    stored.close();
  }

  private final class StoredCursor implements Merge.EngineCursor {
    @Override
    public boolean seek(byte[] key) {
      return afterMove(stored.seek(key));
    }

    @Override
    public boolean seekForPrev(byte[] key) {
      return afterMove(stored.seekForPrev(key));
    }

    @Override
    public boolean step(boolean forward) {
      return afterMove(forward ? stored.next() : stored.prev());
    }

    @Override
    public int compareTo(byte[] key) {
      return Bytes.compare(key(), key);
    }

    @Override
    public byte[] key() {
      if (storedKey == null) {
        storedKey = stored.key();
      }
      return storedKey;
    }
  }
}
