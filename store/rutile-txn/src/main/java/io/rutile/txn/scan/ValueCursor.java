package io.rutile.txn.scan;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Looks up values in the default CF in two steps, length first, so that the caller can reserve
 * memory before the value is copied to the heap. Lookups in key order mostly avoid a seek.
 *
 * <p>The engine cursor is opened by the first lookup, and again by the first lookup after {@link
 * #close}. Owned by one thread at a time.
 */
public final class ValueCursor implements AutoCloseable {
  /** The length of a value that does not exist. */
  public static final int MISSING = -1;

  private final EngineReader reader;
  private final byte[] lower;
  private final byte[] upper;
  private final ReadOptions options;
  private @Nullable InPlaceCursor cursor;
  private byte @Nullable [] position;

  public ValueCursor(EngineReader reader, byte[] lower, byte[] upper, ReadOptions options) {
    this.reader = reader;
    this.lower = lower;
    this.upper = upper;
    this.options = options;
  }

  /** The length of the value under a key with a timestamp, or {@link #MISSING}. */
  public int length(byte[] versionedKey) {
    InPlaceCursor values = hold();
    try {
      return moveTo(values, versionedKey) ? values.valueLength() : MISSING;
    } finally {
      values.release();
    }
  }

  /** The value under a key with a timestamp, or null. */
  public byte @Nullable [] read(byte[] versionedKey) {
    InPlaceCursor values = hold();
    try {
      return moveTo(values, versionedKey) ? values.value() : null;
    } finally {
      values.release();
    }
  }

  private InPlaceCursor hold() {
    if (cursor == null) {
      cursor = reader.inPlaceCursor(Cf.DEFAULT, lower, upper, options);
    }
    cursor.hold();
    return cursor;
  }

  private boolean moveTo(InPlaceCursor values, byte[] key) {
    if (position != null && Arrays.compareUnsigned(position, key) < 0) {
      position = values.next() ? values.key() : null;
    }
    if (!Arrays.equals(position, key)) {
      position = values.seek(key) ? values.key() : null;
    }
    return Arrays.equals(position, key);
  }

  @Override
  public void close() {
    InPlaceCursor current = cursor;
    cursor = null;
    position = null;
    if (current != null) {
      current.close();
    }
  }
}
