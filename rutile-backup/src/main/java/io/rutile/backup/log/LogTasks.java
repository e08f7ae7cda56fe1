package io.rutile.backup.log;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.backup.StreamBackupError;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import io.rutile.region.ReadGuard.KeyRange;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Tasks that log a cluster's changes, as they stand on the {@link TaskBoard}. Stateless. */
public record LogTasks(TaskBoard board) {
  private static final String ROOT = "/tidb/br-stream/";

  /**
   * One task.
   *
   * @param ranges of encoded keys
   */
  public record Task(StreamBackupTaskInfo info, List<KeyRange> ranges, boolean paused) {
    public String name() {
      return info.getName();
    }
  }

  private static byte[] key(String path) {
    return (ROOT + path).getBytes(StandardCharsets.UTF_8);
  }

  private static byte[] encoded(byte[] userKey) {
    return userKey.length == 0 ? userKey : KeyCodec.encode(userKey);
  }

  public List<Task> all() {
    List<Task> tasks = new ArrayList<>();
    for (byte[] value : board.get(key("info/")).values()) {
      StreamBackupTaskInfo info;
      try {
        info = StreamBackupTaskInfo.parseFrom(value);
      } catch (InvalidProtocolBufferException e) {
        throw new CorruptionException("KV:BackupStream:Task", "a task cannot be read", e);
      }
      byte[] prefix = key("ranges/" + info.getName() + "/");
      List<KeyRange> ranges = new ArrayList<>();
      for (Map.Entry<byte[], byte[]> range : board.get(prefix).entrySet()) {
        byte[] start = Arrays.copyOfRange(range.getKey(), prefix.length, range.getKey().length);
        ranges.add(new KeyRange(encoded(start), encoded(range.getValue())));
      }
      boolean paused = !board.get(key("pause/" + info.getName())).isEmpty();
      tasks.add(new Task(info, ranges, paused));
    }
    return tasks;
  }

  /** Begins to log all keys. */
  public void start(StreamBackupTaskInfo info) {
    board.put(key("ranges/" + info.getName() + "/"), Bytes.EMPTY);
    board.put(key("info/" + info.getName()), info.toByteArray());
  }

  public void stop(String name) {
    for (String part : List.of("info/", "pause/")) {
      board.delete(key(part + name));
    }
    for (String part : List.of("ranges/", "checkpoint/", "storage-checkpoint/", "last-error/")) {
      board.delete(key(part + name + "/"));
    }
  }

  /** Up to when everything is logged; 0 while that is not known. */
  public long globalCheckpoint(String name) {
    return board.get(key("checkpoint/" + name + "/central_global")).values().stream()
        .mapToLong(value -> ByteBuffer.wrap(value).getLong())
        .findFirst()
        .orElse(0);
  }

  void setGlobalCheckpoint(String name, long timestamp) {
    board.put(key("checkpoint/" + name + "/central_global"), bytes(timestamp));
  }

  void setStoreCheckpoint(String name, long storeId, long timestamp) {
    board.put(key("checkpoint/" + name + "/store/" + storeId), bytes(timestamp));
    board.put(key("storage-checkpoint/" + name + "/" + storeId), bytes(timestamp));
  }

  private static byte[] bytes(long timestamp) {
    return ByteBuffer.allocate(Long.BYTES).putLong(timestamp).array();
  }

  /** The last failure of each store that had one, however long ago. */
  public List<StreamBackupError> errors(String name) {
    List<StreamBackupError> errors = new ArrayList<>();
    for (byte[] value : board.get(key("last-error/" + name + "/")).values()) {
      try {
        errors.add(StreamBackupError.parseFrom(value));
      } catch (InvalidProtocolBufferException e) {
        throw new CorruptionException("KV:BackupStream:Task", "a task's error cannot be read", e);
      }
    }
    return errors;
  }

  /** What a store could not do; the last one stands there. */
  void setError(String name, long storeId, String message, long nowMillis) {
    board.put(
        key("last-error/" + name + "/" + storeId),
        StreamBackupError.newBuilder()
            .setHappenAt(nowMillis)
            .setErrorCode("KV:BackupStream:Flush")
            .setErrorMessage(message)
            .setStoreId(storeId)
            .build()
            .toByteArray());
  }
}
