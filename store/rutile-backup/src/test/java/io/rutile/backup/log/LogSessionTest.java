package io.rutile.backup.log;

import static io.rutile.backup.log.LogFixture.LIMIT_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.StorageException;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.StreamBackupError;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.logbackuppb.RegionIdentity;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the checkpoint never passes a change that is missing from the log, despite failures
 * and region changes.
 */
class LogSessionTest {
  private static final String ROOT = "/tidb/br-stream/";

  private final LogFixture store = new LogFixture();
  private final List<String> written = new ArrayList<>();

  private void write(int keys) {
    for (int i = 0; i < keys; i++) {
      written.add("k" + written.size());
      store.put(written.getLast());
      assertThat(store.log.usedBytes()).isLessThanOrEqualTo(store.log.quotaBytes());
    }
  }

  private void assertCatchesUp() {
    store.round();
    long now = store.round();
    assertThat(store.task().storageCheckpoint()).isEqualTo(now);
    assertThat(store.restorable(store.startTs)).containsExactlyInAnyOrderElementsOf(written);
    assertThat(store.log.usedBytes()).isZero();
    assertThat(store.task().currentErrors()).isEmpty();
  }

  private String errors() {
    store.watch();
    return store.task().currentErrors().stream()
        .map(StreamBackupError::getErrorMessage)
        .toList()
        .toString();
  }

  private Map<String, Double> metrics() {
    Map<String, Double> values = new TreeMap<>();
    store
        .log
        .readings()
        .read((name, _, value) -> values.put(name.replace("tikv_log_backup_", ""), value));
    return values;
  }

  @Test
  void scanCancelledDuringASlowUploadDoesNotAdvanceTheCheckpoint() {
    write(40);
    store.whileScanWaits =
        () -> {
          store.storage.beforeChange =
              name -> {
                store.storage.recover();
                write(40);
              };
          store.flush();
        };
    store.round();
    assertThat(store.task().globalCheckpoint()).isEqualTo(store.startTs);

    store.whileScanWaits = store::flush;
    write(1);
    assertCatchesUp();
  }

  @Test
  void scanOfManyTimesTheQuotaWaitsForFlushes() {
    write(200);
    store.put("huge", (int) LIMIT_BYTES * 5);
    written.add("huge");
    List<Long> held = new ArrayList<>();
    store.whileScanWaits =
        () -> {
          held.add(store.log.usedBytes());
          assertThat(store.cursors.count()).isZero();
          store.flush();
        };

    assertCatchesUp();
    assertThat(held).hasSizeGreaterThan(10);
    assertThat(held).filteredOn(bytes -> bytes > store.log.quotaBytes()).hasSize(1);
  }

  @Test
  void failedFlushIsRetriedAfterItsRegionOverflowedAndMoved() {
    long before = store.round();
    write(3);
    store.storage.failChanges(LogLayout.METADATA, "disk full");
    store.round();
    write(40);
    store.reelect();
    store.round();
    assertThat(store.archive().checkpoint()).isEqualTo(before);
    assertThat(errors()).contains("flush failed: disk full");
    assertThat(metrics()).containsEntry("task_status", 2.0);

    store.storage.recover();
    assertCatchesUp();
    assertThat(store.metaStore.get(ROOT + "last-error/")).isEmpty();
    assertThat(metrics()).containsEntry("task_status", 0.0).containsEntry("observed_region", 1.0);
  }

  @Test
  void regionThatMissedAFlushTriggersAnEarlyFlush() {
    store.round();
    store.reelect();
    store.flush();
    long resolved = store.resolve();

    store.scanAndFlushSoon();
    store.advance();

    assertThat(store.task().globalCheckpoint()).isEqualTo(resolved);
  }

  @Test
  void splitDuringAnUploadLosesNothing() {
    store.round();
    write(3);
    store.storage.beforeChange =
        name -> {
          store.storage.recover();
          write(3);
          store.lead(1, 2, "", "k4");
          store.lead(2, 2, "k4", "");
        };
    store.round();
    assertCatchesUp();
  }

  @Test
  void resolvedTsOfAnEarlierEpochIsIgnored() {
    Region small = store.lead(1, 2, "", "m");
    store.lead(1, 3, "", "");
    store.scan();
    store.log.onResolved(small, store.timestamp());
    store.flush();
    store.advance();
    assertThat(store.task().globalCheckpoint()).isEqualTo(store.startTs);
  }

