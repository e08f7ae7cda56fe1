package io.rutile.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.region.OldValue;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class OldValueReaderTest {
  private static final KeyRange ALL_KEYS = new KeyRange(Bytes.EMPTY, Bytes.EMPTY);
  private static final int KEYS = 30;
  private static final int TIMES = 40;

  private static byte[] key(int number) {
    return KeyCodec.encode(new byte[] {(byte) ('a' + number)});
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static void put(WriteBatch batch, Cf cf, int key, long time, byte[] value) {
    batch.put(cf, KeyCodec.dataKey(KeyCodec.appendTimestamp(key(key), time)), value);
  }

  @Test
  void usesTheHintsOfTheWriter() {
    MemoryKvEngine engine = new MemoryKvEngine();
    WriteBatch batch = engine.newWriteBatch();
    put(batch, Cf.DEFAULT, 0, 3, bytes("long"));
    put(batch, Cf.WRITE, 0, 5, new Write(WriteType.PUT, 3, null).encode());
    put(batch, Cf.WRITE, 0, 7, new Write(WriteType.DELETE, 6, null).encode());
    engine.write(batch, false);
    OldValueHints hints =
        new OldValueHints(
            List.of(
                new OldValue.Known(key(1), bytes("known")),
                new OldValue.Long(key(0), 3),
                new OldValue.Version(key(2), 9),
                new OldValue.Unknown(key(3))));
    try (OldValueReader reader = new OldValueReader(engine, ALL_KEYS)) {
      assertThat(reader.valueAt(key(0), 9, hints.find(key(0))).read()).isEqualTo(bytes("long"));
      assertThat(reader.valueAt(key(1), 9, hints.find(key(1))).read()).isEqualTo(bytes("known"));
      assertThat(reader.valueAt(key(0), 9, new OldValue.Version(key(0), 5)).read())
          .isEqualTo(bytes("long"));
      assertThat(reader.valueAt(key(0), 9, new OldValue.Version(key(0), 7)).read()).isEmpty();
      assertThat(reader.valueAt(key(2), 9, hints.find(key(2))).read())
          .as("a record that is gone")
          .isEmpty();
      assertThat(reader.valueAt(key(0), 9, new OldValue.Unknown(key(0))).read()).isEmpty();
    }
    assertThat(hints.find(key(4))).isInstanceOf(OldValue.Unknown.class);
  }

  /** The delete has been collected, and only the GC fence on the value records it. */
  @Test
  void valueIsInvisibleAtOrAfterItsGcFence() {
    MemoryKvEngine engine = new MemoryKvEngine();
    WriteBatch batch = engine.newWriteBatch();
    Write fenced = new Write(WriteType.PUT, 3, bytes("v"), true, 8L, LastChange.UNKNOWN, 0);
    put(batch, Cf.WRITE, 0, 5, fenced.encode());
    engine.write(batch, false);
    try (OldValueReader reader = new OldValueReader(engine, ALL_KEYS)) {
      assertThat(reader.valueAt(key(0), 7).read()).isEqualTo(bytes("v"));
      assertThat(reader.valueAt(key(0), 8).read()).isEmpty();
      assertThat(reader.valueAt(key(0), 8, new OldValue.Version(key(0), 5)).read()).isEmpty();
    }
  }

  @Seeds(1)
  void aReusedCursorAgreesWithAFreshOne(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    MemoryKvEngine engine = new MemoryKvEngine();
    WriteBatch batch = engine.newWriteBatch();
    for (int i = 0; i < KEYS * TIMES / 4; i++) {
      int time = 1 + random.nextInt(TIMES);
      byte[] value = ("v" + time).getBytes(StandardCharsets.UTF_8);
      Write write =
          switch (random.nextInt(4)) {
            case 0 -> new Write(WriteType.DELETE, time, null);
            case 1 -> new Write(WriteType.LOCK, time, null);
            default -> new Write(WriteType.PUT, time, value);
          };
      batch.put(
          Cf.WRITE,
          KeyCodec.dataKey(KeyCodec.appendTimestamp(key(random.nextInt(KEYS)), time)),
          write.encode());
    }
    engine.write(batch, false);
    try (OldValueReader reused = new OldValueReader(engine, ALL_KEYS)) {
      int number = 0;
      for (int i = 0; i < 5_000; i++) {
        number = random.nextInt(3) == 0 ? random.nextInt(KEYS) : (number + 1) % KEYS;
        int time = random.nextInt(TIMES + 2);
        try (OldValueReader fresh = new OldValueReader(engine, ALL_KEYS)) {
          assertThat(reused.valueAt(key(number), time).read())
              .isEqualTo(fresh.valueAt(key(number), time).read());
        }
      }
    }
  }
}
