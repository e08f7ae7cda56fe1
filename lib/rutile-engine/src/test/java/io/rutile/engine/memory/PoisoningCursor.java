package io.rutile.engine.memory;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CopyingCursor;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.LookAheadBatch;
import io.rutile.engine.api.ReadOptions;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that overwrites the previous key and value at every step. A real cursor usually leaves
 * them intact until their block is evicted, so code that keeps an address too long passes its tests
 * and returns wrong bytes in production. Here it reads garbage at once. Moving the cursor without
 * holding it fails too.
 */
public final class PoisoningCursor extends InPlaceCursor {
  static final byte POISON = (byte) 0xDB;

  private static final int MAX_EMULATED_LOOK_AHEAD = 7;

  private record Entry(byte[] key, byte[] value) {}

  private final InPlaceCursor cursor;
  private final boolean emulatesLookAhead;
  private final RotatingBuffer keys = new RotatingBuffer();
  private final RotatingBuffer values = new RotatingBuffer();
  private final RotatingBuffer batches = new RotatingBuffer();
  private final LookAheadBatch ahead = new LookAheadBatch();
  private boolean held;

  private PoisoningCursor(InPlaceCursor cursor, boolean emulatesLookAhead) {
    this.cursor = cursor;
    this.emulatesLookAhead = emulatesLookAhead;
  }

  /** Wraps a real engine's reader, so that its in-place cursors poison old addresses. */
  public static EngineReader wrap(EngineReader reader) {
    return new ForwardingReader(reader) {
      @Override
      public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
        return new PoisoningCursor(super.inPlaceCursor(cf, lower, upper, options), false);
      }
    };
  }

  /**
   * Returns a cursor that also emulates the block reader's look-ahead, so that tests cover batched
   * reads.
   */
  static InPlaceCursor withLookAhead(EngineIterator iterator) {
    return new PoisoningCursor(new CopyingCursor(iterator), true);
  }

  @Override
  protected void enter() {
    cursor.hold();
    held = true;
  }

  @Override
  protected void exit() {
    held = false;
    cursor.release();
  }

  @Override
  public boolean seek(byte[] key) {
    return onMoved(cursor.seek(key));
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    return onMoved(cursor.seekForPrev(key));
  }

  @Override
  public boolean seekToFirst() {
    return onMoved(cursor.seekToFirst());
  }

  @Override
  public boolean seekToLast() {
    return onMoved(cursor.seekToLast());
  }

  @Override
  public boolean next() {
    return onMoved(cursor.next());
  }

  @Override
  public boolean prev() {
    return onMoved(cursor.prev());
  }

  private boolean onMoved(boolean valid) {
    batches.poison();
    return exposeEntry(valid);
  }

  private boolean exposeEntry(boolean valid) {
    if (!held) {
      throw new IllegalStateException("the cursor is not held");
    }
    keys.poison();
    values.poison();
    if (valid) {
      keyAddress = keys.copyOf(cursor.key());
      keyLength = cursor.keyLength();
      valueAddress = NOT_FETCHED;
    }
    return valid;
  }

  @Override
  protected void fetchValue() {
    valueAddress = values.copyOf(cursor.value());
    valueLength = cursor.valueLength();
  }

  @Override
  public @Nullable LookAheadBatch lookAhead(int maxEntries) {
    List<Entry> entries = emulatesLookAhead ? stepAhead(maxEntries) : copyAhead(maxEntries);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (Entry entry : entries) {
      bytes.writeBytes(entry.key);
      bytes.writeBytes(entry.value);
    }
    long address = batches.copyOf(bytes.toByteArray());
    byte[] previous = cursor.key();
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      ahead.keys()[i] = address;
      ahead.keyLengths()[i] = entry.key.length;
      ahead.sharedPrefixLengths()[i] = Arrays.mismatch(previous, entry.key);
      ahead.values()[i] = address + entry.key.length;
      ahead.valueLengths()[i] = entry.value.length;
      address += entry.key.length + entry.value.length;
      previous = entry.key;
    }
    ahead.setSize(entries.size());
    return entries.isEmpty() ? null : ahead;
  }

  private List<Entry> stepAhead(int maxEntries) {
    byte[] currentKey = cursor.key();
    List<Entry> entries = new ArrayList<>();
    while (entries.size() < Math.min(maxEntries, MAX_EMULATED_LOOK_AHEAD) && cursor.next()) {
      entries.add(new Entry(cursor.key(), cursor.value()));
    }
    cursor.seek(currentKey);
    return entries;
  }

  private List<Entry> copyAhead(int maxEntries) {
    LookAheadBatch batch = cursor.lookAhead(maxEntries);
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; batch != null && i < batch.size(); i++) {
      entries.add(
          new Entry(
              OffHeap.toArray(batch.keys()[i], batch.keyLengths()[i]),
              OffHeap.toArray(batch.values()[i], batch.valueLengths()[i])));
    }
    return entries;
  }

  @Override
  public void skip(int count) {
    if (emulatesLookAhead) {
      for (int i = 0; i < count; i++) {
        cursor.next();
      }
    } else {
      cursor.skip(count);
    }
    exposeEntry(true);
  }

  @Override
  public void close() {
    cursor.close();
    keys.close();
    values.close();
    batches.close();
    ahead.close();
  }

  /** Copies bytes into rotating buffers, so that a stale address never points to the next entry. */
  private static final class RotatingBuffer {
    private final OffHeapBuffer[] buffers = {
      new OffHeapBuffer(), new OffHeapBuffer(), new OffHeapBuffer()
    };
    private int current;
    private int length;

    long copyOf(byte[] bytes) {
      poison();
      current = (current + 1) % buffers.length;
      length = bytes.length;
      return buffers[current].set(bytes);
    }

    void poison() {
      byte[] poison = new byte[length];
      Arrays.fill(poison, POISON);
      buffers[current].set(poison);
      length = 0;
    }

    void close() {
      poison();
      for (OffHeapBuffer buffer : buffers) {
        buffer.close();
      }
    }
  }
}
