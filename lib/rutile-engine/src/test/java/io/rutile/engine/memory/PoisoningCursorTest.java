package io.rutile.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.memory.OffHeap;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import org.junit.jupiter.api.Test;

class PoisoningCursorTest {
  @Test
  void addressesShowPoisonAfterTheNextMove() {
    MemoryKvEngine engine = new MemoryKvEngine();
    WriteBatch batch = engine.newWriteBatch();
    for (byte i = 1; i <= 3; i++) {
      batch.put(Cf.WRITE, new byte[] {i}, new byte[] {i});
    }
    engine.write(batch, false);
    try (InPlaceCursor cursor =
        engine.inPlaceCursor(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      cursor.hold();
      cursor.seekToFirst();
      long[] addresses = {
        cursor.keyAddress(), cursor.valueAddress(), cursor.lookAhead(2).values()[1]
      };
      assertThat(read(addresses)).containsExactly(1, 1, 3);

      cursor.next();

      assertThat(cursor.value()).containsExactly(2);
      assertThat(read(addresses)).containsOnly(PoisoningCursor.POISON);
      cursor.release();
    }
  }

  private static byte[] read(long[] addresses) {
    byte[] bytes = new byte[addresses.length];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = OffHeap.getByte(addresses[i]);
    }
    return bytes;
  }
}
