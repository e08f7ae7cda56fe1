package io.rutile.cdc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.OldValue;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.scan.ValueCursor;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the value that a key had before a change. Versions are immutable, so the lookup may happen
 * after the change was applied, as long as GC has not passed it.
 *
 * <p>Opening an engine cursor costs more than many lookups, so the cursors stay open until {@link
 * #close} and see only what was written before they were opened. Owned by one thread at a time.
 */
final class OldValueReader implements AutoCloseable {
  private static final int STEPS_BEFORE_SEEK = 8;

  private final KvEngine engine;
  private final byte[] lower;
  private final byte[] upper;
  private final ValueCursor values;
  private @Nullable EngineIterator cursor;

  /** The previous seek target; the cursor is at or after it. */
  private byte @Nullable [] lastTarget;

  /** The {@code range} holds the encoded keys that will be looked up. */
  OldValueReader(KvEngine engine, KeyRange range) {
    this.engine = engine;
    this.lower = KeyCodec.dataKey(range.start());
    this.upper = KeyCodec.dataEndKey(range.end());
    this.values = new ValueCursor(engine, lower, upper, ReadOptions.DEFAULT);
  }

  /**
   * Returns the value that is visible at a timestamp, or an empty value if there is none.
   *
   * @param hint the old value that the transaction read while writing
   */
  LazyValue valueAt(byte[] encodedKey, long timestamp, OldValue hint) {
    return switch (hint) {
      case OldValue.Known(byte[] _, byte[] value) -> LazyValue.of(value);
      case OldValue.Long(byte[] _, long startTs) -> longValue(encodedKey, startTs);
      case OldValue.Version(byte[] _, long commitTs) -> {
        byte[] record =
            engine.get(Cf.WRITE, KeyCodec.appendTimestamp(KeyCodec.dataKey(encodedKey), commitTs));
        yield record == null
            ? valueAt(encodedKey, timestamp)
            : valueOf(encodedKey, timestamp, WriteCodec.decode(record));
      }
      case OldValue.Unknown _ -> valueAt(encodedKey, timestamp);
    };
  }

  /** Returns the value that is visible at a timestamp, or an empty value if there is none. */
  LazyValue valueAt(byte[] encodedKey, long timestamp) {
    byte[] key = KeyCodec.dataKey(encodedKey);
    if (cursor == null) {
      cursor = engine.iterator(Cf.WRITE, lower, upper, ReadOptions.DEFAULT);
    }
    EngineIterator versions = cursor;
    boolean valid = seek(versions, KeyCodec.appendTimestamp(key, timestamp));
    for (; valid && KeyCodec.isVersionOf(versions.key(), key); valid = versions.next()) {
      Write write = WriteCodec.decode(versions.value());
      if (write.type().changesValue()) {
        return valueOf(encodedKey, timestamp, write);
      }
    }
    return LazyValue.EMPTY;
  }

  /**
   * Moves the cursor to the target. It tries a few steps first, because the keys of a transaction
   * are often adjacent and steps cost less than a seek.
   */
  private boolean seek(EngineIterator versions, byte[] target) {
    byte[] previous = lastTarget;
    lastTarget = target;
    if (previous != null && Bytes.compare(previous, target) <= 0) {
      boolean valid = versions.valid();
      for (int step = 0; step < STEPS_BEFORE_SEEK && valid; step++) {
        if (Bytes.compare(versions.key(), target) >= 0) {
          return true;
        }
        valid = versions.next();
      }
    }
    return versions.seek(target);
  }

  /**
   * Returns the value of a write record. A GC fence at or below the timestamp means that a newer
   * version existed and was garbage-collected.
   */
  private LazyValue valueOf(byte[] encodedKey, long timestamp, Write write) {
    Long fence = write.gcFence();
    boolean fenced = fence != null && fence != 0 && Long.compareUnsigned(fence, timestamp) <= 0;
    if (write.type() != WriteType.PUT || fenced) {
      return LazyValue.EMPTY;
    }
    byte[] shortValue = write.shortValue();
    return shortValue == null ? longValue(encodedKey, write.startTs()) : LazyValue.of(shortValue);
  }

  private LazyValue longValue(byte[] encodedKey, long startTs) {
    byte[] key = KeyCodec.appendTimestamp(KeyCodec.dataKey(encodedKey), startTs);
    int length = values.length(key);
    return length == ValueCursor.MISSING
        ? LazyValue.EMPTY
        : new LazyValue(length, () -> Objects.requireNonNullElse(values.read(key), Bytes.EMPTY));
  }

  /** Closes the cursors. The reader stays usable and opens new ones. */
  @Override
  public void close() {
    EngineIterator openCursor = cursor;
    cursor = null;
    lastTarget = null;
    try (values) {
      if (openCursor != null) {
        openCursor.close();
      }
    }
  }
}
