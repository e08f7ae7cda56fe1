package io.rutile.verify.client;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.StaleCommand;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A proxy in front of a store that fails individual gRPC messages. It loses a request or a
 * response, delivers a request after its call has failed, or answers an executed request with
 * StaleCommand, as a deposed TiKV leader may. All forwarding happens on one thread.
 */
final class FlakyProxy implements AutoCloseable {
  private static final int MAX_DELAY_MILLIS = 200;

  /** A broken stream fails many requests at once, so streams get fewer faults. */
  private static final int STREAM_MESSAGES_PER_FAULT = 40;

  private static final int UNARY_MESSAGES_PER_FAULT = 8;
  private static final Error STALE =
      Error.newBuilder().setStaleCommand(StaleCommand.getDefaultInstance()).build();

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final String storeAddress;
  private final Random random;
  private final Server server;
  private final Channel store;
  private volatile boolean failing;

  FlakyProxy(String storeAddress, long seed, ServerInterceptor... interceptors) throws IOException {
    this.storeAddress = storeAddress;
    random = new Random(seed);
    store = channels.channel(storeAddress);
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .executor(thread)
            .permitKeepAliveTime(0, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .addService(
                ServerInterceptors.intercept(
                    forwardingService(TikvGrpc.getServiceDescriptor()), interceptors))
            .addService(forwardingService(ChangeDataGrpc.getServiceDescriptor()))
            .build()
            .start();
  }

  /**
   * The settings of an API V2 store behind this proxy, whose GC worker removes garbage without
   * waiting for compactions.
   */
  Map<String, String> storeSettings() {
    return Map.of(
        "server.addr",
        storeAddress,
        "server.advertise-addr",
        "127.0.0.1:" + server.getPort(),
        "storage.api-version",
        "2",
        "storage.enable-ttl",
        "true",
        "gc.enable-compaction-filter",
        "false");
  }

  void setFailing(boolean enabled) {
    failing = enabled;
  }

  private ServerServiceDefinition forwardingService(ServiceDescriptor service) {
    ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(service);
    service.getMethods().forEach(method -> forward(definition, method));
    return definition.build();
  }

  private <Q, A> void forward(
      ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
    ServerCallHandler<Q, A> handler =
        ServerCalls.asyncBidiStreamingCall(
            client -> new Relay<>(method, (ServerCallStreamObserver<A>) client));
    service.addMethod(method, handler);
  }

  /**
   * Replaces the response to one command with StaleCommand. A message that has no region error
   * field is left unchanged.
   */
  private static Message withStaleCommand(Message response) {
    if (response instanceof BatchCommandsResponse batch && batch.getResponsesCount() > 0) {
      BatchCommandsResponse.Builder changed = batch.toBuilder();
      batch
          .getResponses(0)
          .getAllFields()
          .forEach((command, value) ->
              changed.getResponsesBuilder(0).setField(command, withStaleCommand((Message) value)));
      return changed.build();
    }
    FieldDescriptor field = response.getDescriptorForType().findFieldByName("region_error");
    return field == null ? response : response.newBuilderForType().setField(field, STALE).build();
  }

  @Override
  public void close() {
    server.shutdownNow();
    channels.close();
    try {
      server.awaitTermination();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    thread.close();
  }

  /**
   * Relays one call. The call to the store outlives the client's call for as long as a request can
   * be delayed.
   */
  private final class Relay<Q, A> implements StreamObserver<Q> {
    private final ServerCallStreamObserver<A> client;
    private final Context.CancellableContext upstream = Context.ROOT.withCancellation();
    private final StreamObserver<Q> requests;

    /** Whether the call is exempt from faults. Splits are, because the test itself sends them. */
    private final boolean exempt;

    private final int messagesPerFault;
    private boolean ended;

    Relay(MethodDescriptor<Q, A> method, ServerCallStreamObserver<A> client) {
      this.client = client;
      this.messagesPerFault =
          method.getType() == MethodDescriptor.MethodType.UNARY
              ? UNARY_MESSAGES_PER_FAULT
              : STREAM_MESSAGES_PER_FAULT;
      this.exempt = method.equals(TikvGrpc.getSplitRegionMethod());
      client.setOnCancelHandler(this::end);
      Context previous = upstream.attach();
      try {
        requests =
            ClientCalls.asyncBidiStreamingCall(
                store.newCall(method, CallOptions.DEFAULT.withExecutor(thread)),
                new ResponseObserver());
      } finally {
        upstream.detach(previous);
      }
    }

    @Override
    public void onNext(Q request) {
      if (ended) {
        return;
      }
      if (!shouldInjectFault()) {
        requests.onNext(request);
        return;
      }
      failCall();
      if (random.nextBoolean()) {
        schedule(
            random.nextInt(MAX_DELAY_MILLIS),
            () -> {
              requests.onNext(request);
              requests.onCompleted();
            });
      }
    }

    @Override
    public void onCompleted() {
      if (!ended) {
        requests.onCompleted();
      }
    }

    @Override
    public void onError(Throwable failure) {
      end();
    }

    private boolean shouldInjectFault() {
      return failing && !exempt && random.nextInt(messagesPerFault) == 0;
    }

    private void failCall() {
      if (end()) {
        client.onError(Status.UNAVAILABLE.withDescription("cut by the proxy").asException());
      }
    }

    private boolean end() {
      boolean first = !ended;
      ended = true;
      if (first) {
        schedule(2 * MAX_DELAY_MILLIS, upstream::close);
      }
      return first;
    }

    private void schedule(int millis, Runnable action) {
      if (!thread.isShutdown()) {
        var _ = thread.schedule(action, millis, TimeUnit.MILLISECONDS);
      }
    }

    private final class ResponseObserver implements StreamObserver<A> {
      @Override
      @SuppressWarnings("unchecked") // A changed message has the type of the original.
      public void onNext(A response) {
        if (ended) {
          return;
        }
        if (!shouldInjectFault()) {
          client.onNext(response);
        } else if (random.nextBoolean()) {
          client.onNext((A) withStaleCommand((Message) response));
        } else {
          failCall();
        }
      }

      @Override
      public void onError(Throwable failure) {
        if (end()) {
          client.onError(failure);
        }
      }

      @Override
      public void onCompleted() {
        if (end()) {
          client.onCompleted();
        }
      }
    }
  }
}
