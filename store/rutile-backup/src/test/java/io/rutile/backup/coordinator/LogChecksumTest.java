package io.rutile.backup.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.LogArchive;
import io.rutile.backup.log.LogArchive.LogFile;
import io.rutile.backup.log.LogEvent;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.FileType;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.txn.raw.Crc64;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogChecksumTest {
  private static final long BACKUP_TS = 200;
  private static final long RESTORE_TS = 1800;
  private static final KeyRange SPAN = new KeyRange(key(10), key(90));

  private final Map<String, List<LogEvent>> contents = new HashMap<>();

  private static byte[] key(int number) {
    return new byte[] {'k', (byte) number};
  }

  private static LogEvent commit(
      byte[] key, long commitTs, WriteType type, byte @Nullable [] shortValue) {
    Write write = new Write(type, commitTs - 1, shortValue, false, null, LastChange.UNKNOWN, 0);
    return new LogEvent(KeyCodec.encode(key, commitTs), write.encode());
  }

  /** Spreads the events over overlapping files, and duplicates some of the events. */
  private List<LogFile> files(List<LogEvent> events, SplittableRandom random) {
    Map<Integer, List<LogEvent>> byFile = new TreeMap<>();
    for (LogEvent event : events) {
      for (int copies = 1 + random.nextInt(2); copies > 0; copies--) {
        byFile
            .computeIfAbsent(event.key()[1] / 8 + random.nextInt(3), _ -> new ArrayList<>())
            .add(event);
      }
    }
    return byFile.values().stream().map(this::file).toList();
  }

  private LogFile file(List<LogEvent> events) {
    List<byte[]> keys = events.stream().map(LogEvent::key).sorted(Bytes.ORDER).toList();
    String name = "file" + contents.size();
    contents.put(name, events);
    return new LogFile(
        name,
        DataFileInfo.newBuilder()
            .setType(FileType.Put)
            .setStartKey(ByteString.copyFrom(keys.getFirst()))
            .setEndKey(ByteString.copyFrom(keys.getLast()))
            .setMaxTs(
                keys.stream().map(KeyCodec::timestamp).max(Long::compareUnsigned).orElseThrow())
            .build());
  }

  private Checksum compute(List<LogFile> values, List<LogFile> commits, long memoryBytes) {
    RestoreSpec.Log source =
        new RestoreSpec.Log(
            StorageBackend.getDefaultInstance(),
            CipherInfo.getDefaultInstance(),
            OptionalLong.empty());
    LogPlan plan =
        new LogPlan(
            source,
            SPAN,
            BACKUP_TS,
            RESTORE_TS,
            new LogArchive.Window(0, values, commits),
            List.of());
    LogChecksum.Reader reader =
        (file, visitor) -> contents.getOrDefault(file.object(), List.of()).forEach(visitor);
    return new LogChecksum(plan, reader, memoryBytes).compute();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2_000, LogChecksum.MEMORY_BYTES})
  void coversTheNewestCommitOfEachKeyWithAnyBudget(long memoryBytes) {
    SplittableRandom random = new SplittableRandom(3);
    List<LogEvent> commits = new ArrayList<>();
    List<LogEvent> values = new ArrayList<>();
    Map<byte[], byte[]> newest = new TreeMap<>(Bytes.ORDER);
    for (long ts = 4; ts < 2000; ts += 4) {
      byte[] key = key(random.nextInt(100));
      WriteType type =
          List.of(WriteType.PUT, WriteType.PUT, WriteType.DELETE, WriteType.LOCK)
              .get(random.nextInt(4));
      byte[] value = new byte[type == WriteType.PUT ? random.nextInt(500) : 0];
      random.nextBytes(value);
      boolean isLong = value.length > Lock.MAX_SHORT_VALUE_BYTES;
      commits.add(commit(key, ts, type, type == WriteType.PUT && !isLong ? value : null));
      if (isLong) {
        values.add(new LogEvent(KeyCodec.encode(key, ts - 1), value));
      }
      if (type.changesValue()
          && ts > BACKUP_TS
          && ts <= RESTORE_TS
          && Bytes.inRange(key, SPAN.start(), SPAN.end())) {
        newest.put(key, value);
      }
    }
    Checksum expected = Checksum.EMPTY;
    for (Map.Entry<byte[], byte[]> row : newest.entrySet()) {
      byte[] both = Bytes.concat(row.getKey(), row.getValue());
      expected = expected.plus(new Checksum(new Crc64().update(both).value(), 1, both.length));
    }
    assertThat(expected.keys()).isGreaterThan(50);
    assertThat(compute(files(values, random), files(commits, random), memoryBytes))
        .isEqualTo(expected);
  }

  @Test
  void ignoresRawKeysThatTikvLoggedAmongTheValues() {
    LogEvent raw = new LogEvent("raw-key-0001".getBytes(StandardCharsets.UTF_8), new byte[1]);
    LogEvent value = new LogEvent(KeyCodec.encode(key(20), 299), new byte[300]);
    List<LogFile> values = List.of(file(List.of(raw, value)));
    List<LogFile> commits = List.of(file(List.of(commit(key(20), 300, WriteType.PUT, null))));

    assertThat(compute(values, commits, LogChecksum.MEMORY_BYTES).keys()).isOne();
  }

  @Test
  void findsACommitWithoutItsValue() {
    List<LogFile> commits = List.of(file(List.of(commit(key(20), 300, WriteType.PUT, null))));
    assertThatThrownBy(() -> compute(List.of(), commits, LogChecksum.MEMORY_BYTES))
        .hasMessageContaining("lacks the value of key 6B14");
  }

  @Test
  void rejectsACommitWithTwoConflictingValues() {
    byte[] versioned = KeyCodec.encode(key(20), 299);
    List<LogFile> values =
        List.of(
            file(List.of(new LogEvent(versioned, new byte[300]))),
            file(List.of(new LogEvent(versioned, new byte[301]))));
    List<LogFile> asLong = List.of(file(List.of(commit(key(20), 300, WriteType.PUT, null))));
    List<LogFile> asShort =
        List.of(file(List.of(commit(key(20), 300, WriteType.PUT, new byte[1]))));

    assertThatThrownBy(() -> compute(values, asLong, LogChecksum.MEMORY_BYTES))
        .hasMessageContainingAll("two values for key 6B14", "--to 299");
    assertThat(compute(values, asShort, LogChecksum.MEMORY_BYTES).keys()).isOne();
  }
}
