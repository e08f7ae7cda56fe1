package io.rutile.server.service;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rutile.base.error.Async;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.rpc.server.CallProxy;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Proxies calls for another store. A client that cannot reach a store sends the call to a store
 * that it can reach, and names the target in the metadata key {@code tikv-forwarded-host}.
 *
 * <p>The forwarded call carries this store's certificate, so only client calls of {@code
 * tikvpb.Tikv} are forwarded, and only to {@link KnownStores}. All other calls ignore the key, as
 * in TiKV. The key is removed from the forwarded call, so a call takes at most one hop.
 *
 * <p>Thread-safe and non-blocking; calls to one target share a bounded number of connections.
 */
final class ForwardingInterceptor implements ServerInterceptor {
  static final Metadata.Key<String> FORWARDED_HOST =
      Metadata.Key.of("tikv-forwarded-host", Metadata.ASCII_STRING_MARSHALLER);

  private static final Set<String> STORE_TO_STORE_RPCS =
      Set.of("Raft", "BatchRaft", "Snapshot", "TabletSnapshot", "CheckLeader");

  private final String ownAddress;
  private final KnownStores stores;
  private final ChannelPool channels;
  private final int connectionsPerAddress;
  private final AtomicInteger nextConnection = new AtomicInteger();

  /**
   * @param ownAddress where clients reach this store; calls forwarded to it are served here
   * @param connectionsPerAddress TiKV's {@code server.forward-max-connections-per-address}
   */
  ForwardingInterceptor(
      String ownAddress, KnownStores stores, ChannelPool channels, int connectionsPerAddress) {
    this.ownAddress = ownAddress;
    this.stores = stores;
    this.channels = channels;
    this.connectionsPerAddress = connectionsPerAddress;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String host = headers.get(FORWARDED_HOST);
    String target = host == null ? "" : ChannelPool.withoutScheme(host);
    if (target.isEmpty()
        || target.equals(ownAddress)
        || !isForwardable(call.getMethodDescriptor())) {
      return next.startCall(call, headers);
    }
    headers.removeAll(FORWARDED_HOST);
    DeferredListener<Q> listener = new DeferredListener<>();
    Context context = Context.current(); // The context carries the deadline to the forwarded call.
    Async.whenComplete(
        stores.find(target),
        (store, failure) -> {
          if (failure != null) {
            reject(call, Status.UNAVAILABLE, target, "the store list is not available from PD");
          } else if (store.isEmpty()) {
            reject(call, Status.INVALID_ARGUMENT, target, "it is not a store of this cluster");
          } else {
            context.run(() -> listener.setDelegate(forward(call, headers, store.get())));
          }
        });
    return listener;
  }

  private static boolean isForwardable(MethodDescriptor<?, ?> method) {
    String name = method.getBareMethodName();
    return TikvGrpc.SERVICE_NAME.equals(method.getServiceName())
        && name != null
        && !STORE_TO_STORE_RPCS.contains(name);
  }

  private <Q, R> ServerCall.Listener<Q> forward(
      ServerCall<Q, R> call, Metadata headers, ServerTarget target) {
    int connection = Math.floorMod(nextConnection.getAndIncrement(), connectionsPerAddress);
    return CallProxy.start(
        call, headers, channels.channel(target, "forward-" + connection), CallProxy.WINDOW_BYTES);
  }

  private static void reject(ServerCall<?, ?> call, Status status, String target, String reason) {
    call.close(
        status.withDescription("cannot forward to " + target + ": " + reason), new Metadata());
  }
}
