package io.rutile.backup.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.rutile.backup.log.LogMetaStore.Condition;
import io.rutile.backup.log.LogMetaStore.Delete;
import io.rutile.backup.log.LogMetaStore.DeletePrefix;
import io.rutile.backup.log.LogMetaStore.Edit;
import io.rutile.backup.log.LogMetaStore.Put;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.gap.LogTaskKeys;
import io.rutile.proto.backup.StreamBackupError;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads and writes tasks under the keys that BR and TiDB use. Every write on behalf of a task is
 * conditional on that task's existence, so a store that missed a stop cannot write into the state
 * of the next task. Stateless.
 */
record LogTasks(LogMetaStore metaStore) {
  private static final String SEVERITY_ERROR = "ERROR";
  private static final int MAX_RAISE_ATTEMPTS = 5;

  /** Stands for "no end" in a task's range. TiKV takes an empty end key for an empty range. */
  private static final ByteString NO_END = ByteString.copyFrom("\u00ff".repeat(64), ISO_8859_1);

  List<LogTask> all() {
    SortedMap<String, ByteString> entries = metaStore.get(LogTaskKeys.ROOT);
    return entriesUnder(entries, LogTaskKeys.TASKS).values().stream()
        .map(info -> task(entries, info))
        .toList();
  }

  /** Returns the current state of a task, or empty if it has been stopped. */
  Optional<LogTask> reload(LogTask task) {
    return all().stream().filter(task::isSameTask).findFirst();
  }

  private static LogTask task(SortedMap<String, ByteString> entries, ByteString encodedInfo) {
    StreamBackupTaskInfo info = parse(StreamBackupTaskInfo.parser(), encodedInfo);
    LogTaskKeys keys = new LogTaskKeys(info.getName());
    List<KeyRange> ranges = new ArrayList<>();
    SortedMap<String, ByteString> storedRanges = entriesUnder(entries, keys.rangePrefix());
    storedRanges.forEach((start, end) ->
        ranges.add(
            new KeyRange(
                KeyCodec.encodeBound(start.getBytes(ISO_8859_1)),
                end.equals(NO_END) ? Bytes.EMPTY : KeyCodec.encodeBound(end.toByteArray()))));
    ByteString global = entries.get(keys.globalCheckpoint());
    long globalCheckpoint = global == null ? 0 : decode(global);
    long storageCheckpoint =
        entriesUnder(entries, keys.storageCheckpointPrefix()).values().stream()
            .mapToLong(LogTasks::decode)
            .max()
            .orElse(0);
    List<StreamBackupError> errors =
        entriesUnder(entries, keys.lastErrorPrefix()).values().stream()
            .map(error -> parse(StreamBackupError.parser(), error))
            .toList();
    return new LogTask(
        info,
        encodedInfo,
        List.copyOf(ranges),
        !storedRanges.containsValue(ByteString.EMPTY),
        state(entries.get(keys.pause()), errors),
        globalCheckpoint,
        // Cap the value, because stores of earlier releases wrote their own checkpoints under this
        // prefix, and those may be ahead.
        Math.min(storageCheckpoint, globalCheckpoint),
        errors);
  }

  /** Returns the entries under a prefix, with the prefix stripped from their keys. */
  private static SortedMap<String, ByteString> entriesUnder(
      SortedMap<String, ByteString> entries, String prefix) {
    SortedMap<String, ByteString> found = new TreeMap<>();
    entries
        .subMap(prefix, prefix + Character.MAX_VALUE)
        .forEach((key, value) -> found.put(key.substring(prefix.length()), value));
    return found;
  }

  private static LogTask.State state(@Nullable ByteString pause, List<StreamBackupError> errors) {
    if (pause == null) {
      return LogTask.State.RUNNING;
    }
    try {
      // Older tools leave the value empty; then only a last error tells why the task is paused.
      boolean failed =
          pause.isEmpty()
              ? !errors.isEmpty()
              : JsonMapper.shared()
                  .readTree(pause.toByteArray())
                  .path("severity")
                  .asString("")
                  .equals(SEVERITY_ERROR);
      return failed ? LogTask.State.FAILED : LogTask.State.PAUSED;
    } catch (JacksonException e) {
      return LogTask.State.PAUSED;
    }
  }

