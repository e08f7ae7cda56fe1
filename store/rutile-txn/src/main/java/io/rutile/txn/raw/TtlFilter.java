package io.rutile.txn.raw;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.CompactionFilter;
import java.util.concurrent.TimeUnit;

/**
 * Drops expired RawKV entries while the default CF of an API V1TTL store is compacted. Each replica
 * uses the same clock here as for its reads, and the store keeps that clock from running more than
 * a few seconds ahead of PD's. RocksDB leaves a tombstone where an older value of the key may
 * remain. Thread-safe.
 */
public final class TtlFilter implements CompactionFilter {
  private final Clock clock;
  private final CompatCounter.Child expiredKeys;
  private final CompatCounter.Child expiredBytes;

  public TtlFilter(Clock clock, MetricRegistry metrics) {
    this.clock = clock;
    this.expiredKeys =
        metrics
            .counter("tikv_ttl_expire_kv_count_total", "Expired keys that were dropped")
            .labels();
    this.expiredBytes =
        metrics
            .counter("tikv_ttl_expire_kv_size_total", "Bytes of expired values that were dropped")
            .labels();
  }

  /**
   * Whether the value has expired. A value that is too short to have an expiry is corrupt, and is
   * kept so that reads report the corruption.
   */
  static boolean isExpired(byte[] stored, long nowSeconds) {
    return stored.length >= Long.BYTES
        && RawFormat.isExpired(RawFormatV1Ttl.expireSecondsOf(stored), nowSeconds);
  }

  @Override
  public Run begin() {
    long nowSeconds = TimeUnit.MILLISECONDS.toSeconds(clock.wallMillis());
    return new Run() {
      private long keys;
      private long bytes;

      @Override
      public boolean needsValue(byte[] key) {
        return key.length > 0 && key[0] == KeyCodec.DATA_PREFIX;
      }

      @Override
      public boolean shouldDrop(byte[] value) {
        if (!isExpired(value, nowSeconds)) {
          return false;
        }
        keys++;
        bytes += value.length;
        return true;
      }

      @Override
      public void end() {
        expiredKeys.add(keys);
        expiredBytes.add(bytes);
      }
    };
  }
}
