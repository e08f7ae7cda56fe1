package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.DataFileGroup;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.Metadata;
import io.rutile.proto.logbackuppb.FlushEvent;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import io.rutile.verify.pairs.History;
import io.rutile.verify.pairs.Version;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Audits every checkpoint of a log backup. When a checkpoint was published, each change up to it
 * must already have been in a data file that a stored metadata file names. The audit reads the log
 * as BR does, with its own decoder, and numbers uploads and checkpoints in order.
 */
final class LogAudit {
  /**
   * A claim that the log is complete for a range of encoded keys.
   *
   * @param source where BR or TiDB would read the checkpoint
   * @param flushes the number of metadata files stored when the checkpoint was published
   * @param publishedTs a timestamp taken when the checkpoint was published
   */
  private record Checkpoint(
      String source, long ts, KeyRange range, int flushes, long publishedTs) {}

  /** A key of the write or default CF. */
  private record Entry(String key, long ts) {}

  /**
   * @param flush the number of the first metadata file that names the entry's data file
   */
  private record LoggedValue(byte[] value, int flush) {}

  private static final KeyRange ALL_KEYS = new KeyRange(Bytes.EMPTY, Bytes.EMPTY);

  private final MovementCluster source;
  private final String folder;
  private final Map<Entry, LoggedValue> writes = new LinkedHashMap<>();
  private final Map<Entry, LoggedValue> values = new HashMap<>();
  private final List<Checkpoint> checkpoints = new ArrayList<>();
  private final Set<Entry> ambiguous = new HashSet<>();
  private final List<String> missing = new ArrayList<>();
  private final List<GapRecord> gaps = new ArrayList<>();
  private int flushes;
  private long storedCheckpoint;

  LogAudit(MovementCluster source, String prefix) {
    this.source = source;
    this.folder = prefix + "/";
  }

