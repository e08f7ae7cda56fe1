package io.rutile.rpc.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.util.AsciiString;
import java.util.List;

/**
 * Reports an unfinished line and the parsed head of a request to {@link ConnectionBuffers}. The
 * largest head so far counts, because Netty's line buffer never shrinks. Owned by the connection's
 * event loop.
 */
final class CountedRequestDecoder extends HttpRequestDecoder {
  /**
   * With trailers. Netty limits only their text, which may take fifty times its size once parsed.
   */
  private static final int MAX_HEADERS = 128;

  private static final int HEADER_OVERHEAD_BYTES = 128;
  private static final int MAX_TEXT_BYTES =
      DEFAULT_MAX_INITIAL_LINE_LENGTH + DEFAULT_MAX_HEADER_SIZE;

  /** Covers an ordinary head. */
  private static final int FREE_BYTES = 4 << 10;

  private int headers;
  private int textBytes;
  private long headBytes;

  CountedRequestDecoder(ConnectionBuffers.Account account) {
    setCumulator(ReadBuffers::cumulate);
    account.include(() ->
        ReadBuffers.pinnedBytes(internalBuffer()) + headBytes * ConnectionBuffers.HEAP_WEIGHT);
  }

  @Override
  protected HttpMessage createMessage(String[] initialLine) throws Exception {
    headers = 0;
    textBytes = 0;
    return super.createMessage(initialLine);
  }

  @Override
  protected AsciiString splitHeaderName(byte[] line, int start, int length) {
    if (++headers > MAX_HEADERS) {
      throw new TooLongHttpHeaderException("too many headers");
    }
    return super.splitHeaderName(line, start, length);
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) throws Exception {
    int start = in.readerIndex();
    super.decode(ctx, in, out);
    int body =
        !out.isEmpty() && out.getLast() instanceof HttpContent chunk
            ? chunk.content().readableBytes()
            : 0;
    textBytes = Math.min(textBytes + in.readerIndex() - start - body, MAX_TEXT_BYTES);
    headBytes = Math.max(headBytes, 2 * textBytes + headers * HEADER_OVERHEAD_BYTES - FREE_BYTES);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
    ReadBuffers.trim(internalBuffer());
    super.channelReadComplete(ctx);
  }
}
