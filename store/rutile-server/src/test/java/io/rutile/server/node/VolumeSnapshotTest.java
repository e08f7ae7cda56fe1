package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.backup.BackupGrpc;
import io.rutile.proto.backup.CheckAdminRequest;
import io.rutile.proto.backup.CheckAdminResponse;
import io.rutile.proto.backup.PrepareSnapshotBackupEventType;
import io.rutile.proto.backup.PrepareSnapshotBackupRequest;
import io.rutile.proto.backup.PrepareSnapshotBackupRequestType;
import io.rutile.proto.backup.PrepareSnapshotBackupResponse;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.importsstpb.WriteResponse;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.SplitRegionResponse;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Preparing stores for a volume snapshot backup, as a cloud operator does. */
class VolumeSnapshotTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(40);
  private static final long LEASE_SECONDS = 60;

  @TempDir static Path directory;

  private static StoreGroup stores;

  @BeforeAll
  static void start() throws Exception {
    stores = new StoreGroup(directory, 2, Map.of());
  }

  @AfterAll
  static void stop() throws Exception {
    stores.close();
  }

  /** A PrepareSnapshotBackup stream to one store, and its responses. */
  private static final class PrepareStream
      implements StreamObserver<PrepareSnapshotBackupResponse> {
    private final BlockingQueue<PrepareSnapshotBackupResponse> responses =
        new LinkedBlockingQueue<>();
    private final CompletableFuture<Status.Code> end = new CompletableFuture<>();
    private final StreamObserver<PrepareSnapshotBackupRequest> requests;

    PrepareStream(long store) {
      requests = BackupGrpc.newStub(stores.channel(store)).prepareSnapshotBackup(this);
    }

    @Override
    public void onNext(PrepareSnapshotBackupResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      end.complete(Status.fromThrowable(failure).getCode());
    }

    @Override
    public void onCompleted() {
      end.complete(Status.Code.OK);
    }

    private void send(PrepareSnapshotBackupRequest.Builder request) {
      requests.onNext(request.build());
    }

    private PrepareSnapshotBackupResponse next() throws Exception {
      PrepareSnapshotBackupResponse reply = responses.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      assertThat(reply).isNotNull();
      return reply;
    }

    /** Updates the lease, and returns whether there was one before. */
    private boolean updateLease(long seconds) throws Exception {
      send(
          PrepareSnapshotBackupRequest.newBuilder()
              .setTy(PrepareSnapshotBackupRequestType.UpdateLease)
              .setLeaseInSeconds(seconds));
      return result();
    }

    private boolean finish() throws Exception {
      send(
          PrepareSnapshotBackupRequest.newBuilder().setTy(PrepareSnapshotBackupRequestType.Finish));
      boolean held = result();
      assertThat(awaitStatus()).isEqualTo(Status.Code.OK);
      return held;
    }

    private boolean result() throws Exception {
      PrepareSnapshotBackupResponse reply = next();
      assertThat(reply.getTy()).isEqualTo(PrepareSnapshotBackupEventType.UpdateLeaseResult);
      return reply.getLastLeaseIsValid();
    }

    private void awaitApplied(Region region) {
      send(
          PrepareSnapshotBackupRequest.newBuilder()
              .setTy(PrepareSnapshotBackupRequestType.WaitApply)
              .addRegions(region));
    }

    private Status.Code awaitStatus() throws Exception {
      return end.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private static byte[] key(String key) {
    return KeyCodec.encode(key.getBytes(StandardCharsets.UTF_8));
  }

  private static SplitRegionResponse split(String key) {
    return stores
        .tikv(stores.leaderStore(key(key)))
        .splitRegion(
            SplitRegionRequest.newBuilder()
                .setContext(stores.leader(key(key)))
                .addSplitKeys(ByteString.copyFromUtf8(key))
                .build());
  }

  /** Writes a file with one row. */
  private static List<SSTMeta> file(String key) throws Exception {
    Region region = stores.regionOf(key(key)).getRegion();
    ByteString bound = ByteString.copyFrom(key(key));
    WriteRequest head =
        WriteRequest.newBuilder()
            .setMeta(
                SSTMeta.newBuilder()
                    .setUuid(ByteString.copyFromUtf8("sixteen bytes: " + key.charAt(0)))
                    .setRegionId(region.getId())
                    .setRegionEpoch(region.getRegionEpoch())
                    .setRange(Range.newBuilder().setStart(bound).setEnd(bound)))
            .build();
    WriteRequest rows =
        WriteRequest.newBuilder()
            .setBatch(
                WriteBatch.newBuilder()
                    .setCommitTs(stores.pd.timestamp())
                    .addPairs(
                        Pair.newBuilder()
                            .setKey(ByteString.copyFromUtf8(key))
                            .setValue(ByteString.copyFromUtf8("imported"))))
            .build();
    CompletableFuture<WriteResponse> reply = new CompletableFuture<>();
    StreamObserver<WriteRequest> stream =
        ImportSSTGrpc.newStub(stores.channel(stores.leaderStore(key(key))))
            .write(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WriteResponse response) {
                    reply.complete(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    reply.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    stream.onNext(head);
    stream.onNext(rows);
    stream.onCompleted();
    return reply.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).getMetasList();
  }

  private static Error ingest(String key, List<SSTMeta> files) {
    return ImportSSTGrpc.newBlockingStub(stores.channel(stores.leaderStore(key(key))))
        .multiIngest(
            MultiIngestRequest.newBuilder()
                .setContext(stores.leader(key(key)))
                .addAllSsts(files)
                .build())
        .getError();
  }

  private static void assertBusy(Error error) {
    assertThat(error.getServerIsBusy().getBackoffMs())
        .as(error.toString())
        .isBetween(1L, TimeUnit.SECONDS.toMillis(LEASE_SECONDS));
  }

  @Test
  void aLeaseBlocksAdminCommandsAndIngestUntilFinished() throws Exception {
    long leader = stores.leaderStore(key("a"));
    long follower = stores.followerStore(key("a"));
    List<SSTMeta> files = file("f");
    PrepareStream preparation = new PrepareStream(leader);
    assertThat(preparation.updateLease(LEASE_SECONDS)).isFalse();
    assertThat(preparation.updateLease(LEASE_SECONDS)).isTrue();
    assertBusy(split("b").getRegionError());
    assertBusy(ingest("f", files));
    Region region = stores.regionOf(key("a")).getRegion();
    stores.pd.sendOperator(
        region.getId(),
        RegionHeartbeatResponse.newBuilder()
            .setTransferLeader(
                TransferLeader.newBuilder().setPeer(StoreGroup.peerOn(region, follower))));
    byte[] row = "row".getBytes(StandardCharsets.UTF_8);
    stores.commit(row, stores.prewrite(row, "written meanwhile"));
    preparation.awaitApplied(region);
    PrepareSnapshotBackupResponse applied = preparation.next();
    assertThat(applied.getTy()).isEqualTo(PrepareSnapshotBackupEventType.WaitApplyDone);
    assertThat(applied.getRegion()).isEqualTo(region);
    assertThat(applied.hasError()).as(applied.toString()).isFalse();
    preparation.awaitApplied(
        region.toBuilder()
            .setRegionEpoch(region.getRegionEpoch().toBuilder().setConfVer(1))
            .build());
    assertThat(preparation.next().getError().hasEpochNotMatch()).isTrue();
    Iterator<CheckAdminResponse> changes =
        BackupGrpc.newBlockingStub(stores.channel(leader))
            .checkPendingAdminOp(CheckAdminRequest.getDefaultInstance());
    assertThat(changes)
        .toIterable()
        .isNotEmpty()
        .allMatch(change -> !change.hasError() && !change.getHasPendingAdmin());
    assertThat(stores.leaderStore(key("a"))).isEqualTo(leader);
    assertThat(preparation.finish()).isTrue();
    assertThat(split("b").getRegionsCount()).isEqualTo(2);
    await().atMost(TIMEOUT).until(() -> !stores.regionOf(key("g")).getRegion().equals(region));
    List<SSTMeta> again = file("g");
    assertThat(ingest("g", again)).isEqualTo(Error.getDefaultInstance());
  }

  @Test
  void aLeaseExpiresAndANewStreamReplacesTheOld() throws Exception {
    long store = stores.nodes().getFirst().storeId();
    PrepareStream first = new PrepareStream(store);
    assertThat(first.updateLease(1)).isFalse();
    PrepareStream second = new PrepareStream(store);
    assertThat(first.awaitStatus()).isEqualTo(Status.Code.CANCELLED);
    await().atMost(TIMEOUT).until(() -> !split("k").hasRegionError());
    assertThat(second.updateLease(0)).isFalse();
    second.awaitApplied(Region.newBuilder().setId(1).build());
    assertThat(second.awaitStatus()).isEqualTo(Status.Code.FAILED_PRECONDITION);
    PrepareStream third = new PrepareStream(store);
    third.send(
        PrepareSnapshotBackupRequest.newBuilder()
            .setTy(PrepareSnapshotBackupRequestType.UpdateLease)
            .setLeaseInSeconds(-1));
    assertThat(third.awaitStatus()).isEqualTo(Status.Code.INVALID_ARGUMENT);
  }
}
