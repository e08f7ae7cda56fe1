package io.rutile.pd.recovery;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.gap.LogGap;
import io.rutile.base.gap.LogTaskKeys;
import io.rutile.meta.MetaKv;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Records that a key range may have lost committed writes in an unsafe recovery, as a {@link
 * GapRecord} that backups and watches read. The lost stores can no longer commit, so the affected
 * period ends at the time of recording. Blocks. Stateless.
 *
 * @param timestamps allocates a timestamp on each call
 */
public record RecoveryGaps(MetaKv meta, LongSupplier timestamps) {
  /** {@code range} is in encoded keys. */
  public void record(KeyRange range) {
    long now = timestamps.getAsLong();
    List<Long> checkpoints =
        meta.scanPrefix(LogTaskKeys.TASKS).stream().map(this::checkpoint).toList();
    GapRecord record =
        GapRecord.begin(now, LogGap.Kind.UNSAFE_RECOVERY, now, range)
            .forCheckpoint(checkpoints.stream().reduce(now, Math::min))
            .finishedAt(now);
    byte[] value = GapRecord.encode(List.of(record));
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addSuccess(MetaKv.putOp(record.key(GapRecord.HISTORY_PREFIX), value));
    if (!checkpoints.isEmpty()) {
      txn.addSuccess(MetaKv.putOp(record.key(GapRecord.PENDING_PREFIX), value));
    }
    meta.exempt().commit(txn.build());
  }

  /**
   * Returns a log backup task's global checkpoint, which paused tasks also have. If it is missing
   * or corrupt, returns the task's start ts.
   */
  private long checkpoint(KeyValue task) {
    byte[] stored =
        meta.get(LogTaskKeys.ofInfoKey(task.getKey().toStringUtf8()).globalCheckpoint());
    return stored == null || stored.length != Long.BYTES ? startTs(task) : MetaKv.number(stored);
  }

  /** The task's start ts, or 0 if the task is corrupt, which must not stop the recovery. */
  private static long startTs(KeyValue task) {
    try {
      return StreamBackupTaskInfo.parseFrom(task.getValue()).getStartTs();
    } catch (InvalidProtocolBufferException e) {
      return 0;
    }
  }
}
