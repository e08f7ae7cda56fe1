package io.rutile.meta.etcd;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Timers;
import io.rutile.proto.etcdserverpb.WatchGrpc;
import io.rutile.proto.etcdserverpb.WatchRequest;
import io.rutile.proto.etcdserverpb.WatchResponse;
import java.util.Objects;

/** {@code etcdserverpb.Watch}, with one {@link WatchStream} per call. */
public final class EtcdWatchService implements BindableService, WatchGrpc.AsyncService {
  private static final Context.Key<Object> CONNECTION = Context.key("etcd-watch-connection");

  private final EtcdNode node;
  private final Timers timers;
  private final WatchQuota quota;

  /**
   * @param timers schedules progress notifications for idle watches
   */
  public EtcdWatchService(EtcdNode node, Timers timers, WatchQuota quota) {
    this.node = node;
    this.timers = timers;
    this.quota = quota;
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> out) {
    Object connection = Objects.requireNonNull(CONNECTION.get());
    return new WatchStream(
        node, timers, quota, connection, (ServerCallStreamObserver<WatchResponse>) out);
  }

  @Override
  public ServerServiceDefinition bindService() {
    return ServerInterceptors.intercept(WatchGrpc.bindService(this), new ConnectionInterceptor());
  }

  private static final class ConnectionInterceptor implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      Context context = Context.current().withValue(CONNECTION, WatchQuota.connectionOf(call));
      return Contexts.interceptCall(context, call, headers, next);
    }
  }
}
