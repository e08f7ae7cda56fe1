package io.rutile.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the log is reconciled with the snapshot file at startup. */
class MetaLogTest {
  @TempDir Path directory;

  private final MemoryRaftLog disk = new MemoryRaftLog();

  private MetaLog open(long snapshotIndex, long snapshotTerm) {
    var snapshot =
        MetaSnapshot.newBuilder().setAppliedIndex(snapshotIndex).setAppliedTerm(snapshotTerm);
    return new MetaLog(disk, snapshot.build(), new SnapshotStore(directory));
  }

  @BeforeEach
  void appendUpToIndexTenInTermTwo() {
    open(1, 1);
    var batch = disk.newBatch();
    batch.append(
        MetaLog.GROUP,
        2,
        LongStream.rangeClosed(2, 10)
            .mapToObj(index -> Entry.newBuilder().setIndex(index).setTerm(2).build().toByteArray())
            .toList());
    disk.write(batch, true);
  }

  @Test
  void aLogThatContinuesTheSnapshotIsKept() {
    assertThat(open(6, 2).lastIndex()).isEqualTo(10);
  }

  @Test
  void aLogThatConflictsWithAnInstalledSnapshotIsDiscarded() {
    MetaLog log = open(6, 3);

    assertThat(log.firstIndex()).isEqualTo(7);
    assertThat(log.lastIndex()).isEqualTo(6);
    assertThat(log.term(6)).isEqualTo(3);
  }
}
