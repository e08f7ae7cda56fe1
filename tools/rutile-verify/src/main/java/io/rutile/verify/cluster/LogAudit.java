package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.DataFileGroup;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.Metadata;
import io.rutile.proto.logbackuppb.FlushEvent;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import io.rutile.verify.cluster.CommitHistory.Version;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Judges every checkpoint of a log backup: when it was published, each change up to it must already
 * have been in a data file that a stored metadata file names. The audit reads the log as BR does,
 * with a decoder of its own, and numbers uploads and checkpoints in the order in which they happen.
 */
final class LogAudit {
  /**
   * A promise that the log is complete for a range of encoded keys.
   *
   * @param source where BR or TiDB would read it
   * @param flushes metadata files that were stored by then
   */
  private record Checkpoint(String source, long ts, KeyRange range, int flushes) {}

  /** A key of the write or default CF. */
  private record Entry(String key, long ts) {}

  /**
   * @param flush the number of the first metadata file that names it
   */
  private record Logged(byte[] value, int flush) {}

  private static final KeyRange ALL_KEYS = new KeyRange(Bytes.EMPTY, Bytes.EMPTY);

  private final SimBucket bucket;
  private final String folder;
  private final Map<Entry, Logged> writes = new LinkedHashMap<>();
  private final Map<Entry, Logged> values = new HashMap<>();
  private final List<Checkpoint> checkpoints = new ArrayList<>();
  private final List<String> missing = new ArrayList<>();
  private int flushes;
  private long storedCheckpoint;

  LogAudit(SimBucket bucket, String prefix) {
    this.bucket = bucket;
    this.folder = prefix + "/";
  }

  /** An object has become durable. BR takes the largest checkpoint file for the whole cluster's. */
  void onStored(String name, byte[] content) {
    if (name.startsWith(folder + "v1/backupmeta/")) {
      index(content);
    } else if (name.startsWith(folder + "v1/global_checkpoint/") && name.endsWith(".ts")) {
      long ts = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN).getLong();
      storedCheckpoint = Math.max(storedCheckpoint, ts);
      onCheckpoint(name, ts, ALL_KEYS);
    }
  }

  /** A key has been written to PD. BR takes the largest storage checkpoint of any store. */
  void onPublished(String key, ByteString value) {
    if (key.contains("/storage-checkpoint/") || key.endsWith("/central_global")) {
      onCheckpoint(key, value.asReadOnlyByteBuffer().getLong(), ALL_KEYS);
    }
  }

  /** A store has told advancers, such as TiDB's, how far a region is logged. */
  void onFlush(FlushEvent event) {
    KeyRange range =
        new KeyRange(event.getStartKey().toByteArray(), event.getEndKey().toByteArray());
    onCheckpoint("a flush event", event.getCheckpoint(), range);
  }

  private void onCheckpoint(String source, long ts, KeyRange range) {
    checkpoints.add(new Checkpoint(source, ts, range, flushes));
  }

  /** The largest checkpoint that was ever in the storage; 0 for none. */
  long storedCheckpoint() {
    return storedCheckpoint;
  }

  private void index(byte[] content) {
    flushes++;
    Metadata metadata;
    try {
      metadata = Metadata.parseFrom(content);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a metadata file of the log is corrupt", e);
    }
    for (DataFileGroup group : metadata.getFileGroupsList()) {
      byte[] object = bucket.peek(folder + group.getPath());
      if (object == null) {
        missing.add(group.getPath());
      } else {
        group.getDataFilesInfoList().forEach(file -> index(file, object));
      }
    }
  }

  private void index(DataFileInfo file, byte[] object) {
    int offset = Math.toIntExact(file.getRangeOffset());
    byte[] packed = Arrays.copyOfRange(object, offset, offset + (int) file.getRangeLength());
    ByteBuffer events =
        ByteBuffer.wrap(Zstd.decompress(packed, Math.toIntExact(file.getLength())))
            .order(ByteOrder.LITTLE_ENDIAN);
    while (events.hasRemaining()) {
      byte[] key = field(events);
      String userKey = new String(KeyCodec.decode(KeyCodec.truncateTimestamp(key)), UTF_8);
      (file.getCf().equals("write") ? writes : values)
          .putIfAbsent(
              new Entry(userKey, KeyCodec.timestamp(key)), new Logged(field(events), flushes));
    }
  }

  private static byte[] field(ByteBuffer events) {
    byte[] bytes = new byte[events.getInt()];
    events.get(bytes);
    return bytes;
  }

  /**
   * Judges the log against the complete history.
   *
   * @param startTs of the task
   */
  void verify(CommitHistory history, long startTs) {
    require(missing.isEmpty(), "the log named data files before they were stored: " + missing);
    writes.forEach((entry, logged) ->
        require(
            !WriteCodec.decode(logged.value()).type().changesValue()
                || history.version(entry.key(), entry.ts()) != null,
            "the log has " + entry + ", which was never committed"));
    for (Version version : history.changes(startTs, Long.MAX_VALUE)) {
      int needed = flushOf(version);
      byte[] key = KeyCodec.encode(version.key().getBytes(UTF_8));
      for (Checkpoint checkpoint : checkpoints) {
        if (checkpoint.ts() >= version.commitTs()
            && checkpoint.flushes() < needed
            && Bytes.inRange(key, checkpoint.range().start(), checkpoint.range().end())) {
          throw new ClusterViolation(
              Texts.format(
                  "checkpoint %d in %s passed a change that was %s: %s",
                  checkpoint.ts(),
                  checkpoint.source(),
                  needed == Integer.MAX_VALUE ? "never logged" : "not logged yet",
                  version));
        }
      }
    }
  }

  /** The flush from which on the log has a version and its value; the largest int for never. */
  private int flushOf(Version version) {
    Logged record = writes.get(new Entry(version.key(), version.commitTs()));
    if (record == null) {
      return Integer.MAX_VALUE;
    }
    Write write = WriteCodec.decode(record.value());
    int flush = record.flush();
    byte[] value = write.shortValue();
    if (write.type() == WriteType.PUT && value == null) {
      Logged apart = values.get(new Entry(version.key(), write.startTs()));
      if (apart == null) {
        return Integer.MAX_VALUE;
      }
      value = apart.value();
      flush = Math.max(flush, apart.flush());
    }
    require(
        Optional.ofNullable(value).map(bytes -> new String(bytes, UTF_8)).equals(version.value()),
        "the log has another value for " + version);
    return flush;
  }
}
