package io.rutile.rpc.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.rutile.base.memory.MemoryQuota;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams an HTTP response while its body is being written, buffering one chunk at a time. A body
 * that fits into the first chunk is not streamed at all, and a failure within the first chunk can
 * still be reported as status 500. A later failure resets the connection, so that no client
 * mistakes a truncated body for a complete one.
 *
 * <p>Owned by the handler's thread.
 */
final class StreamedBody extends OutputStream {
  private static final Logger LOG = LoggerFactory.getLogger(StreamedBody.class);

  private static final int CHUNK_BYTES = 64 << 10;

  /** The client is disconnected if writing one chunk takes longer than this. */
  private static final long WRITE_TIMEOUT_SECONDS = 60;

  /**
   * The bytes charged per stream, for the chunk and the writer's buffers. A compressor takes the
   * same amount again in native memory.
   */
  private static final long STREAM_BYTES = 256 << 10;

  private final MemoryQuota quota;
  private final ChannelHandlerContext ctx;
  private final HttpResponse response;
  private final boolean chunked;
  private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
  private boolean started;
  private boolean quotaExceeded;

  /**
   * @param chunked false for an HTTP/1.0 client, for which closing the connection ends the body
   */
  StreamedBody(
      ChannelHandlerContext ctx, HttpResponse response, boolean chunked, MemoryQuota quota) {
    this.quota = quota;
    this.ctx = ctx;
    this.response = response;
    this.chunked = chunked;
  }

  /** Runs the writer. Returns the response still to be sent, or null if it has been streamed. */
  @Nullable HttpResponse send(HttpResponse.BodyWriter writer, String path) {
    try {
      writer.writeTo(this);
      if (!started) {
        return new HttpResponse(response.status(), response.headers(), buffer.toByteArray());
      }
      sendChunk();
      await(ctx.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
      if (!chunked) {
        ctx.close();
      }
    } catch (IOException | RuntimeException e) {
      if (!ctx.channel().isActive()) {
        return null;
      }
      if (quotaExceeded) {
        return HttpBuffers.RESPONSE_QUOTA_EXCEEDED;
      }
      LOG.atWarn().addKeyValue("path", path).setCause(e).log("failed to send HTTP response");
      if (!started) {
        return HttpResponse.text(500, "failed to write the response: " + e.getMessage());
      }
      ctx.channel().config().setOption(ChannelOption.SO_LINGER, 0);
      ctx.close();
    } finally {
      quota.release(started ? STREAM_BYTES : 0);
    }
    return null;
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    buffer.write(bytes, offset, length);
    if (buffer.size() >= CHUNK_BYTES) {
      sendChunk();
    }
  }

  private void sendChunk() throws IOException {
    if (!started) {
      quotaExceeded = quotaExceeded || !quota.tryAcquire(STREAM_BYTES);
      if (quotaExceeded) {
        throw new IOException("too many large responses are in flight");
      }
      started = true;
      DefaultHttpResponse head =
          new DefaultHttpResponse(
              HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(response.status()));
      response.headers().forEach((name, value) -> head.headers().set(name, value));
      HttpUtil.setTransferEncodingChunked(head, chunked);
      HttpUtil.setKeepAlive(head, chunked);
      ctx.write(head);
    }
    byte[] chunk = buffer.toByteArray();
    buffer.reset();
    await(ctx.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(chunk))));
  }

  private static void await(ChannelFuture write) throws IOException {
    try {
      if (!write.await(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS) || !write.isSuccess()) {
        throw new IOException("the client stopped reading", write.cause());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    }
  }
}
