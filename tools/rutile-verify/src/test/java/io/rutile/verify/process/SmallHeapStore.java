package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.debugpb.ModifyTikvConfigRequest;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.awaitility.Awaitility;

/** A playground with a 512 MB heap, and helpers that call it as clients do. Thread-safe. */
final class SmallHeapStore implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  final Playground playground;
  final GrpcPdClient pd;
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);

  SmallHeapStore(Path directory) {
    this.playground = Playground.start(directory, Map.of("RUTILE_HEAP", "512m"));
    this.pd =
        GrpcPdClient.connect(channels, List.of(playground.pdEndpoint()), Clock.system(), TIMEOUT);
    // A load-based split would halve a range that a test expects to be too large.
    DebugGrpc.newBlockingStub(channel())
        .modifyTikvConfig(
            ModifyTikvConfigRequest.newBuilder()
                .setConfigName("split.qps-threshold")
                .setConfigValue("0")
                .build());
  }

  ManagedChannel channel() {
    return channels.channel(playground.kvEndpoint());
  }

  ManagedChannel pdChannel() {
    return channels.channel(playground.pdEndpoint());
  }

  TikvGrpc.TikvBlockingStub tikv() {
    return TikvGrpc.newBlockingStub(channel())
        .withMaxInboundMessageSize(Integer.MAX_VALUE)
        .withDeadlineAfter(TIMEOUT);
  }

  long timestamp() {
    return pd.tso().join();
  }

  /** The context of the region that holds a transactional key. */
  Context context(ByteString key) {
    RegionInfo found =
        Awaitility.await()
            .pollDelay(Duration.ZERO)
            .atMost(TIMEOUT)
            .until(
                () ->
                    pd.getRegion(KeyCodec.encode(key.toByteArray()))
                        .join()
                        .filter(region -> region.leader() != null),
                Optional::isPresent)
            .orElseThrow();
    return Context.newBuilder()
        .setRegionId(found.region().getId())
        .setRegionEpoch(found.region().getRegionEpoch())
        .setPeer(Objects.requireNonNull(found.leader()))
        .build();
  }

  /**
   * Sends a request to the region of a key, and retries the errors that clients retry. The test
   * fails if the store keeps reporting that it is busy.
   */
  <R extends Message> R call(ByteString key, Function<Context, R> request) {
    return Awaitility.await()
        .pollDelay(Duration.ZERO)
        .atMost(TIMEOUT)
        .ignoreExceptionsMatching(
            e -> Status.fromThrowable(e).getCode() == Status.Code.RESOURCE_EXHAUSTED)
        .until(() -> request.apply(context(key)), SmallHeapStore::isFinal);
  }

  private static boolean isFinal(Message response) {
    Error error =
        (Error) response.getField(response.getDescriptorForType().findFieldByName("region_error"));
    return error.equals(Error.getDefaultInstance()) || error.hasRaftEntryTooLarge();
  }

  void splitAt(ByteString key) {
    call(
        key,
        context ->
            tikv()
                .splitRegion(
                    SplitRegionRequest.newBuilder().setContext(context).addSplitKeys(key).build()));
  }

  /** Commits the same value to keys of one region. */
  void put(List<ByteString> keys, ByteString value) {
    PrewriteRequest.Builder request = prewrite(keys, value).setTryOnePc(true);
    PrewriteResponse response =
        call(keys.getFirst(), context -> tikv().kvPrewrite(request.setContext(context).build()));
    assertThat(response.getOnePcCommitTs()).as("%s", response).isPositive();
  }

  PrewriteRequest.Builder prewrite(List<ByteString> keys, ByteString value) {
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .setStartVersion(timestamp())
            .setPrimaryLock(keys.getFirst())
            .setLockTtl(600_000);
    keys.forEach(key -> request.addMutationsBuilder().setOp(Op.Put).setKey(key).setValue(value));
    return request;
  }

  @Override
  public void close() {
    pd.close();
    channels.close();
    playground.close();
  }
}
