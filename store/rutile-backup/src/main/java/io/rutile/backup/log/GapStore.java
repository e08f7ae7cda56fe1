package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.LogMetaStore.Condition;
import io.rutile.backup.log.LogMetaStore.Delete;
import io.rutile.backup.log.LogMetaStore.Edit;
import io.rutile.backup.log.LogMetaStore.Put;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.gap.LogGap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Stores records of {@link LogGap}s (changes that bypass CDC and log backup) in PD, so that they
 * survive a store's crash and ingests do not depend on external storage. The history list has all
 * gaps, for watches and incremental backups. Gaps that affect a log backup are also kept in a
 * pending list until they have been copied to its log. Methods block. Stateless.
 */
public record GapStore(LogMetaStore metaStore) {
  static final int MAX_HISTORY_RECORDS = 256;

  /** Half of etcd's limit on the operations of a transaction. */
  private static final int MAX_DELETES = 64;

  private static final Pattern ID = Pattern.compile("\\p{XDigit}{16}");

  private record StoredRecord(String key, ByteString value, GapRecord record) {}

  /**
   * Returns the gaps that end after the timestamp. Old gaps may have been merged, and so be wider
   * than the actual changes.
   */
  public List<LogGap> since(long timestamp) {
    return read(GapRecord.HISTORY_PREFIX).stream()
        .map(stored -> stored.record().gap())
        .filter(gap -> gap.endTs() > timestamp)
        .toList();
  }

  private List<StoredRecord> read(String prefix) {
    List<StoredRecord> records = new ArrayList<>();
    metaStore
        .get(prefix)
        .forEach((key, value) -> {
          String id = key.substring(key.lastIndexOf('/') + 1);
          if (ID.matcher(id).matches()) {
            records.add(
                new StoredRecord(key, value, decode(HexFormat.fromHexDigitsToLong(id), value)));
          }
        });
    return records;
  }

  /**
   * Decodes a record. A corrupt record is treated as the widest gap that it could have described,
   * instead of failing later operations.
   */
  private static GapRecord decode(long id, ByteString value) {
    try {
      List<GapRecord> records = GapRecord.decode(value.toByteArray(), "a gap record");
      return records.size() == 1 ? records.getFirst() : GapRecord.unreadable(id);
    } catch (CorruptionException e) {
      return GapRecord.unreadable(id);
    }
  }

  /** Adds a record to the history, or replaces its earlier version. */
  void put(GapRecord record, boolean pending) {
    metaStore.commit(List.of(), edits(record, pending));
  }

  /** Like {@link #put}, unless the record has been finished, even concurrently. */
  void renew(GapRecord record, boolean pending) {
    for (StoredRecord stored : read(record.key(GapRecord.HISTORY_PREFIX))) {
      if (!stored.record().finished()) {
        metaStore.commit(
            List.of(new Condition(stored.key(), stored.value())), edits(record, pending));
      }
    }
  }

  private static List<Edit> edits(GapRecord record, boolean pending) {
    Edit history = edit(GapRecord.HISTORY_PREFIX, record);
    return pending ? List.of(history, edit(GapRecord.PENDING_PREFIX, record)) : List.of(history);
  }

  private static Edit edit(String prefix, GapRecord record) {
    return new Put(record.key(prefix), ByteString.copyFrom(GapRecord.encode(List.of(record))));
  }

  /** Bounds the history: merges the oldest records of the most frequent kind into one. */
  void compact(LongSupplier timestamps) {
    for (List<StoredRecord> all;
        (all = read(GapRecord.HISTORY_PREFIX)).size() > MAX_HISTORY_RECORDS; ) {
      long now = timestamps.getAsLong();
      List<StoredRecord> oldest =
          Collections.max(
                  all.stream()
                      .collect(
                          Collectors.groupingBy(
                              entry -> entry.record().gap().kind(),
                              TreeMap::new,
                              Collectors.toList()))
                      .values(),
                  Comparator.comparingInt(List::size))
              .stream()
              .filter(entry -> entry.record().isFinal(now))
              .sorted(Comparator.comparingLong(entry -> entry.record().gap().endTs()))
              .limit(MAX_DELETES)
              .toList();
      if (oldest.size() < 2) {
        return;
      }
      LogGap merged =
          oldest.stream().map(entry -> entry.record().gap()).reduce(GapStore::merge).orElseThrow();
      if (!replace(
          oldest, List.of(edit(GapRecord.HISTORY_PREFIX, new GapRecord(now, merged, true))))) {
        return; // Another store is compacting.
      }
    }
  }

  private static LogGap merge(LogGap entry, LogGap second) {
    KeyRange range = entry.range().span(second.range());
    return new LogGap(
        entry.kind(),
        Math.min(entry.beginTs(), second.beginTs()),
        Math.max(entry.endTs(), second.endTs()),
        range);
  }

  /** Copies the pending records to the log, and removes those that are settled. */
  void moveTo(ObjectStorage storage, LongSupplier timestamps) {
    List<StoredRecord> pending = read(GapRecord.PENDING_PREFIX);
    if (!pending.isEmpty()) {
      long now = timestamps.getAsLong();
      write(storage, pending.stream().map(StoredRecord::record).toList(), now);
      pending.stream()
          .filter(entry -> entry.record().isFinal(now))
          .gather(Gatherers.windowFixed(MAX_DELETES))
          .forEach(settled -> replace(settled, List.of()));
    }
  }

  /**
   * Copies the pending records of imports to the log, and leaves them pending.
   *
   * @param copied the IDs to skip: the result of the previous call for this log
   * @return the IDs of the pending imports, which are now all in the log
   */
  Set<Long> copyImports(ObjectStorage storage, Set<Long> copied, LongSupplier timestamps) {
    List<GapRecord> imports =
        read(GapRecord.PENDING_PREFIX).stream()
            .map(StoredRecord::record)
            .filter(record -> record.gap().kind().isImport())
            .toList();
    List<GapRecord> missing =
        imports.stream().filter(record -> !copied.contains(record.id())).toList();
    if (!missing.isEmpty()) {
      write(storage, missing, timestamps.getAsLong());
    }
    return imports.stream().map(GapRecord::id).collect(Collectors.toSet());
  }

  /**
   * Copies past gaps to the log. BR can start a task at a past timestamp, and gaps from before the
   * task existed were not recorded as pending.
   */
  void copyHistory(ObjectStorage storage, long startTs, LongSupplier timestamps) {
    List<GapRecord> missed =
        read(GapRecord.HISTORY_PREFIX).stream()
            .map(entry -> entry.record().forCheckpoint(startTs))
            .filter(record -> record.gap().endTs() > startTs)
            .filter(record -> record.gap().kind() != LogGap.Kind.DROPPED_TABLE)
            .toList();
    if (!missed.isEmpty()) {
      write(storage, missed, timestamps.getAsLong());
    }
  }

  private static void write(ObjectStorage storage, List<GapRecord> records, long now) {
    storage.write(LogLayout.gapFile(now), GapRecord.encode(records));
  }

  /** Atomically replaces the records, unless any has changed. Returns whether it did so. */
  private boolean replace(List<StoredRecord> records, List<Edit> replacement) {
    List<Edit> edits = new ArrayList<>(replacement);
    records.forEach(entry -> edits.add(new Delete(entry.key())));
    return metaStore.commit(
        records.stream().map(entry -> new Condition(entry.key(), entry.value())).toList(), edits);
  }
}
