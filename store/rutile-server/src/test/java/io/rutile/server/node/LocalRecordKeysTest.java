package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.store.region.LocalKeys;
import io.rutile.txn.gc.RetentionGuard;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** The store and the transaction layer both keep records in the raft CF. */
class LocalRecordKeysTest {
  private static final byte[] RETENTION = {0x01, 0x7d};
  private static final int SCRUB_RECORD_BYTES = 17;

  @Test
  void scrubKeyDoesNotCollideWithTheRetentionKey() {
    assertThat(setsRetention(RETENTION, Long.BYTES)).isTrue();
    assertThat(setsRetention(LocalKeys.scrub(), Long.BYTES)).isFalse();
  }

  @Test
  void oldScrubRecordIsNotReadAsARetentionRecord() {
    assertThat(setsRetention(RETENTION, SCRUB_RECORD_BYTES)).isFalse();
  }

  private static boolean setsRetention(byte[] key, int valueBytes) {
    byte[] value = new byte[valueBytes];
    Arrays.fill(value, (byte) 1);
    try (MemoryKvEngine engine = new MemoryKvEngine();
        WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.RAFT, key, value);
      engine.write(batch, false);
      return new RetentionGuard(engine, new ManualClock(0)).isEnabled();
    }
  }
}
