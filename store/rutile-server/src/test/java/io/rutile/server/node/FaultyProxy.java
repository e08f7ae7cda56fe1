package io.rutile.server.node;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.rutile.proto.tikvpb.TikvGrpc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Forwards the unary KV calls of a client to a test store, and fails chosen ones. */
final class FaultyProxy implements AutoCloseable {
  /** What happens to one call. The client retries UNAVAILABLE and gives up on INTERNAL. */
  enum Fault {
    NONE(true, Status.OK),
    LOSE_REQUEST(false, Status.INTERNAL),
    LOSE_RESPONSE(true, Status.INTERNAL),
    LOSE_RESPONSE_RETRYABLY(true, Status.UNAVAILABLE),
    REJECT(false, Status.PERMISSION_DENIED);

    private final boolean forwarded;
    private final Status.Code code;

    Fault(boolean forwarded, Status status) {
      this.forwarded = forwarded;
      this.code = status.getCode();
    }
  }

  private final Map<String, Queue<Fault>> faults = new ConcurrentHashMap<>();
  private final Server server;

  FaultyProxy(Channel store) throws IOException {
    ServerServiceDefinition.Builder service =
        ServerServiceDefinition.builder(TikvGrpc.SERVICE_NAME);
    for (MethodDescriptor<?, ?> method : TikvGrpc.getServiceDescriptor().getMethods()) {
      if (method.getType() == MethodDescriptor.MethodType.UNARY) {
        forward(service, method, store);
      }
    }
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(service.build())
            .build()
            .start();
  }

  private <Q, A> void forward(
      ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method, Channel store) {
    service.addMethod(
        method,
        ServerCalls.asyncUnaryCall((request, call) -> {
          Fault next = queue(method).poll();
          Fault fault = next == null ? Fault.NONE : next;
          if (fault.forwarded) {
            A response = ClientCalls.blockingUnaryCall(store, method, CallOptions.DEFAULT, request);
            if (fault == Fault.NONE) {
              call.onNext(response);
              call.onCompleted();
              return;
            }
          }
          call.onError(fault.code.toStatus().asRuntimeException());
        }));
  }

  private Queue<Fault> queue(MethodDescriptor<?, ?> method) {
    return faults.computeIfAbsent(method.getFullMethodName(), _ -> new ConcurrentLinkedQueue<>());
  }

  /** Applies the faults to the next calls of a method, one each. */
  void inject(MethodDescriptor<?, ?> method, Fault... next) {
    for (Fault fault : next) {
      queue(method).add(fault);
    }
  }

  boolean allInjected() {
    return faults.values().stream().allMatch(Queue::isEmpty);
  }

  String address() {
    return "127.0.0.1:" + server.getPort();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
