package io.rutile.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.backup.BackupGrpc;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.Noop;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.FlushResponse;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.proto.tipb.ChecksumResponse;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests GC without TiDB, from PD's retention setting to the store's rejection of old timestamps.
 */
@Tag("night")
class RetentionTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int CHECKSUM = 105;

  private Router router;

  @Test
  void pdResolvesOldLocksAndStoresRejectOldTransactions() throws IOException, InterruptedException {
    try (RutileCluster cluster = RutileCluster.start(1);
        Rutile db = Rutile.connect(cluster.pdEndpoint());
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        PdClient pd =
            GrpcPdClient.connect(
                channels, List.of(cluster.pdEndpoint()), Clock.system(), TIMEOUT)) {
      router = new Router(new Cluster(channels, pd, Clock.system()), Keyspace.TXN_V1);
      db.update(txn -> txn.put(Bytes.of("kept"), Bytes.of("value")));
      long abandonedTs = db.timestamp();
      assertThat(prewrite("abandoned", abandonedTs, 1).getErrorsList()).isEmpty();
      long twoDays = TimeStamp.compose(Duration.ofDays(2).toMillis(), 0);
      long month = Duration.ofDays(30).toMillis();
      assertThat(prewrite("overdue", abandonedTs - twoDays, month).getErrorsList()).isEmpty();
      db.timestamp(); // Stores still serve the timestamp just below the safe point.
      long runningTs = db.timestamp();
      assertThat(prewrite("running", runningTs, Duration.ofHours(1).toMillis()).getErrorsList())
          .isEmpty();

      assertThat(setRetention(cluster, "1s")).isEqualTo(400);
      assertThat(setRetention(cluster, "10s")).isEqualTo(200);

      await().atMost(TIMEOUT).until(() -> PdClient.await(pd.getGcSafePoint()) == runningTs);
      await().atMost(TIMEOUT).until(() -> get("kept", abandonedTs).hasError());
      assertThat(get("kept", abandonedTs).getError().getAbort())
          .contains("below the GC safe point");
      assertThat(prewrite("late", abandonedTs, 1).getErrors(0).getAbort())
          .contains("below the GC safe point");
      assertThat(flush(channels, cluster, abandonedTs).getErrors(0).getAbort())
          .contains("below the GC safe point");
      assertThat(checksum(channels, cluster, abandonedTs).getOtherError())
          .contains("below the GC safe point");
      assertThat(
              ChecksumResponse.parseFrom(checksum(channels, cluster, runningTs).getData())
                  .getTotalKvs())
          .isOne();
      assertThat(backupErrors(channels, cluster, 0, abandonedTs))
          .anyMatch(error -> error.contains("below the GC safe point"));
      assertThat(backupErrors(channels, cluster, abandonedTs, runningTs))
          .anyMatch(error -> error.contains("below the GC safe point"));
      assertThat(get("overdue", db.timestamp()).getNotFound()).isTrue();
      assertThat(get("kept", runningTs).getValue().toStringUtf8()).isEqualTo("value");
      assertThat(get("abandoned", db.timestamp()).getNotFound()).isTrue();
      assertThat(get("running", db.timestamp()).getError().hasLocked()).isTrue();

      assertThat(setRetention(cluster, "0s")).isEqualTo(200);
      await().atMost(TIMEOUT).until(() -> !get("kept", abandonedTs).hasError());
    }
  }

  private GetResponse get(String key, long timestamp) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    GetRequest.Builder request = GetRequest.newBuilder().setKey(bytes).setVersion(timestamp);
    return Futures.await(
        router.send(
            bytes.toByteArray(),
            Rpc.GET,
            context -> request.setContext(context).build(),
            router.backoff(TIMEOUT)));
  }

  private PrewriteResponse prewrite(String key, long startTs, long ttlMillis) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .addMutations(Mutation.newBuilder().setKey(bytes).setValue(bytes))
            .setPrimaryLock(bytes)
            .setStartVersion(startTs)
            .setLockTtl(ttlMillis);
    return Futures.await(
        router.send(
            bytes.toByteArray(),
            Rpc.PREWRITE,
            context -> request.setContext(context).build(),
            router.backoff(TIMEOUT)));
  }

  private FlushResponse flush(ChannelPool channels, RutileCluster cluster, long startTs) {
    ByteString key = ByteString.copyFromUtf8("late");
    Route route =
        Futures.await(router.regions().locate(key.toByteArray(), router.backoff(TIMEOUT)));
    return TikvGrpc.newBlockingStub(channels.channel(cluster.storeAddresses().getFirst()))
        .kvFlush(
            FlushRequest.newBuilder()
                .setContext(route.context())
                .addMutations(Mutation.newBuilder().setKey(key).setValue(key))
                .setPrimaryKey(key)
                .setStartTs(startTs)
                .setMinCommitTs(startTs + 1)
                .setGeneration(1)
                .build());
  }

  private Response checksum(ChannelPool channels, RutileCluster cluster, long startTs) {
    ByteString start = ByteString.copyFromUtf8("k");
    Route route =
        Futures.await(router.regions().locate(start.toByteArray(), router.backoff(TIMEOUT)));
    Request.Builder request =
        Request.newBuilder().setContext(route.context()).setTp(CHECKSUM).setStartTs(startTs);
    request.addRangesBuilder().setStart(start).setEnd(ByteString.copyFromUtf8("l"));
    return TikvGrpc.newBlockingStub(channels.channel(cluster.storeAddresses().getFirst()))
        .coprocessor(request.build());
  }

  private static List<String> backupErrors(
      ChannelPool channels, RutileCluster cluster, long sinceTs, long backupTs) {
    BackupRequest request =
        BackupRequest.newBuilder()
            .setEndKey(ByteString.copyFromUtf8("l"))
            .setStartVersion(sinceTs)
            .setEndVersion(backupTs)
            .setStorageBackend(StorageBackend.newBuilder().setNoop(Noop.getDefaultInstance()))
            .build();
    List<String> errors = new ArrayList<>();
    BackupGrpc.newBlockingStub(channels.channel(cluster.storeAddresses().getFirst()))
        .backup(request)
        .forEachRemaining(response -> errors.add(response.getError().getMsg()));
    return errors;
  }

  private static int setRetention(RutileCluster cluster, String retention)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + cluster.pdEndpoint() + "/pd/api/v1/config"))
            .POST(HttpRequest.BodyPublishers.ofString("{\"gc.retention\": \"" + retention + "\"}"))
            .build();
    try (HttpClient http = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build()) {
      return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }
  }
}
