package io.rutile.txn.upgrade;

import static io.rutile.txn.testing.GcFixture.T0;
import static io.rutile.txn.testing.GcFixture.row;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.gc.GcSettings;
import io.rutile.txn.gc.GcWorker;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.GcFixture;
import io.rutile.txn.testing.QueuePool;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OrphanSweepTest {
  private static final byte[] LONG_VALUE = new byte[300];
  private static final byte[] PROGRESS = {1, 0x7f};

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final GcFixture store = new GcFixture(engine);
  private boolean loading;
  private boolean assumeNoRawData = true;

  @BeforeEach
  void setSafePoint() {
    store.safePoint = T0 + 100_000;
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private GcWorker start(APIVersion api) {
    GcWorker worker = store.newWorker(new VersionFilter(), new QueuePool());
    worker.setSettings(settings(true));
    new OrphanSweep(worker.runtime(), new OrphanSweep.Host(api, PROGRESS, snapshot -> loading))
        .start();
    return worker;
  }

  private GcSettings settings(boolean sweeps) {
    GcSettings defaults = GcSettings.defaults();
    return new GcSettings(
        1, 3, 0, true, 1.1, sweeps, assumeNoRawData, defaults.compactAt(), defaults.pollInterval());
  }

  private void sweep(APIVersion api) {
    GcWorker worker = start(api);
    store.advanceOnePoll();
    worker.close();
  }

  private void write(Consumer<WriteBatch> changes) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      changes.accept(batch);
      engine.write(batch, false);
    }
  }

  private byte[] putValue(byte[] row, long startTs) {
    byte[] key = KeyCodec.appendTimestamp(row, startTs);
    write(batch -> batch.put(Cf.DEFAULT, key, LONG_VALUE));
    return key;
  }

  private boolean exists(byte[] key) {
    return engine.get(Cf.DEFAULT, key) != null;
  }

  @Test
  void deletesOnlyValuesThatNoLockAndNoRecordRefersTo() {
    byte[] ofDeletedRow = putValue(row("deleted"), T0);
    byte[] overwritten = putValue(row("updated"), T0);
    byte[] current = putValue(row("updated"), T0 + 10);
    write(
        batch -> GcFixture.commit(batch, row("updated"), new Write(WriteType.PUT, T0 + 10, null)));
    byte[] belowLock = putValue(row("locked"), T0);
    byte[] prewritten = putValue(row("locked"), T0 + 10);
    byte[] lock = Lock.builder(LockType.PUT, new byte[] {'p'}, T0 + 10).build().encode();
    write(batch -> batch.put(Cf.LOCK, row("locked"), lock));
    // A pessimistic transaction can start before another one and commit after it.
    byte[] committedLate = putValue(row("late"), T0);
    write(batch -> {
      GcFixture.put(batch, row("late"), T0 + 10, LONG_VALUE);
      byte[] record = new Write(WriteType.PUT, T0, null).encode();
      batch.put(Cf.WRITE, KeyCodec.appendTimestamp(row("late"), store.safePoint + 1), record);
    });
    byte[] recent = putValue(row("recent"), store.safePoint + 1);

    sweep(APIVersion.V1);

    assertThat(List.of(ofDeletedRow, overwritten, belowLock)).noneMatch(this::exists);
    assertThat(List.of(current, prewritten, committedLate, recent)).allMatch(this::exists);
  }

  @Test
  void aRowWithMoreVersionsThanOneBatchKeepsExactlyItsReferencedValues() {
    for (int i = 0; i < 5000; i++) {
      long startTs = T0 + 2L * i;
      putValue(row("hot"), startTs);
      if (i % 2 == 0) {
        write(
            batch -> GcFixture.commit(batch, row("hot"), new Write(WriteType.PUT, startTs, null)));
      }
    }
    sweep(APIVersion.V1);
    for (int i = 0; i < 5000; i++) {
      assertThat(exists(KeyCodec.appendTimestamp(row("hot"), T0 + 2L * i))).isEqualTo(i % 2 == 0);
    }
  }

  @Test
  void rawKeysOfApiV1AreKept() {
    byte[] notEncoded = putValue(new byte[] {'z', 1, 2, 3, 4, 5, 6, 7, 8, 9}, T0);
    byte[] badPadding = putValue(new byte[] {'z', 1, 0, 0, 5, 0, 0, 0, 0, (byte) 0xf8}, T0);
    byte[] ownVersionCounter = putValue(row("counter"), 7);
    byte[] shortValue = KeyCodec.appendTimestamp(row("short"), T0);
    write(batch -> batch.put(Cf.DEFAULT, shortValue, new byte[Lock.MAX_SHORT_VALUE_BYTES]));
    byte[] besideRawWrite = putValue(row("other"), T0);
    write(batch -> batch.put(Cf.WRITE, besideRawWrite, new byte[] {'?'}));

    sweep(APIVersion.V1);

    assertThat(List.of(notEncoded, badPadding, ownVersionCounter, shortValue, besideRawWrite))
        .allMatch(this::exists);
  }

  @Test
  void aRawEntryOfApiV1ThatLooksLikeAnOrphanStaysByDefault() {
    assumeNoRawData = GcSettings.defaults().assumeNoRawData();
    byte[] entry = putValue(row("raw"), T0);
    GcWorker worker = start(APIVersion.V1);
    store.advanceOnePoll();
    assertThat(exists(entry)).isTrue();

    assumeNoRawData = true;
    worker.setSettings(settings(true));
    store.advanceOnePoll();
    assertThat(exists(entry)).isFalse();
  }

  @Test
  void rawKeysOfApiV2AreKept() {
    assumeNoRawData = false;
    byte[] raw = putValue(row("r\0\0\1key"), T0);
    byte[] orphan = putValue(row("x\0\0\1key"), T0);
    sweep(APIVersion.V2);
    assertThat(exists(raw)).isTrue();
    assertThat(exists(orphan)).isFalse();
  }

  @Test
  void waitsForTheWriteRecordsOfAnImportOrRestore() {
    byte[] orphan = putValue(row("a"), T0);
    byte[] loaded = putValue(row("b"), T0);
    loading = true;
    start(APIVersion.V1);
    store.advanceOnePoll();
    store.restoring = true;
    loading = false;
    store.advanceOnePoll();
    assertThat(List.of(orphan, loaded)).allMatch(this::exists);

    write(batch -> GcFixture.commit(batch, row("b"), new Write(WriteType.PUT, T0, null)));
    store.restoring = false;
    store.advanceOnePoll();
    assertThat(exists(orphan)).isFalse();
    assertThat(exists(loaded)).isTrue();
  }

  @Test
  void anInterruptedSweepResumesOnceARestoreHadTimeToRenewImportMode() {
    byte[] orphan = putValue(row("a"), T0);
    loading = true;
    sweep(APIVersion.V1);
    loading = false;
    start(APIVersion.V1);
    store.advanceOnePoll();
    assertThat(exists(orphan)).isTrue();
    store.timers.advanceNanos(OrphanSweep.RESUME_DELAY.toNanos());
    assertThat(exists(orphan)).isFalse();
  }

  @Test
  void aFinishedSweepIsRepeatedOnlyOnRequest() {
    sweep(APIVersion.V1);
    byte[] orphan = putValue(row("a"), T0);
    GcWorker worker = start(APIVersion.V1);
    store.timers.advanceNanos(2 * OrphanSweep.RESUME_DELAY.toNanos());
    assertThat(exists(orphan)).isTrue();

    worker.setSettings(settings(false));
    store.advanceOnePoll();
    assertThat(exists(orphan)).isTrue();
    worker.setSettings(settings(true));
    store.advanceOnePoll();
    assertThat(exists(orphan)).isFalse();
  }

  @Test
  void aStoreThatNeverRanGcIsNeverSwept() {
    store.safePoint = 0;
    start(APIVersion.V1);
    byte[] restored = putValue(row("a"), T0);
    store.safePoint = T0 + 1;
    store.advanceOnePoll();
    assertThat(exists(restored)).isTrue();
  }

  @Test
  void aBatchIsBoundedByBytes() {
    write(batch -> {
      for (int i = 0; i < 8; i++) {
        batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(row("k" + i), T0), new byte[1 << 20]);
      }
    });
    OrphanScan.Batch batch =
        new OrphanScan(engine, APIVersion.V1, row -> T0 + 1).scanFrom(Bytes.EMPTY);
    assertThat(batch.modifies()).hasSize(4);
    assertThat(batch.next()).isEqualTo(KeyCodec.appendTimestamp(row("k4"), T0));
  }
}
