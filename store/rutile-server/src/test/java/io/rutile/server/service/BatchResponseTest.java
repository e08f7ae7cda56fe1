package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Drainable;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchResponseTest {
  private static final RawGetResponse FOUND =
      RawGetResponse.newBuilder().setValue(ByteString.copyFrom(new byte[300])).build();
  private static final GetResponse MISSED = GetResponse.newBuilder().setNotFound(true).build();
  private static final Response PUT =
      Response.newBuilder().setRawPut(RawPutResponse.newBuilder().setError("no")).build();

  @Test
  void encodesLikeTheProtobufMessage() throws IOException {
    BatchResponse.Builder builder = new BatchResponse.Builder();
    builder.add(
        new long[] {1, 1 << 20},
        Response.RAWGET_FIELD_NUMBER,
        List.of(FOUND, RawGetResponse.getDefaultInstance()));
    builder.add(new long[] {-3}, BatchResponse.ITEMS, List.of(PUT));
    builder.add(new long[] {4}, Response.GET_FIELD_NUMBER, List.of(MISSED));
    builder.envelope().setTransportLayerLoad(9);
    BatchCommandsResponse expected =
        BatchCommandsResponse.newBuilder()
            .addResponses(Response.newBuilder().setRawGet(FOUND))
            .addResponses(Response.newBuilder().setRawGet(RawGetResponse.getDefaultInstance()))
            .addResponses(PUT)
            .addResponses(Response.newBuilder().setGet(MISSED))
            .addAllRequestIds(List.of(1L, 1L << 20, -3L, 4L))
            .setTransportLayerLoad(9)
            .build();
    byte[] encoded = WireMarshallers.RESPONSES.stream(builder.build()).readAllBytes();
    assertThat(BatchCommandsResponse.parseFrom(encoded)).isEqualTo(expected);
    assertThat(builder.itemBytes())
        .isEqualTo(encoded.length - builder.envelope().build().getSerializedSize());
  }

  @Test
  void passesThroughTheMarshallersUnchanged() throws IOException {
    byte[] bytes = {10, 0, 18, 1, 5};
    BatchResponse answer = WireMarshallers.RESPONSES.parse(new ByteArrayInputStream(bytes));
    assertThat(WireMarshallers.RESPONSES.stream(answer)).hasBinaryContent(bytes);
    BatchFrame frame = BatchFrame.decode(bytes, Long.MAX_VALUE);
    ByteArrayOutputStream copy = new ByteArrayOutputStream();
    try (InputStream stream = WireMarshallers.frames(MemoryQuota.unlimited()).stream(frame)) {
      assertThat(stream.available()).isEqualTo(bytes.length);
      stream.transferTo(copy);
    }
    assertThat(copy.toByteArray()).isEqualTo(bytes);
  }

  @Test
  void streamsALargeResponseIntoTheTransport() throws IOException {
    RawGetResponse large =
        RawGetResponse.newBuilder().setValue(ByteString.copyFrom(new byte[2 << 20])).build();
    BatchResponse.Builder builder = new BatchResponse.Builder();
    builder.add(new long[] {7}, Response.RAWGET_FIELD_NUMBER, List.of(large));
    ByteArrayOutputStream wire = new ByteArrayOutputStream();
    int size = ((Drainable) WireMarshallers.RESPONSES.stream(builder.build())).drainTo(wire);
    assertThat(size).isEqualTo(wire.size());
    assertThat(BatchCommandsResponse.parseFrom(wire.toByteArray()).getResponses(0).getRawGet())
        .isEqualTo(large);
  }
}
