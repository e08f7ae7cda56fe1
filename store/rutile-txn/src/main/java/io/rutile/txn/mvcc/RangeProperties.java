package io.rutile.txn.mvcc;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.txn.record.WriteRef;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the rows and versions of a range, under the property names that TiKV's tools print. TiKV
 * keeps estimates in its SST files. This scans the write records instead, bypassing the block
 * cache, which is exact but takes seconds for a large region. Owned by one thread.
 */
public final class RangeProperties {
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private long minTimestamp = -1;
  private long maxTimestamp;
  private long rows;
  private long puts;
  private long deletes;
  private long versions;
  private long maxRowVersions;

  private RangeProperties() {}

  /** Counts the write records of [start, end), given as data keys. */
  public static Map<String, String> of(EngineReader engine, byte[] start, byte[] end) {
    RangeProperties properties = new RangeProperties();
    properties.count(engine, start, end);
    Map<String, String> result = new LinkedHashMap<>();
    long minTs = properties.versions == 0 ? 0 : properties.minTimestamp;
    result.put("mvcc.min_ts", Long.toUnsignedString(minTs));
    result.put("mvcc.max_ts", Long.toUnsignedString(properties.maxTimestamp));
    result.put("mvcc.num_rows", Long.toString(properties.rows));
    result.put("mvcc.num_puts", Long.toString(properties.puts));
    result.put("mvcc.num_deletes", Long.toString(properties.deletes));
    result.put("mvcc.num_versions", Long.toString(properties.versions));
    result.put("mvcc.max_row_versions", Long.toString(properties.maxRowVersions));
    return result;
  }

  private void count(EngineReader engine, byte[] start, byte[] end) {
    WriteRef write = new WriteRef();
    byte @Nullable [] row = null;
    long rowVersions = 0;
    try (EngineIterator writes = engine.iterator(Cf.WRITE, start, end, SCAN)) {
      for (boolean valid = writes.seekToFirst(); valid; valid = writes.next()) {
        byte[] key = writes.key();
        if (row == null || !KeyCodec.isVersionOf(key, row)) {
          row = KeyCodec.truncateTimestamp(key);
          rows++;
          rowVersions = 0;
        }
        maxRowVersions = Math.max(maxRowVersions, ++rowVersions);
        versions++;
        long timestamp = KeyCodec.timestamp(key);
        minTimestamp = Long.compareUnsigned(timestamp, minTimestamp) < 0 ? timestamp : minTimestamp;
        maxTimestamp = Long.compareUnsigned(timestamp, maxTimestamp) > 0 ? timestamp : maxTimestamp;
        switch (write.parse(writes.value()).type()) {
          case PUT -> puts++;
          case DELETE -> deletes++;
          case LOCK, ROLLBACK -> {}
        }
      }
    }
  }
}
