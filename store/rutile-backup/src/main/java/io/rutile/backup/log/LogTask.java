package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.gap.LogTaskKeys;
import io.rutile.proto.backup.StreamBackupError;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import java.util.List;

/**
 * A log backup task as stored in PD at one revision.
 *
 * @param encodedInfo the stored form of {@code info}, which identifies the task. A task that is
 *     stopped and started again under the same name is a different task
 * @param ranges the ranges of encoded keys, in key order
 * @param isLoggedByTikv false for a task from 0.5.0 or earlier, whose end key is empty. TiKV logs
 *     nothing for it, but may report progress
 * @param globalCheckpoint the timestamp up to which every change is durably in the log; 0 if there
 *     is none yet
 * @param storageCheckpoint the global checkpoint as last written to external storage, which is how
 *     far a restore can go; 0 if there is none yet
 * @param errors the last error of each store that reported one
 */
public record LogTask(
    StreamBackupTaskInfo info,
    ByteString encodedInfo,
    List<KeyRange> ranges,
    boolean isLoggedByTikv,
    State state,
    long globalCheckpoint,
    long storageCheckpoint,
    List<StreamBackupError> errors) {

  static final String STALL_CODE = "KV:LogBackup:Lagging";

  public enum State {
    RUNNING,
    /** Paused by an administrator. */
    PAUSED,
    /** Paused because of an error. */
    FAILED
  }

  public String name() {
    return info.getName();
  }

  /** Returns the timestamp after which a store that takes over a region has to log its changes. */
  public long resumeTs() {
    return Math.max(info.getStartTs(), globalCheckpoint);
  }

  /** Returns the errors newer than the checkpoint, or all errors once the task has failed. */
  public List<StreamBackupError> currentErrors() {
    long checkpointMillis = TimeStamp.physicalMillis(storageCheckpoint);
    return errors.stream()
        .filter(error -> state == State.FAILED || error.getHappenAt() > checkpointMillis)
        .toList();
  }

  /** Returns whether an error only reports the cause of a lag, as opposed to a failure. */
  public static boolean isStall(StreamBackupError error) {
    return error.getErrorCode().equals(STALL_CODE);
  }

  LogTaskKeys keys() {
    return new LogTaskKeys(name());
  }

  boolean isSameTask(LogTask other) {
    return encodedInfo.equals(other.encodedInfo);
  }

  boolean covers(byte[] key) {
    for (KeyRange range : ranges) {
      if (Bytes.inRange(key, range.start(), range.end())) {
        return true;
      }
    }
    return false;
  }

  boolean overlaps(byte[] start, byte[] end) {
    return ranges.stream().anyMatch(range -> Bytes.overlap(start, end, range.start(), range.end()));
  }

  /** Leaves out the task info, which holds credentials and keys. */
  @Override
  public String toString() {
    return "log backup task " + name();
  }
}
