package io.rutile.rpc.server;

import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.util.MutableHandlerRegistry;
import io.rutile.rpc.channel.CallFailures;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * A registry of services that are added after the server has started. Until the server is serving,
 * a call to an unknown method fails with UNAVAILABLE, which clients retry, rather than
 * UNIMPLEMENTED, which they do not. Thread-safe.
 */
final class LateServices extends HandlerRegistry {

  private final MutableHandlerRegistry services = new MutableHandlerRegistry();
  private volatile boolean serving;

  /**
   * @param serving whether unknown methods fail with UNIMPLEMENTED
   */
  LateServices(boolean serving) {
    this.serving = serving;
  }

  void setServing(boolean newServing) {
    serving = newServing;
  }

  void add(ServerServiceDefinition service) {
    services.addService(ReservingMarshaller.install(service));
  }

  @Override
  public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
      String name, @Nullable String authority) {
    ServerMethodDefinition<?, ?> found = services.lookupMethod(name, authority);
    return found != null || serving ? found : notReadyMethod(name);
  }

  private static ServerMethodDefinition<InputStream, InputStream> notReadyMethod(String name) {
    MethodDescriptor<InputStream, InputStream> method =
        MethodDescriptor.<InputStream, InputStream>newBuilder()
            .setType(MethodDescriptor.MethodType.UNKNOWN)
            .setFullMethodName(name)
            .setRequestMarshaller(new DiscardingMarshaller())
            .setResponseMarshaller(new DiscardingMarshaller())
            .build();
    return ServerMethodDefinition.create(
        method,
        (call, headers) -> {
          call.close(CallFailures.NOT_READY, new Metadata());
          return new ServerCall.Listener<>() {};
        });
  }

  /** Ignores the messages of a refused call. */
  private static final class DiscardingMarshaller
      implements MethodDescriptor.Marshaller<InputStream> {
    @Override
    public InputStream stream(InputStream value) {
      return value;
    }

    @Override
    public InputStream parse(InputStream stream) {
      return new ByteArrayInputStream(new byte[0]);
    }
  }
}
