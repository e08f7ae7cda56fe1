package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** A client that sends raw HTTP/2 frames, because a gRPC client never sends a partial message. */
final class FrameClient implements AutoCloseable {
  final Socket socket;
  private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
  int lastStream = -1;
  int binaryValues = 1;
  String timeout = "1H";

  FrameClient(OnePortServer server) throws IOException {
    socket = new Socket("127.0.0.1", server.port());
    socket.setSoTimeout(30_000);
    byte[] preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    socket.getOutputStream().write(preface);
    send(Http2FrameTypes.SETTINGS, 0, 0, new byte[0]);
  }

  void openStream() throws Exception {
    lastStream += 2;
    Http2Headers headers =
        new DefaultHttp2Headers()
            .method("POST")
            .scheme("http")
            .authority("test")
            .path("/" + EchoService.ECHO.getFullMethodName())
            .set("content-type", "application/grpc")
            .set("te", "trailers")
            .set("grpc-timeout", timeout)
            .set("x-bin", ",".repeat(binaryValues - 1))
            .set("grpc-accept-encoding", "gzip");
    ByteBuf block = Unpooled.buffer();
    encoder.encodeHeaders(lastStream, headers, block);
    byte[] encoded = new byte[block.readableBytes()];
    block.readBytes(encoded);
    send(Http2FrameTypes.HEADERS, 4, lastStream, encoded);
  }

  /** Starts a call and sends only its length prefix, split over two frames. */
  int startMessage(int length) throws Exception {
    openStream();
    send(Http2FrameTypes.DATA, 0, lastStream, new byte[1]);
    send(Http2FrameTypes.DATA, 0, lastStream, ByteBuffer.allocate(4).putInt(length).array());
    return lastStream;
  }

  /** Reads the next gRPC status, and asserts that it belongs to the given stream. */
  String status(int stream) throws Exception {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    while (true) {
      int lengthAndType = in.readInt();
      in.readByte();
      int id = in.readInt();
      byte[] payload = in.readNBytes(lengthAndType >>> 8);
      if ((byte) lengthAndType == Http2FrameTypes.HEADERS) {
        CharSequence status =
            decoder.decodeHeaders(id, Unpooled.wrappedBuffer(payload)).get("grpc-status");
        if (status != null) {
          assertThat(id).isEqualTo(stream);
          return status.toString();
        }
      }
    }
  }

  /**
   * Returns once the server has read all earlier frames. Discards any frames that the server sent
   * meanwhile.
   */
  void ping() throws IOException {
    send(Http2FrameTypes.PING, 0, 0, new byte[8]);
    DataInputStream in = new DataInputStream(socket.getInputStream());
    int lengthAndType;
    do {
      lengthAndType = in.readInt();
      in.skipNBytes(5 + (lengthAndType >>> 8));
    } while ((byte) lengthAndType != Http2FrameTypes.PING);
  }

  void sendDataFrames(int frames, int flags, int stream, byte[] payload) throws IOException {
    for (int i = 0; i < frames; i++) {
      send(Http2FrameTypes.DATA, flags, stream, payload);
    }
  }

  void sendWindowUpdate(int stream, int bytes) throws IOException {
    byte[] increment = ByteBuffer.allocate(4).putInt(bytes).array();
    send(Http2FrameTypes.WINDOW_UPDATE, 0, 0, increment);
    send(Http2FrameTypes.WINDOW_UPDATE, 0, stream, increment);
  }

  void send(byte type, int flags, int stream, byte[] payload) throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
    frame.putInt(payload.length << 8 | type).put((byte) flags).putInt(stream).put(payload);
    socket.getOutputStream().write(frame.array());
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
