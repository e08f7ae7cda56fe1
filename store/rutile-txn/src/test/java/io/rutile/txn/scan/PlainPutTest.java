package io.rutile.txn.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PlainPutTest {
  private static final long IMPORTED = 1 << 16;
  private static final byte[] VALUE = {1, 2, 3};
  private static final Write ROW =
      new Write(WriteType.PUT, 77, VALUE, false, null, LastChange.UNKNOWN, IMPORTED);

  private final OffHeapBuffer memory = new OffHeapBuffer();
  private final PlainPut put = new PlainPut();

  @AfterEach
  void close() {
    memory.close();
  }

  private boolean read(Write write, int truncatedBytes) {
    byte[] record = write.encode();
    return put.read(memory.set(record), record.length - truncatedBytes);
  }

  @Test
  void importedRowsAreReadInPlace() {
    assertThat(read(ROW, 0)).isTrue();
    assertThat(OffHeap.toArray(put.valueAddress(), put.valueLength())).isEqualTo(VALUE);

    assertThat(
            read(new Write(WriteType.PUT, 78, null, false, null, LastChange.UNKNOWN, IMPORTED), 0))
        .isTrue();
    assertThat(put.isShort()).isFalse();
    assertThat(put.startTs()).isEqualTo(78);
  }

  @Test
  void fencedAndCorruptRecordsFallBackToTheParser() {
    assertThat(read(ROW.withOverlappedRollback(90L), 0)).isFalse();
    assertThat(read(ROW, 1)).isFalse();
    assertThat(read(ROW, 5)).isFalse();
  }
}
