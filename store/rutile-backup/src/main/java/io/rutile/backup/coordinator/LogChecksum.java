package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.LogArchive.LogFile;
import io.rutile.backup.log.LogEvent;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.FileType;
import io.rutile.txn.raw.Crc64;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Computes, from a log, the checksum that an incremental backup from the base backup to the restore
 * point would have. This is the checksum of each key's newest commit in that interval. It also
 * detects commits whose long value (the value in the default CF) is missing from the log, or was
 * logged twice with different contents. The latter is an error, because the restore and the
 * checksum could both pick the wrong value.
 *
 * <p>The files overlap and may contain duplicates, so the newest commits are collected in memory.
 * When they exceed the memory budget, the highest keys are deferred to another pass, which reads
 * only the files that contain such keys. Used once, by one thread.
 */
final class LogChecksum {
  static final long MEMORY_BYTES = 48 << 20;

  /** The heap size of a commit, excluding its key. */
  private static final int COMMIT_OVERHEAD_BYTES = 160;

  /** Streams the events of a file. */
  @FunctionalInterface
  interface Reader {
    void read(LogFile file, Consumer<LogEvent> visitor);
  }

  /**
   * @param rowChecksum the row's checksum, or null until its long value is found
   */
  private record Commit(
      long commitTs, long startTs, boolean hasLongValue, @Nullable Checksum rowChecksum) {}

  private final LogPlan plan;
  private final Reader reader;
  private final long memoryBytes;
  private final Crc64 crc = new Crc64();

  // The newest commit of each key in the current pass.
  private final NavigableMap<byte[], Commit> newest = new TreeMap<>(Bytes.ORDER);
  private byte[] start;
  private byte[] end;
  private long usedBytes;

  LogChecksum(LogPlan plan, Reader reader, long memoryBytes) {
    this.plan = plan;
    this.reader = reader;
    this.memoryBytes = memoryBytes;
    this.start = plan.span().start();
    this.end = plan.span().end();
  }

  Checksum compute() {
    List<LogFile> commits = sortByStartKey(plan.files().commits());
    List<LogFile> values = sortByStartKey(plan.files().values());
    Checksum total = Checksum.EMPTY;
    while (true) {
      read(commits, this::addCommit);
      read(values, this::addValue);
      total = total.plus(sum());
      if (Arrays.equals(end, plan.span().end())) {
        return total;
      }
      start = end;
      end = plan.span().end();
      newest.clear();
      usedBytes = 0;
    }
  }

  /** Sorting by start key lets a pass find its end key early, and skip the files beyond it. */
  private static List<LogFile> sortByStartKey(List<LogFile> files) {
    return files.stream()
        .sorted(
            Comparator.comparing(
                file -> file.info().getStartKey(), ByteString.unsignedLexicographicalComparator()))
        .toList();
  }

  private void read(List<LogFile> files, BiConsumer<byte[], LogEvent> visitor) {
    for (LogFile file : files) {
      if (LogPlan.span(file).overlaps(new KeyRange(start, end))) {
        // Delete events remove only rollback records and the values of aborted transactions.
        boolean isPutFile = file.info().getType() == FileType.Put;
        reader.read(
            file,
            event -> {
              if (KeyCodec.timestamp(event.key()) < 0) {
                return; // A raw key that TiKV has logged.
              }
              byte[] key = LogPlan.userKey(event.key());
              if (isPutFile && event.value().length > 0 && Bytes.inRange(key, start, end)) {
                visitor.accept(key, event);
              }
            });
      }
    }
  }

  private void addCommit(byte[] key, LogEvent event) {
    long commitTs = KeyCodec.timestamp(event.key());
    Commit previous = newest.get(key);
    if (commitTs <= (previous == null ? plan.backupTs() : previous.commitTs())
        || commitTs > plan.restoreTs()) {
      return;
    }
    Write write = WriteCodec.decode(event.value());
    if (!write.type().changesValue()) {
      return;
    }
    byte[] value = write.type() == WriteType.DELETE ? Bytes.EMPTY : write.shortValue();
    newest.put(
        key,
        new Commit(
            commitTs,
            write.startTs(),
            value == null,
            value == null ? null : rowChecksum(key, value)));
    usedBytes += previous == null ? key.length + COMMIT_OVERHEAD_BYTES : 0;
    while (usedBytes > memoryBytes && newest.size() > 1) {
      end = newest.pollLastEntry().getKey();
      usedBytes -= end.length + COMMIT_OVERHEAD_BYTES;
    }
  }

  private void addValue(byte[] key, LogEvent event) {
    Commit commit = newest.get(key);
    if (commit == null
        || !commit.hasLongValue()
        || commit.startTs() != KeyCodec.timestamp(event.key())) {
      return;
    }
    Checksum row = rowChecksum(key, event.value());
    if (commit.rowChecksum() == null) {
      newest.put(key, new Commit(commit.commitTs(), commit.startTs(), true, row));
    } else if (!row.equals(commit.rowChecksum())) {
      throw new BackupException(
          BackupException.Kind.CORRUPT,
          Texts.format(
              "%s has two values for key %s, committed at %s, and cannot tell which is final."
                  + " TiKV, and Rutile up to 0.5.0, log a row that way if it is written twice;"
                  + " restore with --to %d or earlier, or from a backup taken after that commit",
              plan.source(),
              Bytes.hex(key),
              Timestamps.format(commit.commitTs()),
              commit.commitTs() - 1));
    }
  }

  private Checksum rowChecksum(byte[] key, byte[] value) {
    crc.reset();
    return new Checksum(crc.update(key).update(value).value(), 1, key.length + value.length);
  }

  private Checksum sum() {
    Checksum sum = Checksum.EMPTY;
    for (Map.Entry<byte[], Commit> entry : newest.entrySet()) {
      Checksum row = entry.getValue().rowChecksum();
      if (row == null) {
        throw new BackupException(
            BackupException.Kind.CORRUPT,
            Texts.format(
                "%s is incomplete: it lacks the value of key %s, committed at %s",
                plan.source(),
                Bytes.hex(entry.getKey()),
                Timestamps.format(entry.getValue().commitTs())));
      }
      sum = sum.plus(row);
    }
    return sum;
  }
}
