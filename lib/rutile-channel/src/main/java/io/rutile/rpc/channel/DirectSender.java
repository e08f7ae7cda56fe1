package io.rutile.rpc.channel;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Lets a client's streaming call write small messages directly to the socket, bypassing gRPC's and
 * Netty's HTTP/2 layers. The call must be the only one on its connection, because that is how its
 * HTTP/2 stream is identified.
 *
 * <p>This is only a fast path: gRPC still opens and ends the call, and sends the messages that this
 * class declines. gRPC passes such a message to Netty in a later event loop task. To keep messages
 * in order, the fast path is disabled until that task has run, and while Netty has flow-controlled
 * data pending.
 *
 * <p>Owned by the connection's event loop, except where a method says otherwise.
 */
public final class DirectSender {
  private final ChannelHandlerContext context;
  private final Http2Connection connection;
  private @Nullable Http2Stream stream;

  /**
   * The number of sends that gRPC may not have passed to Netty yet. Starts at 1, to cover the
   * messages sent before this sender was created.
   */
  private int queuedInGrpc = 1;

  DirectSender(ChannelHandlerContext context, Http2Connection connection) {
    this.context = context;
    this.connection = connection;
    context.executor().execute(this::onPassedToNetty);
  }

  /** May be called from any thread. */
  public Executor eventLoop() {
    return context.executor();
  }

  /**
   * Tries to reserve flow-control window for a message. On success, the caller must pass the
   * message to {@link #send}. Otherwise it sends the message through gRPC, and then calls {@link
   * #onSentThroughGrpc}.
   */
  public boolean tryReserve(int messageBytes) {
    if (queuedInGrpc > 0) {
      return false;
    }
    if (stream == null && connection.numActiveStreams() == 1) {
      stream = connection.stream(connection.local().lastStreamCreated());
    }
    return stream != null
        && !connection.remote().flowController().hasFlowControlled(stream)
        && DirectFrames.tryReserve(context.channel(), connection, stream, messageBytes);
  }

  public void send(byte[] message) {
    DirectFrames.sendMessage(context, Objects.requireNonNull(stream).id(), message);
  }

  public void onSentThroughGrpc() {
    queuedInGrpc++;
    context.executor().execute(this::onPassedToNetty);
  }

  private void onPassedToNetty() {
    queuedInGrpc--;
  }
}
