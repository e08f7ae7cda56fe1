package io.rutile.store.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.ManualClock;
import io.rutile.engine.api.DataFiles;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.eraftpb.SnapshotMetadata;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RaftSnapshotData;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reservations and concurrency limits for incoming snapshots. */
class SnapshotRegistryTest {
  @TempDir Path directory;
  private final ManualClock clock = new ManualClock(1);

  private static RaftMessage head(long regionId) {
    Snapshot snapshot =
        Snapshot.newBuilder()
            .setMetadata(SnapshotMetadata.newBuilder().setIndex(9).setTerm(6))
            .setData(RaftSnapshotData.getDefaultInstance().toByteString())
            .build();
    return RaftMessage.newBuilder()
        .setRegionId(regionId)
        .setMessage(Message.newBuilder().setSnapshot(snapshot))
        .build();
  }

  @Test
  void aReservationIsPerRegionAndExpires() {
    SnapshotRegistry registry = new SnapshotRegistry(DataFiles.PLAIN, directory, 1, 1, clock);
    assertThat(registry.reserve(10)).isTrue();
    assertThat(registry.reserve(20)).isFalse();
    assertThat(registry.reserve(10)).as("renews its reservation").isTrue();
    clock.advanceMillis(120_000);
    assertThat(registry.reserve(20)).isTrue();
    assertThat(registry.reserve(10)).isFalse();
  }

  @Test
  void aSnapshotHoldsItsSlotUntilItEnds() {
    SnapshotRegistry registry = new SnapshotRegistry(DataFiles.PLAIN, directory, 2, 1, clock);
    assertThat(registry.reserve(10)).isTrue();
    SnapshotSink sink = registry.receive(head(10), message -> {});
    assertThat(registry.receivingCount()).isEqualTo(1);
    assertThat(registry.reserve(20)).isTrue();
    assertThat(registry.reserve(30)).isFalse();
    sink.abort();
    assertThat(registry.receivingCount()).isZero();
    assertThat(registry.reserve(30)).isTrue();
    SnapshotSink other = registry.receive(head(30), message -> {});
    SnapshotSink unreserved = registry.receive(head(40), message -> {});
    assertThatThrownBy(() -> registry.receive(head(50), message -> {}))
        .hasMessage("too many snapshots are being received");
    other.abort();
    unreserved.abort();
  }
}
