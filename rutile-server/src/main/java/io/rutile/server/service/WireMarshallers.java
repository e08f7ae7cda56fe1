package io.rutile.server.service;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import io.rutile.txn.read.Encoded;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** How gRPC reads and writes the messages that the store encodes by itself. Stateless. */
final class WireMarshallers {
  static final Marshaller<BatchFrame> FRAMES =
      new Marshaller<>() {
        @Override
        public InputStream stream(BatchFrame frame) {
          return new Outgoing(frame.encoded());
        }

        @Override
        public BatchFrame parse(InputStream stream) {
          try {
            return BatchFrame.decode(bytes(stream));
          } catch (IOException e) {
            throw Status.INTERNAL
                .withDescription("Invalid protobuf byte sequence")
                .withCause(e)
                .asRuntimeException();
          }
        }
      };

  /** Does not look into what it reads: that is only passed on to whoever asked. */
  static final Marshaller<BatchAnswer> ANSWERS =
      new Marshaller<>() {
        @Override
        public InputStream stream(BatchAnswer answer) {
          return new Outgoing(answer.encoded());
        }

        @Override
        public BatchAnswer parse(InputStream stream) {
          return new BatchAnswer(passedOn(stream));
        }
      };

  private WireMarshallers() {}

  /** For responses of that type; does not look into what it reads, either. */
  static <M extends MessageLite> Marshaller<Encoded<M>> encoded(Parser<M> parser) {
    return new Marshaller<>() {
      @Override
      public InputStream stream(Encoded<M> response) {
        return new Outgoing(response.bytes().toByteArray());
      }

      @Override
      public Encoded<M> parse(InputStream stream) {
        return new Encoded<>(UnsafeByteOperations.unsafeWrap(passedOn(stream)), parser);
      }
    };
  }

  private static byte[] passedOn(InputStream stream) {
    try {
      return bytes(stream);
    } catch (IOException e) {
      throw Status.INTERNAL.withCause(e).asRuntimeException();
    }
  }

  private static byte[] bytes(InputStream stream) throws IOException {
    if (!(stream instanceof KnownLength)) {
      return stream.readAllBytes();
    }
    byte[] message = new byte[stream.available()];
    new DataInputStream(stream).readFully(message);
    return message;
  }

  /** A message of which gRPC may know the length, and which it copies once. */
  private static final class Outgoing extends ByteArrayInputStream
      implements KnownLength, Drainable {
    Outgoing(byte[] message) {
      super(message);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      int length = available();
      target.write(
          buf, pos, length); // transferTo would make a copy for a stream that it does not know
      pos = count;
      return length;
    }
  }
}
