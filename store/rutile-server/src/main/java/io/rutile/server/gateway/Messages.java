package io.rutile.server.gateway;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.NotLeader;
import io.rutile.proto.errorpb.ServerIsBusy;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.region.RegionErrors;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Helpers for messages that the gateway handles as raw bytes, reading only the fields needed for
 * routing. A message therefore takes no more memory than on the wire. Stateless.
 */
final class Messages {
  /** The field number of the context, which is the same in every request to a store. */
  private static final int CONTEXT = 1;

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return new Outgoing(message);
        }

        @Override
        public byte[] parse(InputStream stream) {
          try {
            if (!(stream instanceof KnownLength)) {
              return stream.readAllBytes(); // gRPC stops inflating at the message limit.
            }
            byte[] message = new byte[stream.available()];
            new DataInputStream(stream).readFully(message);
            return message;
          } catch (IOException e) {
            throw Status.INTERNAL.withCause(e).asRuntimeException();
          }
        }
      };

  private static final class Outgoing extends ByteArrayInputStream implements Drainable {
    Outgoing(byte[] message) {
      super(message);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      int length = available();
      target.write(buf, pos, length);
      pos = count;
      return length;
    }
  }

  private Messages() {}

  static MethodDescriptor<byte[], byte[]> opaque(MethodDescriptor<?, ?> method) {
    return method.toBuilder(BYTES, BYTES).build();
  }

  /** The request's {@code context.peer.store_id}; 0 if it is missing or malformed. */
  static long storeId(CodedInputStream request) {
    try {
      return enterField(request, CONTEXT)
              && enterField(request, Context.PEER_FIELD_NUMBER)
              && seek(request, Peer.STORE_ID_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT)
          ? request.readUInt64()
          : 0;
    } catch (IOException e) {
      return 0;
    }
  }

  private static boolean enterField(CodedInputStream in, int field) throws IOException {
    boolean found = seek(in, field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
    if (found) {
      var _ = in.pushLimit(in.readRawVarint32());
    }
    return found;
  }

  private static boolean seek(CodedInputStream in, int targetTag) throws IOException {
    int tag = in.readTag();
    while (tag != targetTag && tag != 0 && in.skipField(tag)) {
      tag = in.readTag();
    }
    return tag == targetTag;
  }

  /**
   * Builds a NotLeader error, which makes every client try another peer or ask PD after a short
   * backoff. {@code StoreNotMatch} is not used, because client-go would close the connections that
   * all its stores share.
   */
  static Error notLeader(String reason) {
    return Error.newBuilder()
        .setMessage(reason)
        .setNotLeader(NotLeader.getDefaultInstance())
        .build();
  }

  static Error busy(String reason) {
    return Error.newBuilder()
        .setMessage(reason)
        .setServerIsBusy(ServerIsBusy.newBuilder().setReason(reason))
        .build();
  }

  static Error tooLarge(long bytes) {
    return RegionErrors.requestTooLarge(
            "request is too large for the gateway: "
                + bytes
                + " bytes; send less data per request, or raise the gateway's heap size")
        .error();
  }

  /** A response of this type with just the error; null if the type has no region error. */
  static @Nullable Message withError(Descriptor response, Error error) {
    FieldDescriptor field = response.findFieldByName("region_error");
    return field == null
        ? null
        : DynamicMessage.newBuilder(response).setField(field, error).build();
  }

  static <Q> ServerCall.Listener<Q> reject(ServerCall<Q, ?> call, Status status, String reason) {
    call.close(status.withDescription(reason), new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
