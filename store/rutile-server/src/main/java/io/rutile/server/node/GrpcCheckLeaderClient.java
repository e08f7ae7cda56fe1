package io.rutile.server.node;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.server.resolvedts.CheckLeaderClient;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** {@link CheckLeaderClient} over gRPC. Thread-safe. */
final class GrpcCheckLeaderClient implements CheckLeaderClient {
  private static final long TIMEOUT_SECONDS = 5;

  private final ChannelPool channels;
  private final StoreAddresses addresses;

  GrpcCheckLeaderClient(ChannelPool channels, StoreAddresses addresses) {
    this.channels = channels;
    this.addresses = addresses;
  }

  @Override
  public CompletionStage<CheckLeaderResponse> checkLeader(
      long storeId, CheckLeaderRequest request) {
    return addresses.resolve(storeId).thenCompose(target -> call(target, request));
  }

  private CompletableFuture<CheckLeaderResponse> call(
      ServerTarget target, CheckLeaderRequest request) {
    CompletableFuture<CheckLeaderResponse> result = new CompletableFuture<>();
    Futures.addCallback(
        TikvGrpc.newFutureStub(channels.channel(target))
            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .checkLeader(request),
        new FutureCallback<>() {
          @Override
          public void onSuccess(@Nullable CheckLeaderResponse response) {
            result.complete(response);
          }

          @Override
          public void onFailure(Throwable failure) {
            addresses.invalidate(target.storeId());
            result.completeExceptionally(failure);
          }
        },
        MoreExecutors.directExecutor());
    return result;
  }
}
