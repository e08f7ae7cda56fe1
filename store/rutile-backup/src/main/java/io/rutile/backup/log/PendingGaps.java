package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.TaskBoard.Condition;
import io.rutile.backup.log.TaskBoard.Delete;
import io.rutile.backup.log.TaskBoard.Edit;
import io.rutile.backup.log.TaskBoard.Put;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.text.Texts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.LongSupplier;
import java.util.stream.Gatherers;

/**
 * Gaps on their way to the log. They wait in PD, which survives the crash of a store and does not
 * make an ingest depend on external storage. Stateless.
 */
record PendingGaps(TaskBoard board) {
  private static final String PREFIX = "/rutile/log-backup/gaps/";

  /** Half of etcd's limit on the operations of a transaction. */
  private static final int DELETES_MAX = 64;

  void put(GapRecord record) {
    ByteString value = ByteString.copyFrom(GapRecord.encode(List.of(record)));
    board.commit(List.of(), List.of(new Put(PREFIX + Texts.format("%016X", record.id()), value)));
  }

  /** Copies all records to the log, and removes those from PD that will not change any more. */
  void moveTo(ObjectStorage storage, LongSupplier timestamps) {
    SortedMap<String, ByteString> pending = board.get(PREFIX);
    if (pending.isEmpty()) {
      return;
    }
    long now = timestamps.getAsLong();
    List<GapRecord> records = new ArrayList<>();
    List<Map.Entry<String, ByteString>> settled = new ArrayList<>();
    for (Map.Entry<String, ByteString> pair : pending.entrySet()) {
      GapRecord record = GapRecord.decode(pair.getValue().toByteArray(), pair.getKey()).getFirst();
      records.add(record);
      if (record.finished() || record.endTs() < now) {
        settled.add(pair);
      }
    }
    storage.write(LogLayout.gapFile(now), GapRecord.encode(records));
    settled.stream().gather(Gatherers.windowFixed(DELETES_MAX)).forEach(this::removeUnchanged);
  }

  private void removeUnchanged(List<Map.Entry<String, ByteString>> pairs) {
    board.commit(
        pairs.stream().map(pair -> new Condition(pair.getKey(), pair.getValue())).toList(),
        pairs.stream().<Edit>map(pair -> new Delete(pair.getKey())).toList());
  }
}
