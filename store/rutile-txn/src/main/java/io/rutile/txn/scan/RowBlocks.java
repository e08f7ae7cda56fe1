package io.rutile.txn.scan;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.EngineReader;
import io.rutile.txn.mvcc.BlockScanner;
import io.rutile.txn.mvcc.KvRow;
import io.rutile.txn.mvcc.PointGetter;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.mvcc.RowSink;
import org.jspecify.annotations.Nullable;

/**
 * A {@link BlockScanner} that passes rows to the sink without copying them out of the engine's SST
 * blocks, where the engine allows it. Owned by one thread.
 */
public final class RowBlocks implements BlockScanner {
  private final EngineReader reader;
  private final ReadSpec spec;
  private final boolean backward;
  private final boolean keyOnly;
  private final ReadStatistics statistics;
  private final RowBuffer buffer = new RowBuffer();
  private @Nullable MvccScanner scanner;
  private @Nullable PointGetter getter;
  private byte[] lastPointKey = Bytes.EMPTY;
  private boolean metNewerData;

  /**
   * @param backward whether each range is read from its end to its start
   * @param keyOnly whether {@link #fill} leaves values empty
   */
  public RowBlocks(
      EngineReader reader,
      ReadSpec spec,
      boolean backward,
      boolean keyOnly,
      ReadStatistics statistics) {
    this.reader = reader;
    this.spec = spec;
    this.backward = backward;
    this.keyOnly = keyOnly;
    this.statistics = statistics;
  }

  @Override
  public void begin(byte[] start, byte[] end) {
    closeRange();
    byte[] upper = KeyCodec.encodeBound(end);
    ScanRange scanRange = new ScanRange(KeyCodec.encode(start), upper, keyOnly);
    scanner =
        backward
            ? MvccScanner.backward(reader, spec, scanRange, statistics)
            : MvccScanner.forward(reader, spec, scanRange, statistics);
  }

  @Override
  public boolean fill(RowSink sink, int rows) {
    MvccScanner current = scanner;
    if (current == null) {
      return false;
    }
    current.hold();
    try {
      while (sink.size() + buffer.size() < rows && !sink.isFull()) {
        if (!current.next()) {
          closeRange();
          return false;
        }
        buffer.add(current, sink);
        current.addInBulk(buffer, sink, rows);
      }
      return true;
    } finally {
      current.release();
      buffer.flush(sink);
    }
  }

  @Override
  public boolean get(byte[] key, RowSink sink) {
    byte[] encodedKey = KeyCodec.encode(key);
    metNewerData =
        true; // A point lookup does not detect newer versions, so assume that there are some.
    KvRow row = getterFor(encodedKey).get(encodedKey);
    if (row == null) {
      return false;
    }
    sink.add(key, row.value(), row.commitTs());
    return true;
  }

  /** A getter serves keys in ascending order only, so a smaller key needs a new one. */
  private PointGetter getterFor(byte[] encodedKey) {
    PointGetter current = getter;
    if (current == null || Bytes.compare(lastPointKey, encodedKey) > 0) {
      closeGetter();
      current = PointGetter.ascending(reader, spec, statistics);
      getter = current;
    }
    lastPointKey = encodedKey;
    return current;
  }

  @Override
  public boolean metNewerData() {
    return metNewerData || (scanner != null && scanner.metNewerData());
  }

  private void closeRange() {
    if (scanner != null) {
      metNewerData |= scanner.metNewerData();
      scanner.close();
      scanner = null;
    }
  }

  private void closeGetter() {
    if (getter != null) {
      getter.close();
      getter = null;
    }
  }

  @Override
  public void close() {
    closeRange();
    closeGetter();
    buffer.close();
  }
}
