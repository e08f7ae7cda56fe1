package io.rutile.cli.backup;

import static io.rutile.cli.testing.OneNode.withRetries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.rutile.backup.coordinator.GrpcClusterClient;
import io.rutile.backup.log.GapStore;
import io.rutile.backup.log.LogArchive;
import io.rutile.backup.log.LogMetaStore;
import io.rutile.backup.log.PdLogMetaStore;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.gap.GapRecord;
import io.rutile.cli.CommandRun;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.MissedChangesException;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.Watch;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.MetaFile;
import io.rutile.proto.backup.RawRange;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a restore is either correct or rejected. The tests share two clusters, and each uses
 * its own key prefix.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RestoreChecksTest {
  private static final String NOT_EMPTY = "the cluster has data in the range of the backup";

  @TempDir static Path directory;

  private static OneNode source;
  private static OneNode target;

  @BeforeAll
  static void start() {
    source = OneNode.start(directory.resolve("source"), Map.of());
    target =
        OneNode.start(
            directory.resolve("target"),
            Map.of("log-backup.max-flush-interval", "1s", "log-backup.min-ts-interval", "200ms"));
  }

  @AfterAll
  static void stop() {
    source.close();
    target.close();
  }

  /** Writes a key, or deletes it if {@code value} is null. */
  private static void write(OneNode cluster, String key, @Nullable String value) {
    long unused =
        withRetries(() -> {
          Transaction transaction = cluster.db().begin();
          if (value == null) {
            transaction.delete(Bytes.of(key));
          } else {
            transaction.put(Bytes.of(key), Bytes.of(value));
          }
          return transaction.commit();
        });
  }

  private static Map<String, String> read(OneNode cluster, String prefix) {
    Rutile client = cluster.db();
    Map<String, String> entries = new TreeMap<>();
    for (KeyValue pair :
        withRetries(() -> client.snapshot().scan(Range.prefix(Bytes.of(prefix))).toList())) {
      entries.put(pair.key().toUtf8(), pair.value().toUtf8());
    }
    return entries;
  }

  private static CommandRun run(OneNode cluster, Object... arguments) {
    return CommandRun.of(
        Stream.concat(Stream.of(arguments), Stream.of("--pd", cluster.endpoint()))
            .map(Object::toString)
            .toArray(String[]::new));
  }

  private static CommandRun tryBackup(OneNode cluster, Path to, String prefix, Object... flags) {
    List<Object> words =
        new ArrayList<>(List.of("backup", to, "--start", Bytes.of(prefix).toHex()));
    words.addAll(List.of("--end", Range.prefix(Bytes.of(prefix)).end().toHex()));
    words.addAll(List.of(flags));
    return run(cluster, words.toArray());
  }

  private static Path backup(String name, String prefix, Object... flags) {
    Path to = directory.resolve(name);
    assertThat(tryBackup(source, to, prefix, flags).err()).isEmpty();
    return to;
  }

  private static void assertFails(CommandRun run, String... words) {
    assertThat(run.err()).contains(words);
    assertThat(run.exitCode()).isOne();
  }

  private static void assertRestores(int keys, CommandRun run) {
    assertThat(run.err()).isEmpty();
    assertThat(run.out()).contains("checksums match", keys + " keys are restored");
  }

  private static void awaitCheckpoint(Path log, long timestamp) {
    try (ObjectStorage storage = Storages.open(StorageUrl.parse(log.toString(), Map.of()))) {
      await()
          .atMost(Duration.ofMinutes(5))
          .until(() -> LogArchive.open(storage).checkpoint() >= timestamp);
    }
  }

  private static BackupMeta meta(Path backup) throws IOException {
    return BackupMeta.parseFrom(Files.readAllBytes(backup.resolve("backupmeta")));
  }

  /** Writes the checkpoint that the first releases left after restoring these ranges. */
  private static void writeOldCheckpoint(Path backup, List<File> done) throws IOException {
    MetaFile.Builder progress = MetaFile.newBuilder().addRawRanges(RawRange.getDefaultInstance());
    done.forEach(file -> progress.addBackupRangesBuilder().setStartKey(file.getStartKey()));
    String name = "checkpoints/restore-" + Long.toUnsignedString(target.pdClient().clusterId());
    Files.write(backup.resolve(name), progress.build().toByteArray());
  }

  @Test
  void restoreIsRejectedIfTargetHasADeleteRecord() {
    write(source, "del1", "v");
    Path backup = backup("del", "del");
    write(source, "del1", null);
    assertFails(run(source, "restore", backup), NOT_EMPTY, "64656C31");
  }

  @Test
  void aLockInTheTargetBlocksRestoreButItsRollbackDoesNot() {
    write(source, "lock1", "v");
    Path backup = backup("lock", "lock");
    long lock = target.lock(Bytes.of("lock1").toByteArray());
    assertFails(run(target, "restore", backup), NOT_EMPTY, "a lock");
    target.rollBack(Bytes.of("lock1").toByteArray(), lock);
    assertRestores(1, run(target, "restore", backup));
    assertThat(read(target, "lock")).isEqualTo(Map.of("lock1", "v"));
  }

  @Test
  void rawDataInTheTargetBlocksRestore() {
    source.raw().put(Bytes.of("raw1"), Bytes.of("v"));
    target.raw().put(Bytes.of("raw2"), Bytes.of("other"));
    assertFails(run(target, "restore", backup("raw", "raw", "--raw")), NOT_EMPTY, "a raw entry");
    assertThat(target.raw().get(Bytes.of("raw1"))).isEmpty();
  }

  @Test
  void aCorruptIncrementStopsTheRestoreBeforeItWrites() throws IOException {
    write(source, "inc1", "old");
    write(source, "inc2", "gone");
    Path full = backup("inc-full", "inc");
    write(source, "inc1", "new");
    write(source, "inc2", null);
    Path increment = backup("inc-next", "inc", "--since", full);
    Path file = increment.resolve(meta(increment).getFiles(0).getName());
    byte[] intact = Files.readAllBytes(file);
    byte[] corrupt = intact.clone();
    corrupt[10] ^= 1;
    Files.write(file, corrupt);
    assertFails(run(target, "restore", full, increment), "is corrupt");
    assertThat(read(target, "inc")).isEmpty();
    Files.write(file, intact);
    assertRestores(1, run(target, "restore", full, increment));
    assertThat(read(target, "inc")).isEqualTo(Map.of("inc1", "new"));
  }

  @Test
  void incrementalBackupRequiresBaseOfSameClusterAndRange() {
    Path base = backup("base", "base");
    Path to = directory.resolve("never");
    assertFails(tryBackup(target, to, "base", "--since", base), "is from cluster");
    assertFails(tryBackup(source, to, "bas", "--since", base), "covers keys");
    assertFails(tryBackup(source, to, "base", "--since", base, "--at", 1), "after the new backup");
    assertThat(to).doesNotExist();
  }

  @Test
  void incrementalBackupIsRejectedAfterIngestOfOlderVersions() {
    write(source, "ing1", "v");
    Path old = backup("ing", "ing");
    Path base = directory.resolve("ing-base");
    assertThat(tryBackup(target, base, "ing").err()).isEmpty();
    Path increment = directory.resolve("ing-increment");
    assertThat(tryBackup(target, increment, "ing", "--since", base).err()).isEmpty();
    assertThat(run(target, "restore", old).err()).isEmpty();

    Path next = directory.resolve("ing-next");
    assertFails(tryBackup(target, next, "ing", "--since", base), "take a full backup");
    assertFails(tryBackup(target, next, "ing", "--since", increment), "name the full backup");
  }

  @Test
  void incrementalBackupIsRejectedAfterRangeDeletion() {
    write(source, "cut1", "v");
    Path base = backup("cut", "cut");
    Path unaffected = backup("uncut", "uncut");
    long before = withRetries(source.db()::timestamp);
    source.destroyRange("cut", "cuu");

    assertFails(
        tryBackup(source, directory.resolve("cut-next"), "cut", "--since", base),
        "a range deletion",
        "take a full backup");
    assertThat(tryBackup(source, directory.resolve("cut-past"), "cut", "--at", before).out())
        .contains("may lack rows");
    backup("uncut-next", "uncut", "--since", unaffected);
    backup("cut-later-next", "cut", "--since", backup("cut-later", "cut"));

    // Delete the gap history: older stores do not record gaps, and PD may lose its data.
    new PdLogMetaStore(source.pdClient())
        .commit(List.of(), List.of(new LogMetaStore.DeletePrefix(GapRecord.HISTORY_PREFIX)));
    assertFails(
        tryBackup(source, directory.resolve("cut-unrecorded"), "cut", "--since", base),
        "have been erased",
        "take a full backup");
  }

  @Test
  void aWrongChecksumFailsTheRestore() throws IOException {
    write(source, "sum1", "v");
    Path backup = backup("sum", "sum");
    BackupMeta.Builder meta = meta(backup).toBuilder();
    meta.getFilesBuilder(0).setCrc64Xor(42);
    Files.write(backup.resolve("backupmeta"), meta.build().toByteArray());
    assertFails(run(target, "restore", backup), "checksum mismatch");
  }

  @Test
  void aRestoreThatFailedHalfwayResumes() throws IOException {
    write(source, "half1", "1");
    write(source, "half2", "2");
    source.splitAt("half2");
    Path backup = backup("half", "half");
    File last =
        meta(backup).getFilesList().stream()
            .filter(file -> file.getStartKey().toStringUtf8().equals("half2"))
            .findAny()
            .orElseThrow();
    Path file = backup.resolve(last.getName());
    byte[] intact = Files.readAllBytes(file);
    Files.write(file, new byte[intact.length]);
    assertFails(
        run(target, "restore", backup, "--skip-file-checksums", "--concurrency=1"),
        "run the command again");
    assertThat(read(target, "half")).containsOnlyKeys("half1");
    Files.write(file, intact);
    assertRestores(2, run(target, "restore", backup));
    assertThat(read(target, "half")).isEqualTo(read(source, "half"));
  }

  @Test
  void staleCheckpointDoesNotSkipDataOrAllowNewerWrites() throws IOException {
    write(source, "stale1", "v");
    Path backup = backup("stale", "stale");
    writeOldCheckpoint(backup, meta(backup).getFilesList());
    assertThat(run(target, "restore", backup).err()).isEmpty();
    assertThat(read(target, "stale")).isEqualTo(Map.of("stale1", "v"));
    write(target, "stale1", null);
    writeOldCheckpoint(backup, List.of());
    assertFails(run(target, "restore", backup), NOT_EMPTY, "newer than the interrupted restore");
  }

  @Test
  void aBackupFromTheFutureOrOfAnotherApiVersionIsRejected() throws IOException {
    Path backup = backup("odd", "odd");
    BackupMeta meta = meta(backup);
    Files.write(
        backup.resolve("backupmeta"),
        meta.toBuilder().setEndVersion(Long.MAX_VALUE).build().toByteArray());
    assertFails(run(target, "restore", backup), "ahead of PD's TSO");
    Files.write(
        backup.resolve("backupmeta"),
        meta.toBuilder().setApiVersion(APIVersion.V2).build().toByteArray());
    assertFails(run(target, "restore", backup), "API version V2");
  }

  /** Here the roles are swapped: the target is logged, and restored into the source. */
  @Test
  void logRestoreIsClippedToTheBackupAndRejectedAcrossAnIngest() throws InterruptedException {
    write(source, "gap1", "v");
    Path ingested = backup("gap", "gap");
    Path log = directory.resolve("log");
    Path clipped = directory.resolve("clip-base");
    Path beforeIngest = directory.resolve("gap-base");
    assertThat(run(target, "log-backup", "start", log).err()).isEmpty();
    assertThat(tryBackup(target, clipped, "clip").err()).isEmpty();
    assertThat(tryBackup(target, beforeIngest, "gap").err()).isEmpty();
    write(target, "clip1", "v".repeat(300));
    write(target, "clipped", "v");
    write(target, "cliq", "outside");
    long beforeRestore = withRetries(target.db()::timestamp);
    assertThat(run(target, "restore", ingested).err()).isEmpty();
    assertEndsOnlyWatchesOnItsKeys(target, beforeRestore, "gap1", "gap2");
    long last = withRetries(target.db()::timestamp);
    awaitCheckpoint(log, last);
    assertThat(run(target, "log-backup", "stop").err()).isEmpty();
    assertFails(run(source, "restore", beforeIngest, "--log", log), "SST ingest");
    long beforeLog = withRetries(source.db()::timestamp);
    assertRestores(2, run(source, "restore", clipped, "--log", log));
    assertThat(read(source, "cli")).isEqualTo(read(target, "clip"));
    assertEndsOnlyWatchesOnItsKeys(source, beforeLog, "clip1", "clj");
  }

  /** Right after a split, PD may still return the region that had the keys before. */
  @Test
  void aLogRestoreWithAStaleRouteLeavesNoGap() {
    byte[] key = KeyCodec.encode(Bytes.of("route1").toByteArray());
    byte[] end = KeyCodec.encode(Bytes.of("route2").toByteArray());
    write(source, "route1", "v");
    try (ChannelPool channels = new ChannelPool(ChannelOptions.of(null))) {
      GrpcClusterClient client =
          new GrpcClusterClient(channels, source.pdClient(), (_, _, _) -> {});
      Region stale = PdClient.await(source.pdClient().scanRegions(key, end, 1)).getFirst().region();
      source.splitAt("route2");
      long before = withRetries(source.db()::timestamp);
      ApplyRequest.Builder request =
          ApplyRequest.newBuilder().setContext(Route.contextOf(stale, stale.getPeers(0)));
      request
          .addMetasBuilder()
          .setStartKey(ByteString.copyFrom(key))
          .setEndKey(ByteString.copyFrom(end));

      boolean rejected = client.apply(request.build()).getStoreError().hasEpochNotMatch();

      assertThat(client.gapsSince(before)).isEmpty();
      assertThat(rejected).isTrue();
    }
  }

  private static void assertEndsOnlyWatchesOnItsKeys(
      OneNode cluster, long fromTs, String restored, String unaffected)
      throws InterruptedException {
    try (Watch ended = cluster.db().watch(Bytes.of(restored), fromTs);
        Watch running = cluster.db().watch(Bytes.of(unaffected), fromTs)) {
      assertThatThrownBy(() -> ended.poll(Duration.ofMinutes(1)))
          .isInstanceOf(MissedChangesException.class);
      write(cluster, unaffected, "v");
      assertThat(running.poll(Duration.ofMinutes(1))).isPresent();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void logRestoreStopsBeforeATransactionThatARangeDeletionTore(boolean erasesPrimary) {
    String prefix = erasesPrimary ? "prim" : "torn";
    Path log = directory.resolve(prefix + "-log");
    Path base = directory.resolve(prefix + "-base");
    assertThat(run(target, "log-backup", "start", log).err()).isEmpty();
    assertThat(tryBackup(target, base, prefix).err()).isEmpty();
    awaitCheckpoint(log, withRetries(target.db()::timestamp));
    long start = withRetries(target.db()::timestamp);
    ByteString primary = ByteString.copyFromUtf8(prefix + 1);
    PrewriteRequest.Builder prewrite =
        PrewriteRequest.newBuilder()
            .setStartVersion(start)
            .setPrimaryLock(primary)
            .setLockTtl(60_000);
    prewrite.addMutationsBuilder().setKey(primary).setValue(primary);
    prewrite.addMutationsBuilder().setKey(ByteString.copyFromUtf8(prefix + 2)).setValue(primary);
    assertThat(
            target
                .send(Bytes.of(prefix + 1), Rpc.PREWRITE, c -> prewrite.setContext(c).build())
                .getErrorsList())
        .isEmpty();
    long committed = withRetries(target.db()::timestamp);
    CommitRequest.Builder commit =
        CommitRequest.newBuilder()
            .setStartVersion(start)
            .setCommitVersion(committed)
            .addKeys(primary);
    assertThat(
            target
                .send(Bytes.of(prefix + 1), Rpc.COMMIT, c -> commit.setContext(c).build())
                .hasError())
        .isFalse();
    String erased = prefix + (erasesPrimary ? 1 : 2);
    target.destroyRange(erased, erased + "z");
    // This is what a reader does with a lock whose primary is gone.
    target.rollBack(Bytes.of(prefix + 2).toByteArray(), start);
    awaitCheckpoint(log, committed);
    assertThat(run(target, "log-backup", "stop").err()).isEmpty();
    CommandRun restore = run(source, "restore", base, "--log", log, "--to", committed);
    assertThat(read(source, prefix)).as(restore.out()).isEmpty();
    assertFails(restore, "a range deletion", "with --to ");
  }

  @Test
  void logRestoreStopsBeforeImportedRowsThatAScanLogged() {
    Path log = directory.resolve("imported-log");
    Path base = directory.resolve("imported-base");
    write(target, "imported1", "old");
    assertThat(run(target, "log-backup", "start", log).err()).isEmpty();
    assertThat(tryBackup(target, base, "imported").err()).isEmpty();
    byte[] locked = Bytes.of("imported2").toByteArray();
    long lockTs = target.lock(locked, Duration.ofMinutes(1)); // holds the checkpoint back
    long importTs = withRetries(target.db()::timestamp);
    long beforeIngest = withRetries(target.db()::timestamp);
    ingest(target, "imported1", importTs);
    target.splitAt("imported2");
    target.rollBack(locked, lockTs);
    awaitCheckpoint(log, withRetries(target.db()::timestamp));
    assertThat(run(target, "log-backup", "stop").err()).isEmpty();

    CommandRun restore = run(source, "restore", base, "--log", log, "--to", beforeIngest);
    assertThat(read(source, "imported")).as(restore.out()).isEmpty();
    assertFails(restore, "an SST ingest", "with --to " + (importTs - 1));
    assertRestores(1, run(source, "restore", base, "--log", log, "--to", importTs - 1));
    assertThat(read(source, "imported")).isEqualTo(Map.of("imported1", "old"));
  }

  @Test
  void logRestoreRefusesABaseThatMayLackErasedRows() {
    Path log = directory.resolve("erased-log");
    Path base = directory.resolve("erased-base");
    write(target, "erased1", "v");
    write(target, "erased2", "v");
    assertThat(run(target, "log-backup", "start", log).err()).isEmpty();
    long backupTs = withRetries(target.db()::timestamp);
    long beforeDeletion = withRetries(target.db()::timestamp);
    awaitCheckpoint(log, beforeDeletion);
    target.destroyRange("erased1", "erased2");
    assertThat(tryBackup(target, base, "erased", "--at", backupTs).err()).isEmpty();
    assertThat(run(target, "log-backup", "stop").err()).isEmpty();

    CommandRun restore = run(source, "restore", base, "--log", log, "--to", beforeDeletion);
    assertThat(read(source, "erased")).as(restore.out()).isEmpty();
    assertFails(restore, "may lack rows", "a range deletion", "use another backup");
    assertThat(run(source, "restore", base).out()).contains("warning: ", "may lack rows");
    assertThat(read(source, "erased")).containsOnlyKeys("erased2");
  }

  @Test
  void backupWarnsOfRowsImportedAfterItsTimestamp() {
    Path base = directory.resolve("overlap-base");
    long importTs = withRetries(target.db()::timestamp);
    long backupTs = withRetries(target.db()::timestamp);
    ingest(target, "overlap1", importTs);
    CommandRun backup = tryBackup(target, base, "overlap", "--at", backupTs);
    CommandRun restore = run(source, "restore", base);

    assertThat(read(source, "overlap")).containsOnlyKeys("overlap1");
    assertThat(backup.out()).contains("warning: ", "may hold part of an SST ingest");
    assertThat(restore.out()).contains("warning: ", "may hold part of an SST ingest");
  }

  /** Imports one row as Lightning does. */
  private static void ingest(OneNode cluster, String key, long commitTs) {
    byte[] encoded = KeyCodec.encode(Bytes.of(key).toByteArray());
    RegionInfo info =
        PdClient.await(cluster.pdClient().scanRegions(encoded, new byte[0], 1)).getFirst();
    Context context =
        Context.newBuilder()
            .setRegionId(info.region().getId())
            .setRegionEpoch(info.region().getRegionEpoch())
            .setPeer(info.region().getPeers(0))
            .build();
    WriteRequest.Builder header = WriteRequest.newBuilder().setContext(context);
    header
        .getMetaBuilder()
        .setUuid(ByteString.copyFrom(new byte[16]))
        .setRegionId(context.getRegionId())
        .setRegionEpoch(context.getRegionEpoch())
        .getRangeBuilder()
        .setStart(ByteString.copyFrom(encoded))
        .setEnd(ByteString.copyFrom(encoded));
    WriteRequest.Builder rows = WriteRequest.newBuilder().setContext(context);
    rows.getBatchBuilder()
        .setCommitTs(commitTs)
        .addPairsBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8("imported"));
    var importer = ImportSSTGrpc.newBlockingV2Stub(cluster.channel());
    try {
      var upload = importer.write();
      upload.write(header.build());
      upload.write(rows.build());
      upload.halfClose();
      MultiIngestRequest request =
          MultiIngestRequest.newBuilder()
              .setContext(context)
              .addAllSsts(upload.read().getMetasList())
              .build();
      assertThat(importer.multiIngest(request).hasError()).isFalse();
    } catch (StatusException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void aRefusedRangeDeletionLeavesNoGap() {
    long before = withRetries(source.db()::timestamp);
    DeleteRangeRequest.Builder request =
        DeleteRangeRequest.newBuilder()
            .setStartKey(ByteString.copyFromUtf8("refused1"))
            .setEndKey(ByteString.copyFromUtf8("refused2"));
    TikvGrpc.TikvBlockingStub store = TikvGrpc.newBlockingStub(source.channel());
    request.getContextBuilder().setRegionId(Long.MAX_VALUE);
    assertThat(store.kvDeleteRange(request.build()).hasRegionError()).isTrue();
    UnsafeDestroyRangeRequest unbounded =
        UnsafeDestroyRangeRequest.newBuilder().setEndKey(request.getEndKey()).build();
    assertThat(store.unsafeDestroyRange(unbounded).getError()).isNotEmpty();

    assertThat(new GapStore(new PdLogMetaStore(source.pdClient())).since(before)).isEmpty();
  }

  @Test
  void theRestorePointNeedsALogAndMustParse() {
    assertFails(run(target, "restore", "any", "--to", "1"), "--to requires --log");
    assertFails(run(target, "restore", "any", "--log", "any", "--to", "yesterday"), "invalid time");
  }

  /** A GC safe point cannot move backwards, so this test runs last. */
  @Test
  @Order(Integer.MAX_VALUE)
  void incrementalBackupAndRestoreAreRejectedBelowGcSafePoint() {
    write(source, "gc1", "v");
    Path full = backup("gc-full", "gc");
    write(source, "gc1", null);
    Path increment = backup("gc-next", "gc", "--since", full);
    for (OneNode cluster : List.of(source, target)) {
      long unused =
          withRetries(() ->
              PdClient.await(
                  cluster.pdClient().tso().thenCompose(cluster.pdClient()::updateGcSafePoint)));
    }
    assertFails(
        tryBackup(source, directory.resolve("gc-late"), "gc", "--since", full), "GC safe point");
    assertFails(run(target, "restore", full, increment), "GC safe point");
    assertThat(run(target, "restore", full).err()).isEmpty();
  }
}
