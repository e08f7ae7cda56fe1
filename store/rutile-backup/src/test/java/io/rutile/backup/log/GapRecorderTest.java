package io.rutile.backup.log;

import static io.rutile.backup.log.LogFixture.ALL_KEYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.gap.LogGap;
import io.rutile.engine.api.Cf;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.region.Modify;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GapRecorderTest {
  private final LogFixture store = new LogFixture();
  private final List<LogGap> announced = new ArrayList<>();
  private final GapRecorder recorder =
      new GapRecorder(store.metaStore, store, store, Runnable::run, announced::add);
  private final CompletableFuture<String> ingest = new CompletableFuture<>();

  private CompletableFuture<String> begin() {
    return recorder.run(LogGap.Kind.INGEST, ALL_KEYS, () -> ingest).toCompletableFuture();
  }

  @Test
  void ingestIsAGapOnlyForRestoresThatCrossIt() {
    long before = store.round();
    CompletableFuture<String> result = begin();
    long during = store.round();
    ingest.complete("applied");
    long after = store.timestamp();
    long end = store.round();

    LogArchive log = store.archive();
    assertThat(result).isCompletedWithValue("applied");
    assertThat(log.gaps(before, end)).extracting(LogGap::kind).containsExactly(LogGap.Kind.INGEST);
    assertThat(log.gaps(during, end)).hasSize(1);
    assertThat(log.gaps(store.startTs, before)).isEmpty();
    assertThat(log.gaps(after, end)).isEmpty();
    assertThat(store.metaStore.get(GapRecord.PENDING_PREFIX)).isEmpty();
  }

  /** The rows of a restored backup keep their start ts, like those of any transaction. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ingestBeginsAtItsOldestVersionThatTheLogHas(boolean fromBackup) {
    store.put("b");
    store.round();
    store.put("a");
    long startTs = store.timestamp();
    long importTs = store.timestamp();
    long before = store.timestamp();
    byte[] key = KeyCodec.appendTimestamp(LogFixture.encode("b"), importTs);
    byte[] record = new Write(WriteType.PUT, fromBackup ? startTs : importTs, new byte[1]).encode();
    recorder.runBlocking(
        LogGap.Kind.INGEST,
        KeyRange.withPrefix(LogFixture.encode("b")),
        () -> store.applyUnobserved(new Modify.Put(Cf.WRITE, key, record)));
    assertThat(firstGapBegin(before, ALL_KEYS)).isEmpty();

    store.reelect();
    long end = store.round();

    assertThat(firstGapBegin(end, ALL_KEYS)).contains(importTs);
    assertThat(firstGapBegin(before, ALL_KEYS)).contains(importTs);
    assertThat(firstGapBegin(importTs - 1, ALL_KEYS)).isEmpty();
    assertThat(firstGapBegin(before, new KeyRange(new byte[0], LogFixture.encode("b")))).isEmpty();
  }

  @Test
  void importedRowsDoNotReachTheLogBeforeTheirGap() {
    store.round();
    long importTs = store.timestamp();
    long checkpoint = store.resolve();
    store.flush();
    store.advance(); // The store has not read this checkpoint back, so it scans from the last one.
    byte[] key = KeyCodec.appendTimestamp(LogFixture.encode("b"), importTs);
    byte[] record = new Write(WriteType.PUT, importTs, null).encode();
    recorder.runBlocking(
        LogGap.Kind.INGEST,
        ALL_KEYS,
        () -> {
          store.applyUnobserved(new Modify.Put(Cf.DEFAULT, key, new byte[300]));
          store.applyUnobserved(new Modify.Put(Cf.WRITE, key, record));
        });
    store.reelect();
    store.scan();
    store.flush();

    assertThat(store.archive().checkpoint()).isEqualTo(checkpoint);
    assertThat(store.restorable(store.startTs)).containsExactly("b");
    assertThat(firstGapBegin(checkpoint, ALL_KEYS)).contains(importTs);

    store.flush();
    assertThat(store.storage.list(LogLayout.GAPS)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "t%0000001_i1, t%0000001_i2, true",
    "x001t%0000001_i1, x001t%0000001_i2, true",
    "t%0000001_i1, t%0000001_r1, false",
    "t%0000001_r1, t%0000001_r2, false",
    "t%0000001_i1, t%0000002_i1, false",
    "t%0000001_i1, '', false",
    "ticket-no_i1, ticket-no_i2, false"
  })
  void recognizesTheIngestOfAnIndex(String start, String end, boolean expected) {
    KeyRange range = new KeyRange(tableKey(start), tableKey(end));
    assertThat(new LogGap(LogGap.Kind.INGEST, 1, 2, range).isWithinIndexes()).isEqualTo(expected);
  }

  /** Encodes a key in which {@code %} stands for the first byte of a table ID. */
  private static byte[] tableKey(String text) {
    byte[] key = text.replace('%', (char) 0x80).getBytes(StandardCharsets.ISO_8859_1);
    return text.isEmpty() ? key : KeyCodec.encode(key);
  }

  private Optional<Long> firstGapBegin(long toTs, KeyRange keys) {
    return store
        .archive()
        .firstGap(store.startTs, toTs, keys, CipherInfo.getDefaultInstance())
        .map(LogGap::beginTs);
  }

  @Test
  void corruptTaskDoesNotBlockADeletion() {
    long before = store.round();
    String key = store.task().keys().lastErrorPrefix() + LogFixture.STORE;
    store.metaStore.entries.put(key, ByteString.copyFromUtf8("?"));
    recorder.runBlocking(LogGap.Kind.DELETE_RANGE, ALL_KEYS, () -> {});
    long after = store.timestamp();
    store.metaStore.entries.remove(key);
    long end = store.round();

    assertThat(store.archive().gaps(before, after)).hasSize(1);
    assertThat(store.archive().gaps(after, end)).isEmpty();
  }

  @Test
  void gapLeftByACrashDuringIngestEventuallyEnds() {
    assertThat(begin()).isNotDone();
    long soon = store.round();
    assertThat(store.archive().gaps(store.startTs, soon)).hasSize(1);

    assertThat(history(soon)).hasSize(1);
    store.advanceClock(GapRecord.LEASE);
    long later = store.round();
    assertThat(store.archive().gaps(soon, later)).hasSize(1);
    assertThat(store.archive().gaps(later - 1, later)).isEmpty();
    assertThat(history(later)).isEmpty();
    assertThat(store.metaStore.get(GapRecord.PENDING_PREFIX)).isEmpty();
  }

  @Test
  void checkpointWaitsUntilTheGapIsInTheLog() {
    long before = store.round();
    recorder.runBlocking(LogGap.Kind.DELETE_RANGE, ALL_KEYS, () -> {});
    store.storage.failChanges(LogLayout.GAPS, "access denied");
    store.round();
    assertThat(store.archive().checkpoint()).isEqualTo(before);

    store.storage.recover();
    long end = store.round();
    assertThat(store.archive().gaps(before, end)).hasSize(1);
  }

  @Test
  void taskStartedDuringAnIngestRecordsTheGap() {
    store.admin.stop();
    CompletableFuture<String> result = begin();
    assertThat(store.metaStore.get(GapRecord.PENDING_PREFIX)).isEmpty();
    store.startTask();
    store.watch();
    long backup = store.timestamp();
    ingest.completeExceptionally(new IllegalStateException("undetermined"));

    long end = store.round();
    assertThat(result).isCompletedExceptionally();
    assertThat(store.archive().gaps(backup, end)).hasSize(1);
  }

  @Test
  void writeThatCannotBeRecordedIsRejected() {
    store.metaStore.down = true;
    List<String> applied = new ArrayList<>();
    assertThatThrownBy(
            () -> recorder.runBlocking(LogGap.Kind.LOG_RESTORE, ALL_KEYS, () -> applied.add("a")))
        .isInstanceOfSatisfying(
            RegionErrorException.class, e -> assertThat(e.error().hasServerIsBusy()).isTrue());
    assertThat(applied).isEmpty();
  }

  @Test
  void gapEndsOnceAnUnreachablePdIsBack() {
    List<Runnable> background = new ArrayList<>();
    new GapRecorder(store.metaStore, store, store, background::add, announced::add)
        .runBlocking(LogGap.Kind.INGEST, ALL_KEYS, () -> store.metaStore.down = true);
    store.metaStore.down = false;
    assertThat(history(store.timestamp())).hasSize(1);

    announced.clear();
    background.forEach(Runnable::run);
    assertThat(history(store.timestamp())).isEmpty();
    assertThat(announced).hasSize(1);
  }

  private List<LogGap> history(long since) {
    return recorder.since(since).toCompletableFuture().join();
  }

  @Test
  void slowWriteRenewsItsLease() {
    long deadline = store.monotonicNanos() + 3 * GapRecord.LEASE.toNanos();
    Clock untilDeadline =
        new Clock() {
          @Override
          public long wallMillis() {
            return store.wallMillis();
          }

          @Override
          public long monotonicNanos() {
            return store.monotonicNanos();
          }

          @Override
          public boolean awaitMonotonic(long nanos) {
            store.advanceClock(Duration.ofNanos(nanos - monotonicNanos()));
            return nanos < deadline;
          }
        };
    new GapRecorder(store.metaStore, store, untilDeadline, Runnable::run, _ -> {})
        .runBlocking(
            LogGap.Kind.INGEST,
            ALL_KEYS,
            () -> {
              long backup = store.timestamp();
              long end = store.round();
              assertThat(history(end)).hasSize(1);
              assertThat(store.archive().gaps(backup, end)).hasSize(1);
            });

    assertThat(history(store.timestamp())).isEmpty();
  }

  @Test
  void writeThatOutlivesItsLeaseReopensItsGap() {
    assertThat(begin()).isNotDone();
    store.advanceClock(GapRecord.LEASE.multipliedBy(2));
    long lapsed = store.round();
    announced.clear();
    ingest.complete("applied");

    assertThat(announced).hasSize(1);
    assertThat(history(lapsed)).hasSize(1);
    assertThat(store.archive().gaps(lapsed, store.round())).hasSize(1);
  }

  @Test
  void lateRenewalDoesNotReopenAFinishedGap() {
    GapStore board = new GapStore(store.metaStore);
    GapRecord record = GapRecord.begin(store.timestamp(), LogGap.Kind.INGEST, 1, ALL_KEYS);
    board.put(record, false);
    store.metaStore.afterRead = () -> board.put(record.finishedAt(record.id()), false);
    board.renew(record.renewedAt(store.timestamp()), false);
    store.metaStore.afterRead = () -> {};
    board.renew(record.renewedAt(store.timestamp()), false);

    assertThat(history(store.timestamp())).isEmpty();
  }

  @Test
  void deletionWaitsForTheLogSoThatItCanBeUndone() {
    store.round();
    store.put("a");
    long before = store.timestamp();
    recorder.runBlocking(LogGap.Kind.DELETE_RANGE, ALL_KEYS, () -> {});
    long after = store.timestamp();
    store.reelect();
    long end = store.round();

    assertThat(store.restorable(store.startTs)).containsExactly("a");
    assertThat(store.archive().gaps(store.startTs, before)).isEmpty();
    assertThat(store.archive().gaps(before, after)).hasSize(1);
    assertThat(store.archive().gaps(after, end)).isEmpty();
  }

  @Test
  void deletionGapBeginsAtTheCheckpointIfTheLogCannotCatchUp() {
    long checkpoint = store.round();
    store.put("a");
    store.storage.failChanges("v1/", "access denied");
    recorder.runBlocking(LogGap.Kind.DELETE_RANGE, ALL_KEYS, () -> {});
    store.storage.recover();
    long end = store.round();

    assertThat(store.archive().gaps(store.startTs, end))
        .extracting(LogGap::beginTs)
        .containsExactly(checkpoint + 1);
  }

  @Test
  void onlyTheFirstOfSeveralDeletionsFlushesTheLog() {
    long checkpoint = store.round();
    recorder.runBlocking(LogGap.Kind.INGEST, ALL_KEYS, () -> {});
    recorder.runBlocking(LogGap.Kind.DROPPED_TABLE, ALL_KEYS, () -> {});
    assertThat(store.task().globalCheckpoint()).isEqualTo(checkpoint);

    recorder.runBlocking(LogGap.Kind.DELETE_RANGE, ALL_KEYS, () -> {});
    long caughtUp = store.task().globalCheckpoint();
    recorder.runBlocking(LogGap.Kind.DELETE_RANGE, ALL_KEYS, () -> {});
    assertThat(store.task().globalCheckpoint()).isEqualTo(caughtUp).isGreaterThan(checkpoint);

    store.advanceClock(Duration.ofSeconds(10));
    recorder.runBlocking(LogGap.Kind.DELETE_RANGE, ALL_KEYS, () -> {});
    assertThat(store.task().globalCheckpoint()).isGreaterThan(caughtUp);
  }

  @Test
  void taskThatStartsBeforeAPastDeletionHasAGapFromItsStart() {
    var past = store.task().info();
    store.admin.stop();
    recorder.runBlocking(LogGap.Kind.DELETE_RANGE, ALL_KEYS, () -> {});

    new LogTasks(store.metaStore).create(past);
    long end = store.round();

    assertThat(store.archive().gaps(store.startTs, end))
        .extracting(LogGap::beginTs)
        .containsExactly(store.startTs + 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{", "null", "[]", "[null]", "[{}]"})
  void corruptRecordIsAGapOfAllKeysThatEnds(String value) {
    long before = store.round();
    GapRecord record = GapRecord.begin(store.timestamp(), LogGap.Kind.INGEST, before, ALL_KEYS);
    for (String prefix : List.of(GapRecord.HISTORY_PREFIX, GapRecord.PENDING_PREFIX)) {
      store.metaStore.entries.put(record.key(prefix), ByteString.copyFromUtf8(value));
      store.metaStore.entries.put(prefix + "stray", ByteString.copyFromUtf8(value));
    }
    store.advanceClock(Duration.ofMinutes(11));
    long end = store.round();

    assertThat(history(before)).extracting(LogGap::kind).containsExactly(LogGap.Kind.UNKNOWN);
    assertThat(history(end)).isEmpty();
    assertThat(store.archive().checkpoint()).isEqualTo(end);
    assertThat(store.archive().gaps(before, end)).hasSize(1);
  }

  @Test
  void taskThatStartsInThePastLearnsOfEarlierGaps() {
    var past = store.task().info();
    store.admin.stop();
    recorder.runBlocking(LogGap.Kind.INGEST, ALL_KEYS, () -> {});
    recorder.runBlocking(LogGap.Kind.DROPPED_TABLE, ALL_KEYS, () -> {});

    new LogTasks(store.metaStore).create(past);
    long end = store.round();

    assertThat(store.archive().gaps(store.startTs, end))
        .extracting(LogGap::kind)
        .containsExactly(LogGap.Kind.INGEST);
  }

  @Test
  void lateCommitIsAGapFromItsCommitTs() {
    long commitTs = store.timestamp();
    long resolved = store.round();

    recorder.onLateCommit(ALL_KEYS, commitTs);
    store.round();

    assertThat(history(resolved)).extracting(LogGap::kind).containsExactly(LogGap.Kind.LATE_COMMIT);
    assertThat(store.archive().gaps(store.startTs, commitTs)).hasSize(1);
    assertThat(store.archive().gaps(store.startTs, commitTs - 1)).isEmpty();
  }

  @Test
  void historyIsBoundedAndCoversEveryGap() {
    store.admin.stop();
    List<LogGap> written = new ArrayList<>();
    for (int i = 0; i < 2 * GapStore.MAX_HISTORY_RECORDS; i++) {
      LogGap.Kind kind = i == 3 ? LogGap.Kind.DELETE_RANGE : LogGap.Kind.INGEST;
      KeyRange range = KeyRange.withPrefix(LogFixture.encode(String.valueOf(i).repeat(100)));
      long before = store.timestamp();
      recorder.runBlocking(kind, range, () -> {});
      written.add(new LogGap(kind, before, before, range));
    }

    List<LogGap> history = history(0);
    assertThat(history).hasSizeLessThan(GapStore.MAX_HISTORY_RECORDS + 32);
    for (LogGap gap : written) {
      assertThat(
              history.stream()
                  .anyMatch(kept ->
                      kept.kind() == gap.kind()
                          && kept.endTs() > gap.endTs()
                          && kept.range().span(gap.range()).equals(kept.range())))
          .as("%s is covered", gap)
          .isTrue();
    }
    assertThat(history(store.timestamp())).isEmpty();
  }

  @Test
  void recordFormatIsCompatibleWithEarlierReleases() {
    String old =
        """
        [{"id":5,"kind":"DELETE_RANGE","beginTs":3,"endTs":7,"finished":true,"startKey":"61","endKey":""}]\
        """;
    KeyRange range = new KeyRange(new byte[] {'a'}, new byte[0]);
    List<GapRecord> recovery =
        List.of(GapRecord.begin(5, LogGap.Kind.UNSAFE_RECOVERY, 3, range).finishedAt(7));

    assertThat(GapRecord.decode(old.getBytes(StandardCharsets.UTF_8), "old"))
        .containsExactly(new GapRecord(5, new LogGap(LogGap.Kind.DELETE_RANGE, 3, 7, range), true));
    assertThat(GapRecord.encode(recovery))
        .asString()
        .isEqualTo(old.replace("\"beginTs", "\"cause\":\"UNSAFE_RECOVERY\",\"beginTs"));
    assertThat(GapRecord.decode(GapRecord.encode(recovery), "new")).isEqualTo(recovery);
  }
}
