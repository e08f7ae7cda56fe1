package io.rutile.client.internal.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;

/** Sends each request as a separate unary gRPC call. It is stateless, and needs no closing. */
public record UnaryTransport(ChannelPool channels) implements Transport {
  @Override
  public <Q extends MessageLite, R> Call<R> send(ServerTarget store, Rpc<Q, R> rpc, Q request) {
    return new UnaryCall<>(channels.channel(store), rpc.method(), request, rpc.maxResponseBytes());
  }

  private static final class UnaryCall<Q, R> extends Call<R> {
    private final ClientCall<Q, R> call;
    private final int maxResponseBytes;

    /** Owned by the event loop. */
    private long responseBytes;

    UnaryCall(Channel channel, MethodDescriptor<Q, R> method, Q request, int maxResponseBytes) {
      this.maxResponseBytes = maxResponseBytes;
      call = channel.newCall(method, CallOptions.DEFAULT.withStreamTracerFactory(new Tracer()));
      call.start(new Listener(), new Metadata());
      call.request(1);
      call.sendMessage(request);
      call.halfClose();
    }

    @Override
    public void abandon(String reason) {
      call.cancel(reason, null);
    }

    /**
     * Enforces the response size limit. gRPC's own limit is not used, because it logs a line for
     * each frame that arrives beyond the limit.
     */
    private void onResponseBytes(long bytes) {
      responseBytes += bytes;
      if (responseBytes > maxResponseBytes && !isDone()) {
        String reason = Rpc.MESSAGE_TOO_LARGE + " " + maxResponseBytes;
        call.cancel(reason, null);
        fail(Status.OUT_OF_RANGE.withDescription(reason));
      }
    }

    private final class Listener extends ClientCall.Listener<R> {
      @Override
      public void onMessage(R response) {
        complete(response);
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        if (!isDone()) {
          fail(status.isOk() ? Status.INTERNAL.withDescription("no response") : status);
        }
      }
    }

    private final class Tracer extends ClientStreamTracer.Factory {
      @Override
      public ClientStreamTracer newClientStreamTracer(
          ClientStreamTracer.StreamInfo info, Metadata headers) {
        return new ClientStreamTracer() {
          @Override
          public void outboundMessage(int sequence) {
            markSent();
          }

          @Override
          public void inboundWireSize(long bytes) {
            onResponseBytes(bytes);
          }
        };
      }
    }
  }
}
