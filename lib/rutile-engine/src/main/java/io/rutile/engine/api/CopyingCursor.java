package io.rutile.engine.api;

import io.rutile.base.memory.OffHeapBuffer;

/** Adapts an {@link EngineIterator} to an {@link InPlaceCursor} by copying each entry off-heap. */
public final class CopyingCursor extends InPlaceCursor {
  private final EngineIterator cursor;
  private final OffHeapBuffer key = new OffHeapBuffer();
  private final OffHeapBuffer value = new OffHeapBuffer();

  public CopyingCursor(EngineIterator cursor) {
    this.cursor = cursor;
  }

  @Override
  protected void enter() {
    // The iterator guards each call itself, and entries are copies, so only check that it is open.
    cursor.valid();
  }

  @Override
  protected void exit() {
    // Nothing to release.
  }

  @Override
  public boolean seek(byte[] target) {
    return loadEntry(cursor.seek(target));
  }

  @Override
  public boolean seekForPrev(byte[] target) {
    return loadEntry(cursor.seekForPrev(target));
  }

  @Override
  public boolean seekToFirst() {
    return loadEntry(cursor.seekToFirst());
  }

  @Override
  public boolean seekToLast() {
    return loadEntry(cursor.seekToLast());
  }

  @Override
  public boolean next() {
    return loadEntry(cursor.next());
  }

  @Override
  public boolean prev() {
    return loadEntry(cursor.prev());
  }

  private boolean loadEntry(boolean valid) {
    if (valid) {
      byte[] current = cursor.key();
      keyAddress = key.set(current);
      keyLength = current.length;
      valueAddress = NOT_FETCHED;
    }
    return valid;
  }

  @Override
  protected void fetchValue() {
    byte[] current = cursor.value();
    valueAddress = value.set(current);
    valueLength = current.length;
  }

  @Override
  public void close() {
    cursor.close();
    key.close();
    value.close();
  }
}
