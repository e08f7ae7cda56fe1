package io.rutile.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.error.ErrorCategory;
import io.rutile.client.kv.KeyMode;
import io.rutile.client.kv.KvException;
import io.rutile.client.kv.RawClient;
import io.rutile.client.kv.TxnClient;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.node.StoreNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** One PD and one store in this process, with clients. */
final class SmallCluster implements AutoCloseable {
  private final PdServer pd;
  private final StoreNode store;
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final PdClient client;

  SmallCluster(Path directory, Map<String, String> items) {
    pd = PdServer.start(PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", 0));
    Map<String, String> all = TikvConfig.sharedMachine();
    all.put("server.addr", "127.0.0.1:0");
    all.put("server.status-addr", "");
    all.put("storage.data-dir", directory.resolve("store").toString());
    all.put("pd.endpoints", endpoint());
    all.putAll(items);
    TikvConfig config = TikvConfig.load(null, all, Machine.here());
    store =
        StoreNode.start(
            new LiveConfig(config, null, level -> {}),
            (reason, cause) -> {
              throw new AssertionError(reason, cause);
            });
    client =
        GrpcPdClient.connect(channels, List.of(endpoint()), Clock.system(), Duration.ofMinutes(5));
  }

  /** Clients give up after some seconds, in which a busy machine may do nothing. */
  static <T> T patiently(Supplier<T> work) {
    while (true) {
      try {
        return work.get();
      } catch (KvException | PdException e) {
        if (e.category() != ErrorCategory.RETRY_LATER) {
          throw e;
        }
      }
    }
  }

  String endpoint() {
    return pd.clientUrl().replace("http://", "");
  }

  TxnClient transactions() {
    return new TxnClient(
        channels, client, new KeyMode(APIVersion.V1, Bytes.EMPTY, true), Clock.system());
  }

  RawClient raw() {
    return new RawClient(channels, client, KeyMode.RAW_V1, Clock.system());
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

  /** How long a raw pair will be there; 0 for one without an end. */
  long secondsLeft(byte[] key) {
    RegionInfo region = patiently(() -> PdClient.await(client.getRegion(key))).orElseThrow();
    return tikv()
        .rawGetKeyTTL(
            RawGetKeyTTLRequest.newBuilder()
                .setContext(context(region))
                .setKey(ByteString.copyFrom(key))
                .build())
        .getTtl();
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
    client.close();
    channels.close();
    store.close();
    pd.close();
  }
}