  /**
   * Called when an object becomes durable. BR treats the largest checkpoint file as the cluster's
   * checkpoint.
   */
  void onStored(String name, byte[] content) {
    if (name.startsWith(folder + "v1/backupmeta/")) {
      index(content);
    } else if (name.startsWith(folder + "rutile/gaps/")) {
      gaps.addAll(GapRecord.decode(content, name));
    } else if (name.startsWith(folder + "v1/global_checkpoint/") && name.endsWith(".ts")) {
      long ts = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN).getLong();
      storedCheckpoint = Math.max(storedCheckpoint, ts);
      onCheckpoint(name, ts, ALL_KEYS);
    }
  }

  /** Called when a key is written to PD. BR uses the largest storage checkpoint of any store. */
  void onPublished(String key, ByteString value) {
    if (key.contains("/storage-checkpoint/") || key.endsWith("/central_global")) {
      onCheckpoint(key, value.asReadOnlyByteBuffer().getLong(), ALL_KEYS);
    }
  }

  /** Called when a store reports a region's checkpoint to advancers, such as TiDB's. */
  void onFlush(FlushEvent event) {
    KeyRange range =
        new KeyRange(event.getStartKey().toByteArray(), event.getEndKey().toByteArray());
    onCheckpoint("a flush event", event.getCheckpoint(), range);
  }

  private void onCheckpoint(String origin, long ts, KeyRange range) {
    checkpoints.add(new Checkpoint(origin, ts, range, flushes, source.world.placement.timestamp()));
  }

  /** Returns the largest checkpoint ever written to the storage, or 0 if there is none. */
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
      byte[] object = source.bucket.peek(folder + group.getPath());
      if (object == null) {
        missing.add(group.getPath());
      } else {
        group.getDataFilesInfoList().forEach(file -> index(file, object));
      }
    }
  }

  private void index(DataFileInfo file, byte[] object) {
    int offset = Math.toIntExact(file.getRangeOffset());
    byte[] compressed = Arrays.copyOfRange(object, offset, offset + (int) file.getRangeLength());
    ByteBuffer events =
        ByteBuffer.wrap(Zstd.decompress(compressed, Math.toIntExact(file.getLength())))
            .order(ByteOrder.LITTLE_ENDIAN);
    while (events.hasRemaining()) {
      byte[] key = readField(events);
      LoggedValue logged = new LoggedValue(readField(events), flushes);
      if (source.layout.rawTables().stream()
          .anyMatch(raw -> Latin1.text(key).startsWith(raw.prefix()))) {
        continue; // In API V1, a store cannot tell raw keys from long values.
      }
      Entry entry =
          new Entry(
              Latin1.text(KeyCodec.decode(KeyCodec.truncateTimestamp(key))),
              KeyCodec.timestamp(key));
      boolean isWrite = file.getCf().equals("write");
      LoggedValue before = (isWrite ? writes : values).putIfAbsent(entry, logged);
      if (!isWrite && before != null && !Arrays.equals(before.value(), logged.value())) {
        ambiguous.add(entry);
      }
    }
  }

  private static byte[] readField(ByteBuffer events) {
    byte[] bytes = new byte[events.getInt()];
    events.get(bytes);
    return bytes;
  }

  /**
   * Checks the log against the complete history.
   *
   * @param startTs the task's start ts
   */
  void verify(History history, long startTs) {
    require(missing.isEmpty(), "the log named data files before they were stored: " + missing);
    writes.forEach((entry, logged) ->
        require(
            !WriteCodec.decode(logged.value()).type().changesValue()
                || history.versions(entry.key()).containsKey(entry.ts()),
            "the log has " + entry + ", which was never committed"));
    for (Version version : history.commits(startTs, Long.MAX_VALUE)) {
      int requiredFlush = firstFlushContaining(version);
      byte[] key = KeyCodec.encode(Latin1.bytes(version.key()));
      // An erased version can no longer be logged. A restore must then be rejected.
      long erasedTs =
          history.findErasingChange(version).map(Version::fromTs).orElse(Long.MAX_VALUE);
      for (Checkpoint checkpoint : checkpoints) {
        if (checkpoint.ts() >= version.fromTs()
            && checkpoint.flushes() < requiredFlush
            && checkpoint.publishedTs() < erasedTs
            && Bytes.inRange(key, checkpoint.range().start(), checkpoint.range().end())) {
          throw new ClusterViolation(
              Texts.format(
                  "checkpoint %d in %s passed a change that was %s: %s",
                  checkpoint.ts(),
                  checkpoint.source(),
                  requiredFlush == Integer.MAX_VALUE ? "never logged" : "not logged yet",
                  version));
        }
      }
      require(
          requiredFlush != Integer.MAX_VALUE
              || version.fromTs() > storedCheckpoint
              || isInGap(version),
          "LOG_RESTORE would lack an erased change that no gap covers: " + version);
    }
  }

  private boolean isInGap(Version version) {
    return gaps.stream()
        .map(GapRecord::gap)
        .anyMatch(gap -> gap.beginTs() <= version.fromTs() && version.fromTs() <= gap.endTs());
  }

  /**
   * Returns the first flush after which the log has the version and its value, or {@code
   * Integer.MAX_VALUE} if there is none.
   */
  private int firstFlushContaining(Version version) {
    LoggedValue record = writes.get(new Entry(version.key(), version.fromTs()));
    if (record == null) {
      return Integer.MAX_VALUE;
    }
    Write write = WriteCodec.decode(record.value());
    int flush = record.flush();
    byte[] value = write.shortValue();
    if (write.type() == WriteType.PUT && value == null) {
      LoggedValue longValue = values.get(new Entry(version.key(), write.startTs()));
      if (longValue == null) {
        return Integer.MAX_VALUE;
      }
      require(
          !ambiguous.contains(new Entry(version.key(), write.startTs())),
          "the log has two values for " + version);
      value = longValue.value();
      flush = Math.max(flush, longValue.flush());
    }
    require(
        Optional.ofNullable(value).map(Latin1::text).equals(version.value()),
        "the log has the wrong value for " + version);
    return flush;
  }
}
