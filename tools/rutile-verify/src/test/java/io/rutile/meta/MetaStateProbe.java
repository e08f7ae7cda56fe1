package io.rutile.meta;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.pdmetapb.HistoryRecord;
import io.rutile.proto.pdmetapb.LeaseRecord;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaCommand;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Gives a fuzz target access to snapshots of PD's state machine. */
public final class MetaStateProbe {
  private MetaStateProbe() {}

  public static List<byte[]> examples() {
    MetaMachine machine =
        new MetaMachine(
            clock(),
            MetaSnapshot.newBuilder()
                .setRevision(MvccState.FIRST_REVISION)
                .addMembers(MemberRecord.newBuilder().setId(1).setName("pd"))
                .build());
    byte[] empty = takeSnapshot(machine).toByteArray();
    machine.apply(
        MetaCommand.newBuilder()
            .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(5).setTTL(60))
            .build());
    machine.apply(put("a", 5));
    machine.apply(put("b", 0));
    machine.apply(put("a", 0));
    machine.apply(put("b", 5));
    byte[] populated = takeSnapshot(machine).toByteArray();
    machine.apply(deletion(ByteString.copyFromUtf8("b")));
    machine.setApplied(9, 3);
    return List.of(empty, populated, takeSnapshot(machine).toByteArray());
  }

  private static Clock clock() {
    return new ManualClock(0);
  }

  private static MetaCommand put(String key, long lease) {
    return put(ByteString.copyFromUtf8(key), lease);
  }

  private static MetaCommand put(ByteString key, long lease) {
    return MetaCommand.newBuilder()
        .setTxn(
            TxnRequest.newBuilder()
                .addSuccess(
                    RequestOp.newBuilder()
                        .setRequestPut(
                            PutRequest.newBuilder().setKey(key).setValue(key).setLease(lease))))
        .build();
  }

  private static MetaCommand deletion(ByteString key) {
    return MetaCommand.newBuilder()
        .setTxn(
            TxnRequest.newBuilder()
                .addSuccess(
                    RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))))
        .build();
  }

  /** Opens the snapshot file the way a PD member does. */
  public static MessageFile<MetaSnapshot> file(Path path) {
    return SnapshotStore.fileAt(path);
  }

  private static MetaSnapshot takeSnapshot(MetaMachine machine) {
    return machine.snapshot(ConfState.getDefaultInstance());
  }

  /**
   * Checks that a state machine restores the snapshot, saves an equal one, and accepts further
   * writes.
   *
   * @throws CorruptionException if the snapshot is invalid
   * @throws AssertionError if the restored state differs from the snapshot
   */
  public static void check(MetaSnapshot snapshot) {
    MetaMachine machine = new MetaMachine(clock(), SnapshotCheck.validate(snapshot));
    MetaSnapshot first = takeSnapshot(machine);
    assertThat(takeSnapshot(new MetaMachine(clock(), SnapshotCheck.validate(first))))
        .isEqualTo(first);
    assertThat(versions(first)).isEqualTo(versions(snapshot));
    assertThat(first.getLeasesCount()).isEqualTo(snapshot.getLeasesCount());
    for (LeaseRecord lease : snapshot.getLeasesList()) {
      assertThat(machine.state().leases().remainingSeconds(lease.getId()))
          .isEqualTo(lease.getTtlSeconds());
    }
    for (HistoryRecord history : snapshot.getHistoriesList()) {
      checkWritable(machine, history.getKey());
    }
    SnapshotCheck.validate(takeSnapshot(machine));
  }

  private static Map<ByteString, List<KeyValue>> versions(MetaSnapshot snapshot) {
    return snapshot.getHistoriesList().stream()
        .collect(Collectors.toMap(HistoryRecord::getKey, HistoryRecord::getVersionsList));
  }

  private static void checkWritable(MetaMachine machine, ByteString key) {
    RangeRequest read = RangeRequest.newBuilder().setKey(key).build();
    long before = machine.state().revision();
    if (before == Long.MAX_VALUE) {
      return;
    }
    machine.apply(put(key, 0));
    assertThat(machine.state().revision()).isEqualTo(before + 1);
    assertThat(machine.state().range(read).getKvs(0).getValue()).isEqualTo(key);
    if (before + 1 < Long.MAX_VALUE) {
      machine.apply(deletion(key));
      assertThat(machine.state().range(read).getKvsCount()).isZero();
    }
  }
}