  @Test
  void valuePrewrittenBeforeTheScanIsLoggedWithItsLaterCommit() {
    long start = store.prewrite("long", new byte[300], 0);
    store.scan();
    store.commit("long", start);
    written.add("long");
    assertCatchesUp();
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1, 2})
  void onlyTheFinalValueOfAPipelinedTransactionIsLogged(int electionAfterStep) {
    long start = store.timestamp();
    List<Runnable> steps =
        List.of(
            () -> store.prewrite("bulk", new byte[301], 1, start),
            () -> store.prewrite("bulk", new byte[302], 2, start),
            () -> store.commit("bulk", start));
    store.round();

    for (int step = 0; step < steps.size(); step++) {
      steps.get(step).run();
      if (step == electionAfterStep) {
        store.reelect();
      }
      store.round();
    }

    written.add("bulk");
    assertCatchesUp();
    assertThat(store.loggedValueSizes()).containsExactly(302);
  }

  @Test
  void checkpointWaitsForTheValueOfAPipelinedCommit() {
    store.round();
    long start = store.prewrite("bulk", new byte[300], 1);
    long open = store.round();
    assertThat(store.archive().checkpoint()).isEqualTo(open);

    store.commit("bulk", start);
    long committed = store.timestamp();
    store.resolve();
    store.flush();
    store.advance();

    assertThat(store.archive().checkpoint()).isLessThan(committed - 1);
    written.add("bulk");
    assertCatchesUp();
  }

  @Test
  void pipelinedCommitThatOvertakesTheScanOfItsLockGetsItsValue() {
    for (int i = 0; i < 40; i++) {
      store.prewrite("a" + i, new byte[300], 0);
    }
    long start = store.prewrite("bulk", new byte[301], 1);
    store.whileScanWaits =
        () -> {
          store.whileScanWaits = store::flush;
          store.flush();
          store.commit("bulk", start);
        };

    store.round();

    written.add("bulk");
    assertCatchesUp();
  }

  @Test
  void entryWithSeveralTransactionsSkipsOnlyPipelinedValues() {
    store.round();
    List<Modify.Put> puts = new ArrayList<>();
    for (int generation = 0; generation < 2; generation++) {
      byte[] key = LogFixture.encode("k" + generation);
      long start = store.timestamp();
      Lock lock = Lock.builder(LockType.PUT, key, start).generation(generation).build();
      puts.add(new Modify.Put(Cf.LOCK, key, lock.encode()));
      puts.add(
          new Modify.Put(
              Cf.DEFAULT, KeyCodec.appendTimestamp(key, start), new byte[300 + generation]));
    }

    store.apply(puts.removeFirst(), puts.toArray(Modify[]::new));
    store.round();

    assertThat(store.loggedValueSizes()).containsExactly(300);
  }

  @Test
  void prewriteThatRepeatsAKeyLogsItsLastValue() {
    store.round();
    byte[] key = KeyCodec.appendTimestamp(LogFixture.encode("k"), store.timestamp());

    store.apply(
        new Modify.Put(Cf.DEFAULT, key, new byte[302]),
        new Modify.Put(Cf.DEFAULT, key, new byte[301]));
    store.round();

    assertThat(store.loggedValueSizes()).containsExactly(301);
  }

  @Test
  void holeInTheRegionListHoldsTheCheckpoint() {
    store.lead(1, 2, "", "g");
    store.lead(2, 2, "g", "p");
    store.lead(3, 2, "p", "");
    store.unknownToPd.add(2L);
    store.advanceClock(Duration.ofMinutes(1));
    store.round();
    assertThat(store.task().globalCheckpoint()).isEqualTo(store.startTs);
    assertThat(errors()).contains("PD has no region before region 3");

    // Regions need not all answer in the same round.
    store.unknownToPd.clear();
    store.unknownToPd.add(3L);
    store.advance();
    assertThat(store.task().globalCheckpoint()).isGreaterThan(store.startTs);
  }

  @Test
  void unreadableRegionHoldsTheCheckpointButNotOtherRegions() {
    store.lead(1, 2, "", "g");
    store.lead(2, 2, "g", "");
    store.unreadable.add(1L);
    write(2);
    long now = store.round();

    RegionIdentity other = RegionIdentity.newBuilder().setId(2).setEpochVersion(2).build();
    assertThat(store.log.checkpoints(List.of(other)).getFirst().getCheckpoint()).isEqualTo(now);
    assertThat(errors()).contains("initial scan failed: region 1: bad block");
    assertThat(metrics()).containsEntry("store_last_checkpoint_region_id", 1.0);
    // BR treats the largest of these as the end of the log.
    assertThat(store.storage.list("v1/global_checkpoint/"))
        .extracting(name ->
            Long.reverseBytes(
                ByteString.copyFrom(store.storage.read(name)).asReadOnlyByteBuffer().getLong()))
        .containsOnly(store.startTs);
    assertThat(store.metaStore.get(ROOT + "storage-checkpoint/").values())
        .extracting(value -> value.asReadOnlyByteBuffer().getLong())
        .containsOnly(store.startTs);

    store.unreadable.clear();
    assertCatchesUp();
  }

  @Test
  void gcIsHeldFromTheStartAndWhileFlushesFail() {
    assertThat(store.serviceSafePoints.values()).containsExactly(store.startTs);
    store.storage.failChanges("", "access denied");
    store.round();
    store.serviceSafePoints.clear();
    store.advanceClock(Duration.ofHours(1));
    store.round();
    assertThat(store.serviceSafePoints.values()).containsExactly(store.startTs);

    store.storage.recover();
    assertCatchesUp();
    assertThat(store.serviceSafePoints.values()).containsExactly(store.task().globalCheckpoint());
    store.admin.stop();
    assertThat(store.serviceSafePoints).isEmpty();
  }

  @Test
  void theCheckpointAdvancesUnderARetentionPolicy() {
    store.storage.enableRetentionPolicy();
    for (int i = 0; i < 3; i++) {
      write(1);
      assertCatchesUp();
    }
    long checkpoint = store.task().storageCheckpoint();
    assertThat(store.serviceSafePoints.values()).containsExactly(checkpoint);

    store.storage.recover();
    LogTruncation.run(store.storage, checkpoint);
    assertThat(store.storage.list("v1/global_checkpoint/central_global_at_")).hasSize(1);
    assertThat(store.archive().checkpoint()).isEqualTo(checkpoint);
    long later = store.round();
    assertThat(store.archive().checkpoint()).isEqualTo(later);
  }

  @Test
  void aTaskUnderAnAzureMasterKeyIsStopped() {
    StreamBackupTaskInfo.Builder task = store.task().info().toBuilder();
    task.getSecurityConfigBuilder()
        .getMasterKeyConfigBuilder()
        .addMasterKeysBuilder()
        .getKmsBuilder()
        .setVendor("azure");
    store.admin.stop();
    new LogTasks(store.metaStore).create(task.build());

    assertThat(errors()).contains("BR cannot restore");
    assertThat(store.task().state()).isEqualTo(LogTask.State.FAILED);
  }

  @Test
  void aTaskInAnArchiveTierIsRejected() {
    store.admin.stop();
    for (String url :
        List.of("azure://c?account-name=a&access-tier=Archive", "s3://b?storage-class=GLACIER")) {
      assertThatThrownBy(() ->
              store.admin.start(
                  7, StorageUrl.parse(url, Map.of()), CipherInfo.getDefaultInstance()))
          .hasMessageContaining("must be able to read its files");
    }
    assertThat(store.serviceSafePoints).isEmpty();
  }

  @Test
  void gcPassingTheStartOfARunningScanStopsTheTask() {
    write(40);
    store.whileScanWaits =
        () -> {
          store.gcSafePoint = store.timestamp();
          store.flush();
        };
    store.round();
    store.round();

    assertThat(store.task().state()).isEqualTo(LogTask.State.FAILED);
    assertThat(store.archive().checkpoint()).isEqualTo(store.startTs);
    assertThat(errors()).contains("has passed the log backup checkpoint");
    assertThat(metrics()).containsEntry("task_status", 2.0).containsEntry("observed_region", 0.0);
  }

  @Test
  void gcUpToACheckpointThatTheStoreHasNotSeenYetIsHarmless() {
    store.scan();
    long reached = store.resolve();
    store.flush();
    store.advance();
    store.reelect();
    store.gcSafePoint = reached;
    write(1);
    assertCatchesUp();
  }

  @Test
  void checkpointsOfAStoppedTaskDoNotCountForItsSuccessor() {
    store.round();
    FakeStorage first = store.storage;
    long end = store.archive().checkpoint();
    store.admin.stop();
    store.startTask();
    write(1);
    store.resolve();
    store.flush();
    store.advance();

    RegionIdentity region = RegionIdentity.newBuilder().setId(1).setEpochVersion(1).build();
    assertThat(store.log.checkpoints(List.of(region)).getFirst().hasErr()).isTrue();
    assertThat(store.task().globalCheckpoint()).isZero();
    assertThat(LogArchive.open(first).checkpoint()).isEqualTo(end);
    store.watch();
    assertThat(store.serviceSafePoints.values()).containsExactly(store.startTs);
    assertCatchesUp();
  }

  @Test
  void advancerDoesNotPublishAfterTheTaskStops() {
    long end = store.round();
    store.resolve();
    store.flush();
    store.afterCheckpointResponse = store.admin::stop;
    store.advance();
    assertThat(store.archive().checkpoint()).isEqualTo(end);
    assertThat(store.metaStore.entries).isEmpty();
  }

  @Test
  void anyStoreAdvancesAnOverdueCheckpointWhileTikvLeadsTheFirstKey() {
    long before = store.round();
    store.leadElsewhere(1);
    store.advanceClock(Duration.ofSeconds(10));
    store.round();
    assertThat(store.task().globalCheckpoint()).isEqualTo(before);

    store.hasTikvStores = true;
    store.advanceClock(Duration.ofSeconds(10));
    long now = store.round();
    assertThat(store.task().globalCheckpoint()).isGreaterThanOrEqualTo(now);
  }

  @Test
  void taskOfAnEarlierReleaseIsPausedWhenTikvJoins() {
    store.metaStore.entries.put(ROOT + "ranges/rutile/", ByteString.EMPTY);
    store.advanceClock(Duration.ofSeconds(10));
    long before = store.round();
    assertThat(store.task().globalCheckpoint()).isEqualTo(before);

    store.hasTikvStores = true;
    store.advanceClock(Duration.ofSeconds(10));
    store.round();
    store.round();

    assertThat(store.task().state()).isEqualTo(LogTask.State.FAILED);
    assertThat(errors()).contains("start a new one");
    assertThat(store.task().globalCheckpoint()).isEqualTo(before);
  }

  @Test
  void taskCoversAllKeysWithAnEndKeyThatTikvUnderstands() {
    assertThat(store.metaStore.entries.get(ROOT + "ranges/rutile/")).startsWith((byte) 0xff);
    assertThat(store.task().ranges()).containsExactly(LogFixture.ALL_KEYS);

    store.metaStore.entries.put(ROOT + "ranges/rutile/", ByteString.EMPTY);
    assertThat(store.task().ranges()).as("as 0.5.0 wrote it").containsExactly(LogFixture.ALL_KEYS);
  }

  @Test
  void slowAdvancerDoesNotLowerTheCheckpoint() {
    store.round();
    LogTask stale = store.task();
    long newest = store.round();

    LogLayout.raiseCheckpoint(store.storage, 9, stale.globalCheckpoint());
    assertThat(new LogTasks(store.metaStore).advance(stale, 9, stale.globalCheckpoint() + 1))
        .isFalse();
    assertThat(store.task().globalCheckpoint()).isEqualTo(newest);
    assertThat(store.archive().checkpoint()).isEqualTo(newest);
  }

  @Test
  void pausedTaskKeepsItsSafePointAndResumesFromItsCheckpoint() {
    long checkpoint = store.round();
    write(2);
    store.metaStore.entries.put(ROOT + "pause/rutile2", ByteString.EMPTY);
    assertThat(store.task().state()).isEqualTo(LogTask.State.RUNNING);
    store.metaStore.entries.put(ROOT + "pause/rutile", ByteString.EMPTY);
    store.watch();
    write(2);
    assertThat(store.serviceSafePoints.values()).containsExactly(checkpoint);
    assertThat(metrics()).containsEntry("task_status", 1.0).containsEntry("heap_memory", 0.0);

    store.metaStore.entries.remove(ROOT + "pause/rutile");
    store.watch();
    assertCatchesUp();
  }

  @Test
  void liveTransactionIsReportedAndAbandonedOneIsResolved() {
    store.round();
    long start = store.prewrite("locked", new byte[300], 0);
    store.advanceClock(Duration.ofMinutes(1));
    store.sweepLocks();
    assertThat(errors()).contains("transaction " + start + " is still open");
    assertThat(store.task().currentErrors()).allMatch(LogTask::isStall);

    store.resolver =
        lock -> {
          written.add(lock.getKey().toStringUtf8());
          store.commit(written.getLast(), lock.getLockVersion());
          return true;
        };
    store.sweepLocks();
    assertThat(written).containsExactly("locked");
    assertCatchesUp();
  }

  @Test
  void errorsDoNotRevealTheSecretKey() {
    store.storage.failChanges("", "signature mismatch for " + LogFixture.SECRET);
    CompletableFuture<String> result = store.log.flushNow();
    store.flush();
    assertThat(List.of(result.join(), errors()))
        .allSatisfy(text ->
            assertThat(text).contains("signature mismatch").doesNotContain(LogFixture.SECRET));
  }

  @Test
  void outageIsNotReportedAgainForEveryRetry() {
    store.storage.beforeChange =
        name -> {
          throw StorageException.invalidRequest(name);
        };
    store.flush();
    String first = errors();
    store.flush();
    assertThat(errors()).contains("flush failed").isEqualTo(first);
    store.advanceClock(Duration.ofMinutes(1));
    store.flush();
    assertThat(errors()).isNotEqualTo(first);
  }

  @Test
  void flushRequestedDuringAFlushWaitsForTheNext() {
    List<CompletableFuture<String>> results = new ArrayList<>();
    store.storage.beforeChange = name -> results.add(store.log.flushNow());
    store.flush();
    assertThat(results.getFirst()).isNotDone();
    store.flush();
    assertThat(results.getFirst()).isCompletedWithValue("");
  }

  @Test
  void flushRequestReportsNoTaskOnlyAfterALaterPoll() {
    store.admin.stop();
    store.watch();
    CompletableFuture<String> idle = store.log.flushNow();
    store.watch();
    assertThat(idle).isCompletedWithValue(LogBackup.NO_TASK);

    List<CompletableFuture<String>> duringPoll = new ArrayList<>();
    store.metaStore.afterRead =
        () -> {
          store.metaStore.afterRead = () -> {};
          store.startTask();
          duringPoll.add(store.log.flushNow());
        };
    store.watch();
    assertThat(duringPoll.getFirst()).isNotDone();
    store.watch();
    store.flush();
    assertThat(duringPoll.getFirst()).isCompletedWithValue("");
  }

  @Test
  void flushRequestFailsIfPdCannotBeAskedForTheTask() {
    store.admin.stop();
    store.watch();
    store.startTask();
    store.metaStore.down = true;
    CompletableFuture<String> result = store.log.flushNow();
    store.watch();
    assertThat(result.getNow("")).contains("PD is down");
  }

  @Test
  void doesNotWriteToAnEmptyMountPoint() {
    store.round();
    Map<String, byte[]> volume = Map.copyOf(store.storage.objects);
    store.storage.objects.clear();
    write(1);
    store.round();
    assertThat(store.storage.objects).isEmpty();
    assertThat(errors()).contains("still mounted");

    store.storage.objects.putAll(volume);
    assertCatchesUp();
  }

  @Test
  void rawKvDataOfApiV1IsSkipped() {
    store.round();
    for (Cf cf : List.of(Cf.DEFAULT, Cf.WRITE)) {
      store.apply(new Modify.Put(cf, "r".getBytes(UTF_8), "P".getBytes(UTF_8)));
      store.apply(
          new Modify.Put(cf, "a raw key that is not encoded".getBytes(UTF_8), "P".getBytes(UTF_8)));
    }
    write(1);
    assertCatchesUp();
  }

  @Test
  void rawKvDataOfApiV2IsSkipped() {
    LogFixture v2 = new LogFixture(APIVersion.V2);
    v2.round();
    v2.apply(
        new Modify.Put(
            Cf.DEFAULT, KeyCodec.encode("r000a".getBytes(UTF_8), v2.timestamp()), new byte[1]));
    assertThat(v2.log.usedBytes()).isZero();
  }
}
