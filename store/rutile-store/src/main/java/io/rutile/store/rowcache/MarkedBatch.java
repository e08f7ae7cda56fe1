package io.rutile.store.rowcache;

import io.rutile.base.codec.BytesHash;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.ForwardingBatch;
import io.rutile.engine.api.WriteBatch;
import io.rutile.store.region.DataKeys;
import java.util.Arrays;

/**
 * A write batch that knows the hashes of the rows it touches. What was rolled back stays marked,
 * which does no harm. Owned by one thread until it is written.
 */
final class MarkedBatch extends ForwardingBatch {
  /** A batch with more keys marks everything: it is a bulk load, whose rows nobody has kept. */
  private static final int KEYS_MAX = 1 << 14;

  /** Bytes of the timestamp that ends a key of the write family. */
  private static final int TIMESTAMP_BYTES = 8;

  private static final int INITIAL_KEYS = 64;

  private long[] touched = new long[INITIAL_KEYS];
  private int count;
  private boolean touchesAll;

  MarkedBatch(WriteBatch batch) {
    super(batch);
  }

  void begin(RowCache rows) {
    for (int i = 0; i < count; i++) {
      rows.beginWrite(touched[i]);
    }
    if (touchesAll) {
      rows.marks().beginAll();
    }
  }

  void end(WriteMarks marks) {
    long time = marks.tick();
    for (int i = 0; i < count; i++) {
      marks.end(touched[i], time);
    }
    if (touchesAll) {
      marks.endAll(time);
    }
  }

  private void touch(Cf cf, byte[] key) {
    if (touchesAll || cf == Cf.RAFT || key.length == 0 || key[0] != DataKeys.PREFIX) {
      return;
    }
    if (count == KEYS_MAX) {
      touchesAll = true;
      return;
    }
    if (count == touched.length) {
      touched = Arrays.copyOf(touched, 2 * count);
    }
    // All versions of a key are one row.
    int end = cf == Cf.WRITE ? Math.max(1, key.length - TIMESTAMP_BYTES) : key.length;
    touched[count++] = BytesHash.of(key, 1, end);
  }

  @Override
  public void put(Cf cf, byte[] key, byte[] value) {
    super.put(cf, key, value);
    touch(cf, key);
  }

  @Override
  public void delete(Cf cf, byte[] key) {
    super.delete(cf, key);
    touch(cf, key);
  }

  @Override
  public void deleteRange(Cf cf, byte[] start, byte[] end) {
    super.deleteRange(cf, start, end);
    touchesAll |= cf != Cf.RAFT;
  }

  @Override
  public void clear() {
    super.clear();
    count = 0;
    touchesAll = false;
  }
}
