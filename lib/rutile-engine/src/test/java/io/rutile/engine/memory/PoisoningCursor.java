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

  private static final int EMULATED_AHEAD_MAX = 7;

  private record Entry(byte[] key, byte[] value) {}

  private final InPlaceCursor cursor;
  private final boolean emulatesLookAhead;
  private final Lender keys = new Lender();
  private final Lender values = new Lender();
  private final Lender batches = new Lender();
  private final LookAheadBatch ahead = new LookAheadBatch();
  private boolean held;

  private PoisoningCursor(InPlaceCursor cursor, boolean emulatesLookAhead) {
    this.cursor = cursor;
    this.emulatesLookAhead = emulatesLookAhead;
  }

  /** Wraps a real engine's reader, so that its in-place cursors poison old addresses. */
  public static EngineReader around(EngineReader reader) {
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
  static InPlaceCursor over(EngineIterator iterator) {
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
    return moved(cursor.seek(key));
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    return moved(cursor.seekForPrev(key));
  }

  @Override
  public boolean seekToFirst() {
    return moved(cursor.seekToFirst());
  }

  @Override
  public boolean seekToLast() {
    return moved(cursor.seekToLast());
  }

  @Override
  public boolean next() {
    return moved(cursor.next());
  }

  @Override
  public boolean prev() {
    return moved(cursor.prev());
  }

  private boolean moved(boolean valid) {
    batches.poison();
    return show(valid);
  }

  private boolean show(boolean valid) {
    if (!held) {
      throw new IllegalStateException("the cursor is not held");
    }
    keys.poison();
    values.poison();
    if (valid) {
      keyAddress = keys.lend(cursor.key());
      keyLength = cursor.keyLength();
      valueAddress = NOT_FETCHED;
    }
    return valid;
  }

  @Override
  protected void fetchValue() {
    valueAddress = values.lend(cursor.value());
    valueLength = cursor.valueLength();
  }

  @Override
  public @Nullable LookAheadBatch lookAhead(int most) {
    List<Entry> entries = emulatesLookAhead ? stepAhead(most) : copyAhead(most);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (Entry entry : entries) {
      bytes.writeBytes(entry.key);
      bytes.writeBytes(entry.value);
    }
    long at = batches.lend(bytes.toByteArray());
    byte[] previous = cursor.key();
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      ahead.keys()[i] = at;
      ahead.keyLengths()[i] = entry.key.length;
      ahead.sharedPrefixLengths()[i] = Arrays.mismatch(previous, entry.key);
      ahead.values()[i] = at + entry.key.length;
      ahead.valueLengths()[i] = entry.value.length;
      at += entry.key.length + entry.value.length;
      previous = entry.key;
    }
    ahead.setSize(entries.size());
    return entries.isEmpty() ? null : ahead;
  }

  private List<Entry> stepAhead(int most) {
    byte[] here = cursor.key();
    List<Entry> entries = new ArrayList<>();
    while (entries.size() < Math.min(most, EMULATED_AHEAD_MAX) && cursor.next()) {
      entries.add(new Entry(cursor.key(), cursor.value()));
    }
    cursor.seek(here);
    return entries;
  }

  private List<Entry> copyAhead(int most) {
    LookAheadBatch shown = cursor.lookAhead(most);
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; shown != null && i < shown.size(); i++) {
      entries.add(
          new Entry(
              OffHeap.toArray(shown.keys()[i], shown.keyLengths()[i]),
              OffHeap.toArray(shown.values()[i], shown.valueLengths()[i])));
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
    show(true);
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
  private static final class Lender {
    private final OffHeapBuffer[] buffers = {
      new OffHeapBuffer(), new OffHeapBuffer(), new OffHeapBuffer()
    };
    private int current;
    private int length;

    long lend(byte[] bytes) {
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
