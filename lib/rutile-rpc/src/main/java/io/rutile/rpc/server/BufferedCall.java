package io.rutile.rpc.server;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.rutile.rpc.netty.DirectMemory;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * Reserves a large response from the {@link TransportQuota} before it is serialized, and checks
 * that there is room for a small one. If a response does not fit, the stream is reset: the service
 * sees a cancellation, and the client {@code RESOURCE_EXHAUSTED} after an unbroken prefix of the
 * responses. Used as gRPC's calls are.
 */
final class BufferedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private final StalledStreams.Call stream;
  private volatile boolean refused;
  private boolean compressing;

  BufferedCall(ServerCall<Q, R> call, StalledStreams.Call stream) {
    super(call);
    this.stream = stream;
  }

  /** The listener that releases a stream's buffers as its client reads. */
  Listener<Q> releasing(Listener<Q> listener) {
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onReady() {
        stream.releaseIfSent(BufferedCall.this);
        super.onReady();
      }
    };
  }

  @Override
  public void setMessageCompression(boolean enabled) {
    compressing = enabled;
    super.setMessageCompression(enabled);
  }

  @Override
  public void sendMessage(R message) {
    if (refused) {
      return;
    }
    int bytes = sizeOf(message, getMethodDescriptor().getResponseMarshaller());
    if (bytes <= DirectMemory.MAX_POOLED_BYTES) {
      if (stream.admitSmallOrReset(bytes)) {
        super.sendMessage(message);
      } else {
        refused = true;
      }
      return;
    }
    MethodType type = getMethodDescriptor().getType();
    stream.releaseIfSent(this);
    long capacity = compressing ? GzipBuffers.maxCapacity(bytes) : bytes;
    if (!stream.reserveOrReset(capacity, type.clientSendsOneMessage())) {
      refused = true;
      return;
    }
    super.sendMessage(message);
    // A single response is flushed only when its call closes.
    if (!type.serverSendsOneMessage()) {
      stream.onSerialized();
      stream.releaseIfSent(this);
    }
  }

  static <M> int sizeOf(M message, Marshaller<M> marshaller) {
    if (message instanceof MessageLite proto) {
      return proto.getSerializedSize();
    }
    try (InputStream unread = marshaller.stream(message)) {
      return unread.available();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public boolean isReady() {
    return !refused && super.isReady();
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (!refused) {
      super.close(status, trailers);
    }
  }
}
