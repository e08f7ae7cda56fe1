package io.rutile.server.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.server.DecodeLimit;
import io.rutile.txn.read.Encoded;
import java.io.IOException;
import java.io.InputStream;

/** gRPC marshallers for the messages that the store encodes itself. Stateless. */
final class WireMarshallers {

  /** Parsing keeps the bytes opaque, since they are only forwarded to the caller. */
  static final Marshaller<BatchResponse> RESPONSES =
      new Marshaller<>() {
        @Override
        public InputStream stream(BatchResponse response) {
          return new OutgoingMessage(response.size(), response.encoder());
        }

        @Override
        public BatchResponse parse(InputStream stream) {
          byte[] encoded = readOpaque(stream);
          return new BatchResponse(encoded.length, out -> out.writeRawBytes(encoded));
        }
      };

  private WireMarshallers() {}

  /** Decodes no more of a frame than the quota allows for one message. */
  static Marshaller<BatchFrame> frames(MemoryQuota memory) {
    return new Marshaller<>() {
      @Override
      public InputStream stream(BatchFrame frame) {
        return outgoing(UnsafeByteOperations.unsafeWrap(frame.encoded()));
      }

      @Override
      public BatchFrame parse(InputStream stream) {
        try {
          return DecodeLimit.SHARED.read(
              stream, encoded -> BatchFrame.decode(encoded, memory.messageLimitBytes()));
        } catch (IOException e) {
          throw Status.INTERNAL
              .withDescription("Invalid protobuf byte sequence")
              .withCause(e)
              .asRuntimeException();
        }
      }
    };
  }

  /** A marshaller for encoded responses. Parsing keeps the bytes opaque. */
  static <M extends MessageLite> Marshaller<Encoded<M>> encoded(Parser<M> parser) {
    return new Marshaller<>() {
      @Override
      public InputStream stream(Encoded<M> response) {
        return outgoing(response.bytes());
      }

      @Override
      public Encoded<M> parse(InputStream stream) {
        return new Encoded<>(UnsafeByteOperations.unsafeWrap(readOpaque(stream)), parser);
      }
    };
  }

  private static byte[] readOpaque(InputStream stream) {
    try {
      return DecodeLimit.SHARED.read(stream, encoded -> encoded);
    } catch (IOException e) {
      throw Status.INTERNAL.withCause(e).asRuntimeException();
    }
  }

  private static InputStream outgoing(ByteString encoded) {
    return new OutgoingMessage(encoded.size(), out -> out.writeRawBytes(encoded));
  }
}
