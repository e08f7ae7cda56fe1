package io.rutile.rpc.channel;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Lets a client's streaming call write small messages to the socket directly, past gRPC's and
 * Netty's HTTP/2 layers. The call must have its connection to itself, which is how its stream is
 * found.
 *
 * <p>It is only a shortcut: gRPC still opens and ends the call, and carries what the shortcut
 * declines. gRPC passes a message to Netty in a later task of the event loop, so the shortcut is
 * closed until a task that was queued after that one has run, and while Netty holds data back.
 *
 * <p>Owned by the connection's event loop, except where a method says otherwise.
 */
public final class DirectSender {
  private final ChannelHandlerContext context;
  private final Http2Connection connection;
  private @Nullable Http2Stream stream;

  /** Starts at one, for what the call has sent before. */
  private int queuedInGrpc = 1;

  DirectSender(ChannelHandlerContext context, Http2Connection connection) {
    this.context = context;
    this.connection = connection;
    context.executor().execute(this::onPassedToNetty);
  }

  /** Any thread. */
  public Executor eventLoop() {
    return context.executor();
  }

  /**
   * If this returns true, the caller passes the message to {@link #send}. Otherwise it sends the
   * message through gRPC, and then calls {@link #onSentThroughGrpc}.
   */
  public boolean reserve(int messageBytes) {
    if (queuedInGrpc > 0) {
      return false;
    }
    if (stream == null && connection.numActiveStreams() == 1) {
      stream = connection.stream(connection.local().lastStreamCreated());
    }
    return stream != null
        && !connection.remote().flowController().hasFlowControlled(stream)
        && DirectFrames.reserve(context.channel(), connection, stream, messageBytes);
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
