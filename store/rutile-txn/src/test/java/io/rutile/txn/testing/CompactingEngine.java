package io.rutile.txn.testing;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionCost;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.txn.record.WriteRef;
import io.rutile.txn.record.WriteType;
import java.util.function.Predicate;

/** An engine whose compactions apply a filter as RocksDB's do, to any subset of the records. */
public final class CompactingEngine extends ForwardingEngine {
  private final KvEngine engine;
  private final CompactionFilter filter;
  private int compactions;
  private long neighborBytes;

  public CompactingEngine(KvEngine engine, CompactionFilter filter) {
    super(engine);
    this.engine = engine;
    this.filter = filter;
  }

  /** Makes every range share its files with {@code bytes} of other data. */
  public void setNeighborBytes(long bytes) {
    neighborBytes = bytes;
  }

  @Override
  public CompactionCost compactionCost(Cf cf, byte[] start, byte[] end) {
    CompactionCost cost = super.compactionCost(cf, start, end);
    return new CompactionCost(cost.rangeBytes(), cost.fileBytes() + neighborBytes);
  }

  /** The number of manual compactions of the write CF. */
  public int compactions() {
    return compactions;
  }

  @Override
  public void compactRange(Cf cf, byte[] start, byte[] end, boolean bottommost) {
    if (cf == Cf.WRITE) {
      compactions++;
      compact(start, end, key -> true);
    }
  }

  /**
   * Compacts the write records in a range that match {@code inFiles}; returns how many it dropped.
   */
  public long compact(byte[] start, byte[] end, Predicate<byte[]> inFiles) {
    CompactionFilter.Run run = filter.begin();
    if (run == null) {
      return 0;
    }
    try (WriteBatch dropped = engine.newWriteBatch();
        EngineIterator records = engine.iterator(Cf.WRITE, start, end, ReadOptions.DEFAULT)) {
      for (boolean valid = records.seekToFirst(); valid; valid = records.next()) {
        byte[] key = records.key();
        if (inFiles.test(key) && run.needsValue(key) && run.shouldDrop(records.value())) {
          checkNoOrphan(key, records.value());
          dropped.delete(Cf.WRITE, key);
        }
      }
      run.end();
      engine.write(dropped, false);
      return dropped.count();
    }
  }

  /** The process may die right after any compaction, so none may leave a value without a record. */
  private void checkNoOrphan(byte[] key, byte[] record) {
    WriteRef write = new WriteRef().parse(record);
    byte[] valueKey = KeyCodec.appendTimestamp(KeyCodec.truncateTimestamp(key), write.startTs());
    if (write.type() == WriteType.PUT
        && !write.hasShortValue()
        && engine.get(Cf.DEFAULT, valueKey) != null) {
      throw new AssertionError("a compaction orphans the value " + Bytes.hex(valueKey));
    }
  }
}
