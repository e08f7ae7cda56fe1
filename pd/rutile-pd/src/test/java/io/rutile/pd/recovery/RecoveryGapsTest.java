package io.rutile.pd.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.gap.LogGap;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecoveryGapsTest {
  private final MetaKv meta = new MetaKv(new MemoryMetaStore(new ManualClock(1_700_000_000_000L)));

  private void recordAt(long now) {
    new RecoveryGaps(meta, () -> now).record(KeyRange.ALL);
  }

  private List<LogGap> gaps(String prefix) {
    return meta.scanPrefix(prefix).stream()
        .map(pair -> GapRecord.decode(pair.getValue().toByteArray(), prefix).getFirst().gap())
        .toList();
  }

  private static LogGap gap(long beginTs, long endTs) {
    return new LogGap(LogGap.Kind.UNSAFE_RECOVERY, beginTs, endTs, KeyRange.ALL);
  }

  @Test
  void gapBeginsAfterLogBackupCheckpoint() {
    recordAt(10);
    meta.put(
        "/tidb/br-stream/info/t",
        StreamBackupTaskInfo.newBuilder().setStartTs(15).build().toByteArray());
    recordAt(20);
    meta.put("/tidb/br-stream/checkpoint/t/central_global", MetaKv.number(25));
    meta.put("/tidb/br-stream/pause/t", "");
    recordAt(30);

    assertThat(gaps(GapRecord.HISTORY_PREFIX))
        .containsExactly(gap(10, 10), gap(16, 20), gap(26, 30));
    assertThat(gaps(GapRecord.PENDING_PREFIX)).containsExactly(gap(16, 20), gap(26, 30));
  }

  @Test
  void corruptCheckpointDoesNotStopTheRecovery() {
    meta.put(
        "/tidb/br-stream/info/t",
        StreamBackupTaskInfo.newBuilder().setStartTs(15).build().toByteArray());
    meta.put("/tidb/br-stream/checkpoint/t/central_global", "?");
    recordAt(30);

    assertThat(gaps(GapRecord.PENDING_PREFIX)).containsExactly(gap(16, 30));
  }
}