  /** Creates a task that logs all keys, unless one of that name exists. */
  void create(StreamBackupTaskInfo info) {
    LogTaskKeys keys = new LogTaskKeys(info.getName());
    metaStore.commit(
        List.of(new Condition(keys.info(), null)),
        List.of(
            new Delete(keys.pause()),
            new DeletePrefix(keys.checkpointPrefix()),
            new DeletePrefix(keys.storageCheckpointPrefix()),
            new DeletePrefix(keys.lastErrorPrefix()),
            new Put(keys.rangePrefix(), NO_END),
            new Put(keys.info(), info.toByteString())));
  }

  void delete(LogTask task) {
    LogTaskKeys keys = task.keys();
    metaStore.commit(
        List.of(exists(task)),
        List.of(
            new Delete(keys.info()),
            new Delete(keys.pause()),
            new DeletePrefix(keys.rangePrefix()),
            new DeletePrefix(keys.checkpointPrefix()),
            new DeletePrefix(keys.storageCheckpointPrefix()),
            new DeletePrefix(keys.lastErrorPrefix())));
  }

  /**
   * Publishes a checkpoint that external storage already has. Fails if another advancer has moved
   * the global checkpoint since {@code task} was read, so it never goes backwards.
   */
  boolean advance(LogTask task, long storeId, long checkpoint) {
    Put stored = new Put(task.keys().storageCheckpointPrefix() + storeId, encode(checkpoint));
    return tryRaise(task, checkpoint, stored);
  }

  /**
   * Raises only the global checkpoint, as TiDB's advancer does. Gives up after repeated conflicts
   * with other advancers.
   */
  void raiseGlobalCheckpoint(LogTask task, long checkpoint) {
    for (int attempt = 0; attempt < MAX_RAISE_ATTEMPTS; attempt++) {
      LogTask current = reload(task).orElse(null);
      if (current == null || current.resumeTs() >= checkpoint || tryRaise(current, checkpoint)) {
        return;
      }
    }
  }

  private boolean tryRaise(LogTask task, long checkpoint, Edit... others) {
    String key = task.keys().globalCheckpoint();
    long before = task.globalCheckpoint();
    List<Edit> edits = new ArrayList<>(List.of(others));
    edits.addFirst(new Put(key, encode(Math.max(before, checkpoint))));
    return metaStore.commit(
        List.of(exists(task), new Condition(key, before == 0 ? null : encode(before))), edits);
  }

  /**
   * Sets or clears a store's last error. Does nothing if the task is paused, because the existing
   * error explains the pause.
   */
  void setError(LogTask task, long storeId, @Nullable StreamBackupError error) {
    String key = lastErrorKey(task, storeId);
    metaStore.commit(
        List.of(exists(task), new Condition(task.keys().pause(), null)),
        List.of(error == null ? new Delete(key) : new Put(key, error.toByteString())));
  }

  /** Pauses the task on all stores because of an error, in the form that BR displays. */
  void fail(LogTask task, StreamBackupError error) {
    byte[] pause =
        JsonMapper.shared()
            .writeValueAsBytes(
                JsonMapper.shared()
                    .createObjectNode()
                    .put("severity", SEVERITY_ERROR)
                    .put("operation_hostname", "store " + error.getStoreId())
                    .put("operation_pid", 0)
                    .put("operation_time", Instant.ofEpochMilli(error.getHappenAt()).toString())
                    .put(
                        "payload_type", "application/x-protobuf;messagetype=brpb.StreamBackupError")
                    .put("payload", error.toByteArray()));
    metaStore.commit(
        List.of(exists(task)),
        List.of(
            new Put(task.keys().pause(), ByteString.copyFrom(pause)),
            new Put(lastErrorKey(task, error.getStoreId()), error.toByteString())));
  }

  private static Condition exists(LogTask task) {
    return new Condition(task.keys().info(), task.encodedInfo());
  }

  private static String lastErrorKey(LogTask task, long storeId) {
    return task.keys().lastErrorPrefix() + storeId;
  }

  private static ByteString encode(long timestamp) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(timestamp).array());
  }

  private static long decode(ByteString timestamp) {
    if (timestamp.size() != Long.BYTES) {
      throw new LogBackupException(
          LogBackupException.Kind.CORRUPT, "a log backup checkpoint in PD is corrupt");
    }
    return timestamp.asReadOnlyByteBuffer().getLong();
  }

  private static <T> T parse(Parser<T> parser, ByteString value) {
    try {
      return parser.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw LogBackupException.corrupt("a log backup task in PD", e);
    }
  }
}
