package io.rutile.rpc.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reserves memory for a request's estimated {@link DecodedSize} before decoding it. If the
 * reservation fails, the marshaller returns an empty message, and {@link MemoryQuotaInterceptor}
 * ends the call.
 *
 * @param streamed whether the call is a stream of requests, in which case memory is reserved only
 *     for large requests
 */
record ReservingMarshaller<Q>(PrototypeMarshaller<Q> delegate, boolean streamed)
    implements PrototypeMarshaller<Q> {
  private static final int INFLATE_BYTES = 64 << 10;

  /**
   * Returns the service with this marshaller on every method that takes protobuf requests and is
   * not client-streaming.
   */
  static ServerServiceDefinition install(ServerServiceDefinition service) {
    return ServiceMethods.replace(
        service,
        service.getMethods().stream()
            .map(ReservingMarshaller::install)
            .toArray(ServerMethodDefinition<?, ?>[]::new));
  }

  private static <Q, R> ServerMethodDefinition<Q, R> install(ServerMethodDefinition<Q, R> method) {
    var descriptor = method.getMethodDescriptor();
    boolean streamed = descriptor.getType() == MethodType.BIDI_STREAMING;
    if ((streamed || descriptor.getType().clientSendsOneMessage())
        && descriptor.getRequestMarshaller() instanceof PrototypeMarshaller<Q> delegate
        && delegate.getMessagePrototype() instanceof Message) {
      return ServerMethodDefinition.create(
          descriptor.toBuilder(
                  new ReservingMarshaller<>(delegate, streamed), descriptor.getResponseMarshaller())
              .setSchemaDescriptor(descriptor.getSchemaDescriptor())
              .build(),
          method.getServerCallHandler());
    }
    return method;
  }

  @Override
  public Q parse(InputStream stream) {
    CallMemory memory = CallMemory.current();
    try {
      if (stream instanceof KnownLength && stream.available() < DecodedSize.MIN_SCANNED_BYTES) {
        return streamed || memory.reserveDecoded(DecodedSize.ofSmall(stream.available()))
            ? delegate.parse(stream)
            : getMessagePrototype();
      }
      return memory.rejection() == null ? parseLarge(stream, memory) : getMessagePrototype();
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("Invalid protobuf byte sequence")
          .withCause(e)
          .asRuntimeException();
    }
  }

  /** Retains the reservation while parsing, since a cancellation would otherwise release it. */
  private Q parseLarge(InputStream stream, CallMemory memory) throws IOException {
    memory.request.retain();
    Q request = null;
    try {
      byte[] encoded =
          stream instanceof KnownLength ? read(stream, memory) : inflate(stream, memory);
      request = encoded == null ? null : decode(encoded, memory);
      return request == null ? getMessagePrototype() : request;
    } finally {
      if (request == null) {
        memory.releaseStreamed();
      }
      memory.request.release();
    }
  }

  /** Reads an uncompressed message. Returns null if it does not fit in the quota. */
  private static byte @Nullable [] read(InputStream stream, CallMemory memory) throws IOException {
    int length = stream.available();
    return memory.reserveEncoded(length) ? DecodeLimit.readFully(stream, length) : null;
  }

  /**
   * Reads a compressed message, which may inflate to a thousand times its wire size. Returns null
   * as soon as it exceeds the quota.
   */
  private static byte @Nullable [] inflate(InputStream stream, CallMemory memory)
      throws IOException {
    ByteString message = ByteString.EMPTY;
    do {
      byte[] chunk = stream.readNBytes(INFLATE_BYTES);
      message = message.concat(ByteString.copyFrom(chunk));
      if (chunk.length < INFLATE_BYTES) {
        return message.toByteArray();
      }
    } while (memory.reserveEncoded(INFLATE_BYTES));
    return null;
  }

  private @Nullable Q decode(byte[] encoded, CallMemory memory)
      throws InvalidProtocolBufferException {
    Message prototype = (Message) getMessagePrototype();
    long size = DecodedSize.of(prototype.getDescriptorForType(), encoded, 0, encoded.length);
    boolean exempt = streamed && encoded.length < DecodedSize.MIN_SCANNED_BYTES;
    if (!exempt && !memory.reserveDecoded(size)) {
      return null;
    }
    return getMessageClass().cast(prototype.getParserForType().parseFrom(encoded));
  }

  @Override
  public InputStream stream(Q request) {
    return delegate.stream(request);
  }

  @Override
  public Q getMessagePrototype() {
    return Objects.requireNonNull(delegate.getMessagePrototype());
  }

  @Override
  public Class<Q> getMessageClass() {
    return delegate.getMessageClass();
  }
}
