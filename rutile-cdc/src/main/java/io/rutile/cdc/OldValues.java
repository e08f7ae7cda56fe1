package io.rutile.cdc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.ValueBefore;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/**
 * What keys held before a change. Versions never change, so they may be looked up later than the
 * change was made; the client's safe point keeps them.
 *
 * <p>One cursor serves all looks until {@link #close}: to open one costs more than many looks do.
 * It sees what was written before the first of them. Owned by one thread at a time.
 */
final class OldValues implements AutoCloseable {
  private static final int STEPS = 8;

  private final KvEngine engine;
  private @Nullable EngineIterator cursor;

  /** What was looked for last; the cursor stands at or behind it. */
  private byte @Nullable [] last;

  OldValues(KvEngine engine) {
    this.engine = engine;
  }

  private EngineIterator versions() {
    EngineIterator open = cursor;
    if (open == null) {
      open = engine.iterator(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT);
      cursor = open;
    }
    return open;
  }

  /** The keys of a transaction are often neighbours, and a few steps cost less than a seek. */
  private boolean seek(EngineIterator versions, byte[] key) {
    byte[] before = last;
    last = key;
    if (before != null && Bytes.compare(before, key) <= 0) {
      boolean valid = versions.valid();
      for (int step = 0; step < STEPS && valid; step++) {
        if (Bytes.compare(versions.key(), key) >= 0) {
          return true;
        }
        valid = versions.next();
      }
    }
    return versions.seek(key);
  }

  /**
   * The value as of a timestamp; empty when there was none.
   *
   * @param known what the writer of the change knew of it
   */
  byte[] at(byte[] encodedKey, long timestamp, ValueBefore known) {
    return switch (known) {
      case ValueBefore.Known(byte[] _, byte[] value) -> value;
      case ValueBefore.Long(byte[] _, long startTs) -> longValue(encodedKey, startTs);
      case ValueBefore.Version(byte[] _, long commitTs) -> {
        byte[] record =
            engine.get(Cf.WRITE, KeyCodec.appendTimestamp(KeyCodec.dataKey(encodedKey), commitTs));
        yield record == null
            ? at(encodedKey, timestamp)
            : valueOf(encodedKey, timestamp, WriteCodec.decode(record));
      }
      case ValueBefore.Unknown _ -> at(encodedKey, timestamp);
    };
  }

  /** The value as of a timestamp; empty when there was none. */
  byte[] at(byte[] encodedKey, long timestamp) {
    byte[] key = KeyCodec.dataKey(encodedKey);
    EngineIterator versions = versions();
    boolean valid = seek(versions, KeyCodec.appendTimestamp(key, timestamp));
    for (; valid && KeyCodec.isVersionOf(versions.key(), key); valid = versions.next()) {
      Write write = WriteCodec.decode(versions.value());
      if (write.type().changesValue()) {
        return valueOf(encodedKey, timestamp, write);
      }
    }
    return Bytes.EMPTY;
  }

  /** The value that a change gave, unless a newer one took it away that has been collected. */
  private byte[] valueOf(byte[] encodedKey, long timestamp, Write change) {
    Long fence = change.gcFence();
    boolean fenced = fence != null && fence != 0 && Long.compareUnsigned(fence, timestamp) <= 0;
    return change.type() == WriteType.PUT && !fenced ? value(encodedKey, change) : Bytes.EMPTY;
  }

  byte[] value(byte[] encodedKey, Write write) {
    byte[] known = write.shortValue();
    return known == null ? longValue(encodedKey, write.startTs()) : known;
  }

  byte[] longValue(byte[] encodedKey, long startTs) {
    byte[] found =
        engine.get(Cf.DEFAULT, KeyCodec.appendTimestamp(KeyCodec.dataKey(encodedKey), startTs));
    return found == null ? Bytes.EMPTY : found;
  }

  /** The next look sees what has been written by then. */
  @Override
  public void close() {
    EngineIterator open = cursor;
    if (open != null) {
      cursor = null;
      last = null;
      open.close();
    }
  }
}
