package io.rutile.engine.api;

import io.rutile.base.memory.OffHeap;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A zero-copy cursor, which exposes entries by their address in the engine's memory. It is meant
 * for long scans, where copying an entry costs more than stepping to the next.
 *
 * <p>The cursor may be moved and read only between {@link #hold} and {@link #release}, and the
 * engine cannot close during that time. Callers should therefore hold it for a few hundred entries
 * at a time, rather than per entry or for the whole scan. The position survives a release.
 * Addresses are valid until the cursor moves or is closed.
 *
 * <p>Used by one thread at a time. The current entry is kept in fields, so that only moves are
 * virtual calls. Values are fetched lazily.
 */
public abstract class InPlaceCursor implements AutoCloseable {
  /** The value of {@link #valueAddress} until the entry's value is fetched. */
  protected static final long NOT_FETCHED = 0;

  protected long keyAddress;
  protected int keyLength;
  protected long valueAddress;
  protected int valueLength;

  private @Nullable IntConsumer meter;

  /**
   * Keeps the engine open until {@link #release}.
   *
   * @throws EngineException of kind CLOSED if the engine or the cursor is closed
   */
  public final void hold() {
    enter();
  }

  /** Must follow each {@link #hold}. */
  public final void release() {
    exit();
  }

  /** Sets the meter that {@link #charge} reports to. */
  public final InPlaceCursor withMeter(IntConsumer newMeter) {
    meter = newMeter;
    return this;
  }

  /**
   * Reports the number of entries scanned to the request's meter, which may abort the scan by
   * throwing.
   */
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

  /** Moves to the next entry; false if there is none. */
  public abstract boolean next();

  /** Moves to the previous entry; false if there is none. */
  public abstract boolean prev();

  /**
   * Returns a batch of at most {@code maxEntries} following entries, without moving the cursor. No
   * entries are available where the engine has to step one by one, as at the end of an SST block.
   */
  public @Nullable LookAheadBatch lookAhead(int maxEntries) {
    return null;
  }

  /**
   * Moves to the entry at one-based position {@code count} in the batch that {@link #lookAhead} has
   * just returned.
   */
  public void skip(int count) {
    throw new IllegalStateException("cannot skip without a look-ahead batch");
  }

  /** Sets the entry's {@link #valueAddress}, which must be nonzero, and {@link #valueLength}. */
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
