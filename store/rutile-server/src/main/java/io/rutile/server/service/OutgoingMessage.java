package io.rutile.server.service;

import com.google.protobuf.CodedOutputStream;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.rutile.base.bytes.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * An outgoing message in the form that gRPC consumes. A large one is encoded straight into the
 * transport's buffers, so that the heap never holds it twice. Owned by the sending thread.
 */
final class OutgoingMessage extends InputStream implements KnownLength, Drainable {
  /** Up to this size, encoding into one array is faster. */
  private static final int MAX_ARRAY_BYTES = 1 << 20;

  private static final int BUFFER_BYTES = 64 << 10;

  /** Writes a message; may be called more than once. */
  @FunctionalInterface
  interface Encoder {
    void writeTo(CodedOutputStream out) throws IOException;
  }

  private final int size;
  private final Encoder encoder;

  /** The remaining bytes, once the stream has been read or drained. */
  private @Nullable ByteArrayInputStream remaining;

  OutgoingMessage(int size, Encoder encoder) {
    this.size = size;
    this.encoder = encoder;
  }

  byte[] toByteArray() throws IOException {
    byte[] encoded = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(encoded);
    encoder.writeTo(out);
    out.checkNoSpaceLeft();
    return encoded;
  }

  @Override
  public int drainTo(OutputStream target) throws IOException {
    if (remaining != null) {
      return (int) remaining.transferTo(target);
    }
    remaining = new ByteArrayInputStream(Bytes.EMPTY);
    if (size <= MAX_ARRAY_BYTES) {
      target.write(toByteArray());
    } else {
      CodedOutputStream out = CodedOutputStream.newInstance(target, BUFFER_BYTES);
      encoder.writeTo(out);
      out.flush();
    }
    return size;
  }

  private InputStream remaining() throws IOException {
    if (remaining == null) {
      remaining = new ByteArrayInputStream(toByteArray());
    }
    return remaining;
  }

  @Override
  public int read() throws IOException {
    return remaining().read();
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    return remaining().read(buffer, offset, length);
  }

  @Override
  public int available() {
    return remaining == null ? size : remaining.available();
  }
}
