package io.rutile.rpc.server;

import static io.rutile.rpc.channel.DirectFrames.PREFIX_BYTES;

import io.grpc.Context;
import io.grpc.ServerStreamTracer;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Stream;
import io.rutile.rpc.access.AccessControl;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a streaming call exchange small messages with the socket directly, bypassing gRPC's and
 * Netty's HTTP/2 layers. With cold CPU caches, those layers cost as much as serving a point get.
 *
 * <p>It is only a fast path: gRPC still opens and ends the call, and carries every message that the
 * fast path declines. A message takes the fast path only while gRPC has no data of this call in
 * flight in the same direction, which is determined by counting the bytes that enter and leave
 * gRPC. Interceptors do not see fast-path messages, so this class checks access control for each of
 * them.
 *
 * <p>Owned by the connection's event loop, except where a method says otherwise.
 */
public final class DirectStream {
  private static final Context.Key<DirectStream> KEY = Context.key("rutile-direct-stream");

  /** Receives messages instead of the call's listener. */
  @FunctionalInterface
  public interface Receiver {
    /**
     * Handles a message, or returns false with no side effects to leave it to gRPC. Must not throw.
     */
    boolean receive(byte[] message);
  }

  private final DirectStreams connection;
  private final Http2Stream stream;
  private volatile @Nullable Receiver receiver;
  private volatile BooleanSupplier allowed = () -> false;

  /** Bytes passed from the socket to gRPC, and from gRPC to the socket. */
  private long bytesToGrpc;

  private long bytesFromGrpc;

  /** Bytes that gRPC has deframed and framed. Each is written by one thread at a time. */
  private volatile long deframedBytes;

  private volatile long framedBytes;
  private final AtomicInteger undelivered = new AtomicInteger();
  private volatile boolean isCompressed;

  /** Bytes that were received directly and have not yet been acknowledged with a window update. */
  private int unackedBytes;

  DirectStream(DirectStreams connection, Http2Stream stream) {
    this.connection = connection;
    this.stream = stream;
  }

  /**
   * Returns the current call's direct stream, or null if its method was not registered with {@link
   * OnePortServer.Builder#direct}.
   */
  public static @Nullable DirectStream ofCurrentCall() {
    DirectStream direct = KEY.get();
    if (direct != null) {
      direct.allowed = AccessControl.currentStreamBypass();
    }
    return direct;
  }

  /** Sets the receiver of direct messages. May be called from any thread. */
  public void setReceiver(Receiver direct) {
    receiver = direct;
  }

  /** Call when the call's listener has finished with a message. May be called from any thread. */
  public void onDelivered() {
    undelivered.decrementAndGet();
  }

  /**
   * Sends and flushes a message, or returns false if it must go through gRPC. May be called from
   * any thread, but never concurrently with a send through gRPC.
   */
  public boolean trySend(int size, Supplier<byte[]> message) {
    if (!connection.isEventLoop()
        || isCompressed
        || !allowed.getAsBoolean()
        || framedBytes == 0 // gRPC sends the headers with the first message
        || framedBytes != bytesFromGrpc
        || !connection.tryReserve(stream, size)) {
      return false;
    }
    connection.send(stream, message.get());
    return true;
  }

  /** Offers the payload of a DATA frame to the receiver. */
  boolean tryReceive(ByteBuf bytes, int from, int length) {
    Receiver direct = receiver;
    if (direct == null
        || !allowed.getAsBoolean()
        || bytesToGrpc != deframedBytes
        || undelivered.get() != 0
        || stream.state() != Http2Stream.State.OPEN
        || length < PREFIX_BYTES
        || bytes.getByte(from) != 0
        || bytes.getInt(from + 1) != length - PREFIX_BYTES) {
      return false;
    }
    byte[] message = new byte[length - PREFIX_BYTES];
    bytes.getBytes(from + PREFIX_BYTES, message);
    if (!direct.receive(message)) {
      return false;
    }
    unackedBytes = connection.maybeSendWindowUpdate(stream.id(), unackedBytes + length);
    return true;
  }

  void onPassedToGrpc(int bytes) {
    bytesToGrpc += bytes;
  }

  void onWrittenByGrpc(int bytes) {
    bytesFromGrpc += bytes;
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // gRPC frames and deframes one message at a time.
  ServerStreamTracer tracer() {
    return new ServerStreamTracer() {
      @Override
      public Context filterContext(Context context) {
        return context.withValue(KEY, DirectStream.this);
      }

      @Override
      public void inboundMessageRead(int number, long wireSize, long uncompressedSize) {
        undelivered.incrementAndGet();
        deframedBytes += PREFIX_BYTES + wireSize;
      }

      @Override
      public void outboundMessageSent(int number, long wireSize, long uncompressedSize) {
        isCompressed |= wireSize != uncompressedSize;
        framedBytes += PREFIX_BYTES + wireSize;
      }
    };
  }
}
