package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.txn.gc.SurveySchedule.ScanResult;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Persists the result of each region's last garbage count ({@link VersionSurvey}) in the raft CF,
 * so that the whole store need not be scanned again after a restart. Writes are not synced: losing
 * a result costs only one more scan. Owned by: the GC worker.
 */
final class SavedSurveys {
  /** The key prefix, followed by the region ID. Neither TiKV nor earlier releases use it. */
  private static final byte[] PREFIX = {0x01, 0x7e};

  private static final int VALUE_BYTES = 5 * Long.BYTES;

  private final KvEngine engine;

  SavedSurveys(KvEngine engine) {
    this.engine = engine;
  }

  /** Loads the saved results, keyed by region ID. */
  Map<Long, ScanResult> load() {
    Map<Long, ScanResult> results = new HashMap<>();
    try (EngineIterator saved =
        engine.iterator(Cf.RAFT, PREFIX, Bytes.prefixEnd(PREFIX), ReadOptions.DEFAULT)) {
      for (boolean valid = saved.seekToFirst(); valid; valid = saved.next()) {
        ByteBuffer in = ByteBuffer.wrap(saved.value());
        if (in.remaining() == VALUE_BYTES) {
          results.put(
              Numbers.getLong(saved.key(), PREFIX.length),
              new ScanResult(
                  true, in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong()));
        }
      }
    }
    return results;
  }

  void save(long regionId, ScanResult result) {
    ByteBuffer out = ByteBuffer.allocate(VALUE_BYTES);
    out.putLong(result.safePoint()).putLong(result.index()).putLong(result.records());
    out.putLong(result.nextScanTs()).putLong(result.estimate());
    write(batch -> batch.put(Cf.RAFT, key(regionId), out.array()));
  }

  void delete(long regionId) {
    write(batch -> batch.delete(Cf.RAFT, key(regionId)));
  }

  private void write(Consumer<WriteBatch> change) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      change.accept(batch);
      batch.setLane(WriteBatch.LOCAL_LANE);
      engine.write(batch, false);
    }
  }

  private static byte[] key(long regionId) {
    byte[] key = Arrays.copyOf(PREFIX, PREFIX.length + Long.BYTES);
    Numbers.putLong(key, PREFIX.length, regionId);
    return key;
  }
}
