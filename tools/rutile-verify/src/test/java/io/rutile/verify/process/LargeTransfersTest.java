package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.backup.BackupGrpc;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.debugpb.ScanMvccRequest;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.importsstpb.WriteResponse;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitRole;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExtraOp;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests debug scans, CDC, backup and import with large rows and many versions. */
@Tag("night")
class LargeTransfersTest extends LargeRequestsFixture {
  private static final int VERSIONS = 260;

  private static long beforeLoad;

  @BeforeAll
  static void load() {
    beforeLoad = store.timestamp();
    loadRows();
    for (int version = 0; version < VERSIONS; version++) {
      store.put(List.of(HISTORY.start()), BlobTable.row(version, MB));
    }
  }

  @Test
  void debuggingARowWithManyVersions() {
    MvccGetByKeyRequest byKey = MvccGetByKeyRequest.newBuilder().setKey(HISTORY.start()).build();
    concurrently(client ->
        assertThat(
                call(
                        HISTORY,
                        context ->
                            store
                                .tikv()
                                .mvccGetByKey(byKey.toBuilder().setContext(context).build()))
                    .getError())
            .contains(QUOTA));
    ByteString dataKey =
        ByteString.copyFrom(KeyCodec.dataKey(KeyCodec.encode(HISTORY.start().toByteArray())));
    ScanMvccRequest scan = ScanMvccRequest.newBuilder().setFromKey(dataKey).setLimit(1).build();
    assertThatThrownBy(() -> DebugGrpc.newBlockingStub(store.channel()).scanMvcc(scan).next())
        .hasMessageContaining(QUOTA);
    long now = store.timestamp();
    CommitRequest.Builder commitWithoutLock =
        CommitRequest.newBuilder()
            .setStartVersion(now)
            .setCommitVersion(now + 1)
            .addKeys(HISTORY.start())
            .setCommitRole(CommitRole.Secondary);
    assertThat(
            call(
                    HISTORY,
                    context -> store.tikv().kvCommit(commitWithoutLock.setContext(context).build()))
                .getError()
                .hasTxnLockNotFound())
        .isTrue();
  }

  @Test
  void aChangeFeedCatchesUpOnARowWithManyVersions() throws Exception {
    Context region = store.context(HISTORY.start());
    var feed =
        ChangeDataGrpc.newBlockingV2Stub(store.channel())
            .withMaxInboundMessageSize(Integer.MAX_VALUE)
            .eventFeed();
    ChangeDataRequest.Builder register =
        ChangeDataRequest.newBuilder()
            .setRegionId(region.getRegionId())
            .setRegionEpoch(region.getRegionEpoch())
            .setCheckpointTs(beforeLoad)
            .setExtraOp(ExtraOp.ReadOldValue);
    register.getHeaderBuilder().setClusterId(store.pd.clusterId()).setTicdcVersion("8.5.0");
    feed.write(register.setRegister(ChangeDataRequest.Register.getDefaultInstance()).build());
    List<Event.LogType> rows = new ArrayList<>();
    while (!rows.contains(Event.LogType.INITIALIZED)) {
      for (Event event : feed.read().getEventsList()) {
        assertThat(event.hasError()).as("%s", event.getError()).isFalse();
        event.getEntries().getEntriesList().forEach(row -> rows.add(row.getType()));
      }
    }
    feed.cancel("done", null);
    assertThat(rows).filteredOn(Event.LogType.COMMITTED::equals).hasSize(VERSIONS);
  }

  @Test
  void anIncrementalBackupOfLargeRowsAndManyVersions(@TempDir Path directory) throws IOException {
    BackupRequest.Builder request =
        BackupRequest.newBuilder()
            .setClusterId(store.pd.clusterId())
            .setStartKey(LARGE.start())
            .setEndKey(HISTORY.end())
            .setStartVersion(beforeLoad)
            .setEndVersion(store.timestamp())
            .setConcurrency(40);
    request
        .getStorageBackendBuilder()
        .getLocalBuilder()
        .setPath(Files.createDirectory(directory.resolve("backup")).toString());
    List<BackupResponse> ranges = new ArrayList<>();
    BackupGrpc.newBlockingStub(store.channel())
        .backup(request.build())
        .forEachRemaining(ranges::add);
    assertThat(ranges).noneMatch(BackupResponse::hasError);
    assertThat(
            ranges.stream()
                .flatMap(range -> range.getFilesList().stream())
                .mapToLong(file -> file.getTotalBytes())
                .sum())
        .isGreaterThan((long) LARGE_ROWS * MB);
  }

  @Test
  void importsInLargeBatches() {
    concurrently(client -> assertThat(writeSst(client).getMetasList()).isNotEmpty());
  }

  private static WriteResponse writeSst(int client) {
    Context region = store.context(SCRATCH.start());
    var stream = ImportSSTGrpc.newBlockingV2Stub(store.channel()).write();
    SSTMeta.Builder meta =
        SSTMeta.newBuilder()
            .setUuid(ByteString.copyFromUtf8("%16d".formatted(client)))
            .setRegionId(region.getRegionId())
            .setRegionEpoch(region.getRegionEpoch());
    ByteString value = BlobTable.row(client, MB);
    long commitTs = store.timestamp();
    try {
      stream.write(WriteRequest.newBuilder().setMeta(meta).build());
      for (int row = 0; row < 100; row += 10) {
        WriteRequest.Builder batch = WriteRequest.newBuilder();
        SCRATCH
            .keys(row, row + 10)
            .forEach(key ->
                batch
                    .getBatchBuilder()
                    .setCommitTs(commitTs)
                    .addPairsBuilder()
                    .setKey(key)
                    .setValue(value));
        stream.write(batch.build());
      }
      stream.halfClose();
      return stream.read();
    } catch (StatusException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
