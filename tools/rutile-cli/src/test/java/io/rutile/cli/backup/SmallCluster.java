package io.rutile.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.error.ErrorCategory;
import io.rutile.client.ClientOptions;
import io.rutile.client.ConflictException;
import io.rutile.client.RawKv;
import io.rutile.client.Rutile;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.server.node.LocalStore;
import io.rutile.server.node.StoreNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** One PD and one store in this process, with clients. */
public final class SmallCluster implements AutoCloseable {
  private final PdServer pd;
  private final StoreNode store;
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final PdClient client;
  private final Rutile db;

  public SmallCluster(Path directory, Map<String, String> items) {
    pd = PdServer.start(PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", 0));
    store =
        new LocalStore(directory.resolve("store"))
            .pd(endpoint())
            .set("server.status-addr", "")
            .setAll(items)
            .startEmbedded((reason, cause) -> {
              throw new AssertionError(reason, cause);
            });
    client =
        GrpcPdClient.connect(channels, List.of(endpoint()), Clock.system(), Duration.ofMinutes(5));
    db =
        Rutile.connect(endpoint(), ClientOptions.DEFAULT.withConnectTimeout(Duration.ofMinutes(5)));
  }

  /** Clients give up after some seconds, in which a busy machine may do nothing. */
  static <T> T patiently(Supplier<T> work) {
    while (true) {
      try {
        return work.get();
      } catch (ConflictException | UnavailableException | UndeterminedException e) {
        // The work is repeated.
      } catch (PdException e) {
        if (e.category() != ErrorCategory.RETRY_LATER) {
          throw e;
        }
      }
    }
  }

  public String endpoint() {
    return pd.clientUrl().replace("http://", "");
  }

  Rutile db() {
    return db;
  }

  RawKv raw() {
    return db.raw();
  }

  PdClient pd() {
    return client;
  }

  Channel channel() {
    return channels.channel(store.address());
  }

  private TikvGrpc.TikvBlockingStub tikv() {
    return TikvGrpc.newBlockingStub(channel());
  }

  private Context context(byte[] key) {
    RegionInfo region =
        patiently(() -> PdClient.await(client.getRegion(KeyCodec.encode(key)))).orElseThrow();
    return context(region);
  }

  /** Splits at the encoded form of these keys, as a transactional client does. */
  void splitAt(String... keys) {
    Stream.of(keys).forEach(key -> split(key, false));
  }

  /** Splits at these bytes as they are, which need not be the bounds of transactional keys. */
  void splitAtRaw(String... keys) {
    Stream.of(keys).forEach(key -> split(key, true));
  }

  private void split(String key, boolean raw) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    byte[] bound = raw ? bytes.toByteArray() : KeyCodec.encode(bytes.toByteArray());
    await()
        .atMost(Duration.ofMinutes(5))
        .pollDelay(Duration.ZERO)
        .until(() -> {
          RegionInfo info = PdClient.await(client.getRegion(bound)).orElse(null);
          if (info == null) {
            return false;
          }
          if (Arrays.equals(info.region().getStartKey().toByteArray(), bound)) {
            return true;
          }
          Object unused =
              tikv()
                  .splitRegion(
                      SplitRegionRequest.newBuilder()
                          .setContext(context(info))
                          .setIsRawKv(raw)
                          .addSplitKeys(bytes)
                          .build());
          return false;
        });
  }

  private static Context context(RegionInfo info) {
    return Context.newBuilder()
        .setRegionId(info.region().getId())
        .setRegionEpoch(info.region().getRegionEpoch())
        .setPeer(info.region().getPeers(0))
        .build();
  }

  /** Leaves a lock that no reader can push: it hides the key's value until its end is known. */
  long lock(byte[] key) {
    return lock(key, Duration.ofHours(1));
  }

  long lock(byte[] key, Duration ttl) {
    long start = patiently(() -> PdClient.await(client.tso()));
    PrewriteResponse response =
        tikv()
            .kvPrewrite(
                PrewriteRequest.newBuilder()
                    .setContext(context(key))
                    .addMutations(
                        Mutation.newBuilder()
                            .setOp(Op.Put)
                            .setKey(ByteString.copyFrom(key))
                            .setValue(ByteString.copyFromUtf8("locked")))
                    .setPrimaryLock(ByteString.copyFrom(key))
                    .setStartVersion(start)
                    .setLockTtl(ttl.toMillis())
                    .setUseAsyncCommit(true)
                    .build());
    assertThat(response.getErrorsList()).isEmpty();
    assertThat(response.hasRegionError()).isFalse();
    return start;
  }

  void destroyRange(String start, String end) {
    UnsafeDestroyRangeRequest.Builder request =
        UnsafeDestroyRangeRequest.newBuilder()
            .setStartKey(ByteString.copyFromUtf8(start))
            .setEndKey(ByteString.copyFromUtf8(end));
    assertThat(tikv().unsafeDestroyRange(request.build()))
        .isEqualTo(UnsafeDestroyRangeResponse.getDefaultInstance());
  }

  void rollBack(byte[] key, long start) {
    BatchRollbackResponse response =
        tikv()
            .kvBatchRollback(
                BatchRollbackRequest.newBuilder()
                    .setContext(context(key))
                    .addKeys(ByteString.copyFrom(key))
                    .setStartVersion(start)
                    .build());
    assertThat(response.hasError() || response.hasRegionError()).isFalse();
  }

  @Override
  public void close() {
    db.close();
    client.close();
    channels.close();
    store.close();
    pd.close();
  }
}
