package io.rutile.engine.api;

import io.rutile.base.memory.OffHeap;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that shows its entries where the engine has them, by address, instead of copying each
 * into an array. For scans over many entries: a copy costs more than the step to the next entry.
 *
 * <p>Lifetime: the engine waits with its closing for whoever is between {@link #hold} and {@link
 * #release}, and only there may the cursor be moved or its entry be read. So a user holds it for
 * some hundred entries, not for one and not for the whole scan. Addresses are good until the
 * cursor's next move, or its close; after a release and a new hold the cursor stands where it
 * stood.
 *
 * <p>One thread at a time. The entry is in fields, so that only a move is a call that differs from
 * engine to engine. A value is fetched when it is first asked for.
 */
public abstract class InPlaceCursor implements AutoCloseable {
  /** Stands in {@link #valueAddress} until the entry's value is asked for. */
  protected static final long NOT_FETCHED = 0;

  protected long keyAddress;
  protected int keyLength;
  protected long valueAddress;
  protected int valueLength;

  private @Nullable IntConsumer meter;

  /**
   * Begins a stretch of use.
   *
   * @throws EngineException of kind CLOSED when the engine or the cursor is closed
   */
  public final void hold() {
    enter();
  }

  /** Ends a stretch of use; must follow each {@link #hold}. */
  public final void release() {
    exit();
  }

  /** Sets what {@link #charge} reports to. */
  public final InPlaceCursor meteredBy(IntConsumer entries) {
    meter = entries;
    return this;
  }

  /** Reports entries that a request's scan has passed. The meter may end the scan by throwing. */
  public final void charge(int entries) {
    if (meter != null) {
      meter.accept(entries);
    }
  }

  /** Keeps the engine from closing. */
  protected abstract void enter();

  /** Undoes {@link #enter}; does nothing when the cursor is closed. */
  protected abstract void exit();

  /** Moves to the first key at or after {@code key}; false when there is none. */
  public abstract boolean seek(byte[] key);

  /** Moves to the last key at or before {@code key}; false when there is none. */
  public abstract boolean seekForPrev(byte[] key);

  public abstract boolean seekToFirst();

  public abstract boolean seekToLast();

  /** Moves on from an entry; false when it was the last. */
  public abstract boolean next();

  /** Moves back from an entry; false when it was the first. */
  public abstract boolean prev();

  /**
   * Shows entries that follow the current one, without moving: none where the engine has to go step
   * by step, as at the end of a file's block.
   *
   * @param most how many are of use
   */
  public @Nullable EntriesAhead lookAhead(int most) {
    return null;
  }

  /**
   * Moves to one of the entries that {@link #lookAhead} has just shown.
   *
   * @param count its number, from 1 on
   */
  public void skip(int count) {
    throw new IllegalStateException("no entries have been exposed for reading in place");
  }

  /** Sets {@link #valueAddress}, not to 0, and {@link #valueLength} to those of the entry. */
  protected abstract void fetchValue();

  public final long keyAddress() {
    return keyAddress;
  }

  public final int keyLength() {
    return keyLength;
  }

  public final long valueAddress() {
    if (valueAddress == NOT_FETCHED) {
      fetchValue();
    }
    return valueAddress;
  }

  public final int valueLength() {
    if (valueAddress == NOT_FETCHED) {
      fetchValue();
    }
    return valueLength;
  }

  /** A copy of the entry's key. */
  public final byte[] key() {
    return OffHeap.toArray(keyAddress, keyLength);
  }

  /** A copy of the entry's value. */
  public final byte[] value() {
    return OffHeap.toArray(valueAddress(), valueLength());
  }

  @Override
  public abstract void close();
}
