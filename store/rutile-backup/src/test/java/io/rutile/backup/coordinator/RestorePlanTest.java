package io.rutile.backup.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.backup.coordinator.BackupException.Kind;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.RawRange;
import io.rutile.proto.backup.StorageBackend;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Validation of a restore's inputs against each other. Timestamps are small numbers. */
class RestorePlanTest {
  private static final long CLUSTER = 7;

  @TempDir Path directory;

  private int backendCount;

  private static BackupMeta.Builder txn(long baseTs, long backupTs) {
    return BackupMeta.newBuilder()
        .setClusterId(CLUSTER)
        .setIsTxnKv(true)
        .setStartVersion(baseTs)
        .setEndVersion(backupTs);
  }

  private static BackupMeta.Builder raw(String start, String end) {
    return BackupMeta.newBuilder()
        .setClusterId(CLUSTER)
        .setIsRawKv(true)
        .addRawRanges(range(start, end));
  }

  private static RawRange.Builder range(String start, String end) {
    return RawRange.newBuilder()
        .setStartKey(ByteString.copyFromUtf8(start))
        .setEndKey(ByteString.copyFromUtf8(end));
  }

  private StorageBackend store(BackupMeta.Builder meta) {
    StorageBackend backend =
        StorageUrl.parse(directory.resolve("s" + backendCount++).toString(), Map.of());
    put(backend, "backupmeta", meta.build().toByteArray());
    return backend;
  }

  private static void put(StorageBackend backend, String name, byte[] content) {
    try (ObjectStorage storage = Storages.create(backend)) {
      storage.write(name, content);
    }
  }

  private StorageBackend log(long cluster, long start, long checkpoint) {
    StorageBackend log =
        store(BackupMeta.newBuilder().setClusterId(cluster).setStartVersion(start));
    put(
        log,
        "v1/global_checkpoint/central_global.ts",
        ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN).putLong(checkpoint).array());
    return log;
  }

  private RestoreSpec chain(BackupMeta.Builder... backups) {
    return spec(Stream.of(backups).map(this::store).toList());
  }

  private static RestoreSpec spec(List<StorageBackend> backups) {
    return new RestoreSpec(backups, CipherInfo.getDefaultInstance(), Optional.empty(), 1, true);
  }

  private static RestoreSpec withLog(RestoreSpec base, StorageBackend storage, OptionalLong ts) {
    var log = new RestoreSpec.Log(storage, base.cipher(), ts);
    return new RestoreSpec(base.backups(), base.cipher(), Optional.of(log), 1, true);
  }

  private static RestorePlan plan(RestoreSpec spec) {
    return RestorePlan.of(spec, StorageOpener.REAL);
  }

  private static void assertRejected(RestoreSpec spec, Kind kind, String expectedMessage) {
    assertThatThrownBy(() -> plan(spec))
        .hasMessageContaining(expectedMessage)
        .isInstanceOfSatisfying(BackupException.class, e -> assertThat(e.kind()).isEqualTo(kind));
  }

  @Test
  void backupsMustFormAChain() {
    assertThat(plan(chain(txn(0, 10), txn(10, 20), txn(20, 30))).restoreTs()).isEqualTo(30);
    assertRejected(chain(txn(10, 20)), Kind.INCOMPATIBLE, "is incremental");
    assertRejected(chain(txn(0, 10), txn(0, 20)), Kind.INCOMPATIBLE, "must come first");
    assertRejected(chain(txn(0, 10), txn(20, 30)), Kind.INCOMPATIBLE, "holds the changes since");
    assertRejected(chain(txn(0, 10), txn(10, 5)), Kind.INCOMPATIBLE, "is older than");
    assertRejected(chain(txn(0, 10), txn(10, 20).setClusterId(8)), Kind.INCOMPATIBLE, "cluster 8");
    assertRejected(
        chain(txn(0, 10), txn(10, 20).addRawRanges(range("a", "b"))),
        Kind.INCOMPATIBLE,
        "covers keys");
    assertRejected(chain(txn(0, 10).setIsTxnKv(false)), Kind.INCOMPATIBLE, "with BR");
  }

  @Test
  void rawBackupCombinesOnlyWithDisjointRawBackups() {
    assertThat(plan(chain(raw("a", "b"), raw("b", ""))).fullBackups()).hasSize(2);
    assertRejected(chain(raw("a", "c"), raw("b", "")), Kind.INCOMPATIBLE, "overlap");
    assertRejected(chain(raw("a", "b"), txn(0, 10)), Kind.INCOMPATIBLE, "raw and transactional");
    assertRejected(
        withLog(chain(raw("a", "b")), log(CLUSTER, 1, 30), OptionalLong.empty()),
        Kind.INCOMPATIBLE,
        "is a raw backup");
  }

  @Test
  void theLogMustReachFromTheBackupToTheRestorePoint() {
    RestoreSpec base = chain(txn(0, 10));
    OptionalLong latest = OptionalLong.empty();
    StorageBackend log = log(CLUSTER, 5, 30);
    assertThat(plan(withLog(base, log, latest)).restoreTs()).isEqualTo(30);
    assertThat(plan(withLog(base, log, OptionalLong.of(10))).restoreTs()).isEqualTo(10);
    assertRejected(withLog(base, log, OptionalLong.of(31)), Kind.BEYOND_CHECKPOINT, "only up to");
    assertRejected(withLog(base, log, OptionalLong.of(9)), Kind.INCOMPATIBLE, "is before");
    assertRejected(withLog(base, log(CLUSTER, 5, 9), latest), Kind.BEYOND_CHECKPOINT, "only up to");
    assertRejected(withLog(base, log(CLUSTER, 11, 30), latest), Kind.LOG_TRUNCATED, "starts at");
    assertRejected(withLog(base, log(8, 5, 30), latest), Kind.INCOMPATIBLE, "cluster 8");
    put(log, "v1_stream_trancate_safepoint.txt", "11".getBytes(StandardCharsets.UTF_8));
    assertRejected(withLog(base, log, latest), Kind.LOG_TRUNCATED, "is truncated until");
  }

  @Test
  void aLogAndABackupCannotBeSwapped() {
    assertRejected(spec(List.of(log(CLUSTER, 5, 30))), Kind.INVALID_ARGUMENT, "log backup");
    assertRejected(
        withLog(chain(txn(0, 10)), store(txn(0, 5)), OptionalLong.empty()),
        Kind.INVALID_ARGUMENT,
        "not a log");
  }

  @Test
  void emptyMetadataIsCorrupt() {
    assertRejected(chain(BackupMeta.newBuilder()), Kind.CORRUPT, "backupmeta");
  }
}
