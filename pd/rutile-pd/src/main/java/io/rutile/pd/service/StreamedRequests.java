package io.rutile.pd.service;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.server.DecodedSize;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;

/**
 * Decodes a stream's large message only if the result fits the request quota. Otherwise it yields a
 * placeholder, for which {@link CallQuota} ends the call. Thread-safe.
 */
record StreamedRequests<Q>(PrototypeMarshaller<Q> plain, MemoryQuota quota)
    implements PrototypeMarshaller<Q> {
  static final int LARGE_BYTES = 4 << 10;

  private static final int REFUSED_FIELD = 19_000; // reserved by protobuf, so no client sends it
  private static final UnknownFieldSet REFUSED =
      UnknownFieldSet.newBuilder().mergeVarintField(REFUSED_FIELD, 1).build();

  static <Q, R> ServerMethodDefinition<Q, R> install(
      ServerMethodDefinition<Q, R> method, MemoryQuota quota) {
    var descriptor = method.getMethodDescriptor();
    if (descriptor.getType().clientSendsOneMessage()
        || !(descriptor.getRequestMarshaller() instanceof PrototypeMarshaller<Q> plain)) {
      return method;
    }
    return ServerMethodDefinition.create(
        descriptor.toBuilder(
                new StreamedRequests<>(plain, quota), descriptor.getResponseMarshaller())
            .setSchemaDescriptor(descriptor.getSchemaDescriptor())
            .build(),
        method.getServerCallHandler());
  }

  static boolean isRefused(Message request) {
    UnknownFieldSet unknown = request.getUnknownFields();
    return !unknown.isEmpty() && unknown.hasField(REFUSED_FIELD);
  }

  /** What a message counts against the quota; nothing if it is small. */
  static long charge(Message type, byte[] encoded) {
    return encoded.length < LARGE_BYTES
        ? 0
        : DecodedSize.of(type.getDescriptorForType(), encoded, 0, encoded.length);
  }

  @Override
  public Q parse(InputStream stream) {
    try {
      if (stream instanceof KnownLength && stream.available() < LARGE_BYTES) {
        return plain.parse(stream);
      }
      return getMessageClass().cast(decode(stream.readAllBytes()));
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("Invalid protobuf byte sequence")
          .withCause(e)
          .asRuntimeException();
    }
  }

  private Message decode(byte[] encoded) throws IOException {
    Message prototype = (Message) getMessagePrototype();
    long bytes = charge(prototype, encoded);
    if (bytes > quota.messageLimitBytes() || (bytes > 0 && !quota.tryAcquire(bytes))) {
      return prototype.newBuilderForType().setUnknownFields(REFUSED).build();
    }
    try {
      return prototype.getParserForType().parseFrom(encoded);
    } finally {
      quota.release(bytes);
    }
  }

  @Override
  public InputStream stream(Q request) {
    return plain.stream(request);
  }

  @Override
  public Q getMessagePrototype() {
    return Objects.requireNonNull(plain.getMessagePrototype());
  }

  @Override
  public Class<Q> getMessageClass() {
    return plain.getMessageClass();
  }
}
