package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class ReservingMarshallerTest {
  private static final MethodDescriptor<BatchGetRequest, byte[]> STREAM =
      EchoService.ECHO.toBuilder(
              ProtoUtils.marshaller(BatchGetRequest.getDefaultInstance()),
              EchoService.ECHO.getResponseMarshaller())
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .build();

  private final MemoryQuota quota = new MemoryQuota(64 << 20);

  @Test
  void aStreamedMessageIsLimitedByItsDecodedSizeButNotReserved() throws Exception {
    assertThat(receive(keys(1))).isEqualTo(keys(1));
    assertThat(receive(keys(10_000))).isEqualTo(keys(10_000));
    assertThat(receive(keys(300_000))).as("left undecoded").isEqualTo(keys(0));
    assertThat(quota.usedBytes()).isZero();
  }

  private static BatchGetRequest keys(int count) {
    return BatchGetRequest.newBuilder()
        .addAllKeys(Collections.nCopies(count, ByteString.EMPTY))
        .build();
  }

  private Object receive(BatchGetRequest request) throws Exception {
    ServerServiceDefinition service =
        ServerServiceDefinition.builder("rutile.test.Echo")
            .addMethod(STREAM, (_, _) -> new ServerCall.Listener<BatchGetRequest>() {})
            .build();
    MethodDescriptor<?, ?> installed =
        ReservingMarshaller.install(service).getMethods().iterator().next().getMethodDescriptor();
    return MemoryQuotaTracer.factory(quota)
        .newServerStreamTracer(STREAM.getFullMethodName(), new Metadata())
        .filterContext(Context.ROOT)
        .call(() -> installed.parseRequest(STREAM.streamRequest(request)));
  }
}
