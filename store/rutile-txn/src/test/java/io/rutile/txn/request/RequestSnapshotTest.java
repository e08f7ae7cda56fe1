package io.rutile.txn.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.IncompleteReadException;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.mvcc.RowBlock;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.scan.RowBlocks;
import io.rutile.txn.testing.SingleEngineKv;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the work budget counts entries, regardless of how they are divided into ranges. */
class RequestSnapshotTest {
  private static final int ROWS = 10_000;

  private static KvEngine engine;

  @BeforeAll
  static void load(@TempDir Path directory) {
    engine = RocksKvEngine.open(directory, RocksConfig.small());
    byte[] put = new Write(WriteType.PUT, 1, new byte[1]).encode();
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int row = 0; row < ROWS; row++) {
        byte[] key = KeyCodec.dataKey(KeyCodec.encode(Numbers.longBytes(row)));
        batch.put(Cf.WRITE, KeyCodec.appendTimestamp(key, 2), put);
      }
      engine.write(batch, false);
    }
    engine.flush();
  }

  @AfterAll
  static void close() {
    engine.close();
  }

  @ParameterizedTest
  @CsvSource({"17, 1, false", "128, 4, false", "128, 4, true", "1, 3000, false"})
  void fewRowsAreWithinTheBudget(int ranges, int rowsEach, boolean backward) {
    assertThat(scan(ranges, rowsEach, backward, () -> 0)).isEqualTo(ranges * rowsEach);
  }

  @ParameterizedTest
  @CsvSource({"1, 10000, false", "1, 10000, true", "100, 100, false", "1000, 0, false"})
  void manyRowsOrRangesExceedTheBudget(int ranges, int rowsEach, boolean backward) {
    assertThatThrownBy(() -> scan(ranges, rowsEach, backward, () -> 0))
        .isInstanceOf(IncompleteReadException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCancelledScanEnds(boolean backward) {
    LongSupplier cancelled =
        () -> {
          throw new CancellationException();
        };
    assertThatThrownBy(() -> scan(1, 300, backward, cancelled))
        .isInstanceOf(CancellationException.class);
  }

  /** The clock advances by a fixed time per checkpoint. */
  @Test
  void slowReadsPassMoreCheckpoints() {
    AtomicLong fast = new AtomicLong();
    scan(100, 4, false, fast::incrementAndGet);
    AtomicLong slow = new AtomicLong();
    scan(100, 4, false, () -> TimeUnit.MILLISECONDS.toNanos(2 * slow.incrementAndGet()));
    assertThat(fast).hasValueLessThan(20);
    assertThat(slow).hasValueGreaterThan(100);
  }

  @Test
  void aRestartWhileReadingAnotherRegionAbandonsTheRequest() {
    LongSupplier restart =
        () -> {
          throw new IncompleteReadException();
        };
    try (RegionSnapshot region = region();
        RegionSnapshot other = region();
        RequestSnapshot snapshot = RequestSnapshot.forRead(region, false, restart)) {
      List<byte[]> keys = Collections.nCopies(300, new byte[1]);
      assertThatThrownBy(() -> snapshot.forOtherRegion(other).multiGet(Cf.WRITE, keys))
          .isInstanceOf(IncompleteReadException.class);
      assertThat(snapshot.isAbandoned()).isTrue();
    }
  }

  private static RegionSnapshot region() {
    return new SingleEngineKv(engine)
        .snapshot(RegionContext.of(Context.getDefaultInstance()), ReadGuard.LEADER)
        .toCompletableFuture()
        .join();
  }

  private static int scan(int ranges, long rowsEach, boolean backward, LongSupplier checkpoint) {
    RowBlock rows = new RowBlock();
    try (RegionSnapshot region = region();
        RequestSnapshot snapshot = RequestSnapshot.forRead(region, true, checkpoint);
        RowBlocks scanner =
            new RowBlocks(snapshot, ReadSpec.at(2), backward, false, new ReadStatistics())) {
      for (int i = 0; i < ranges; i++) {
        scanner.begin(Numbers.longBytes(i * rowsEach), Numbers.longBytes((i + 1) * rowsEach));
        scanner.fill(rows, ROWS);
      }
    }
    return rows.size();
  }
}
