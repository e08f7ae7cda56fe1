package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchAnswerTest {
  private static final RawGetResponse FOUND =
      RawGetResponse.newBuilder().setValue(ByteString.copyFrom(new byte[300])).build();
  private static final GetResponse MISSED = GetResponse.newBuilder().setNotFound(true).build();
  private static final Response PUT =
      Response.newBuilder().setRawPut(RawPutResponse.newBuilder().setError("no")).build();

  @Test
  void isReadAsTheMessageThatItStandsFor() throws IOException {
    BatchAnswer.Builder builder = new BatchAnswer.Builder();
    builder.add(
        new long[] {1, 1 << 20},
        Response.RAWGET_FIELD_NUMBER,
        List.of(FOUND, RawGetResponse.getDefaultInstance()));
    builder.add(new long[] {-3}, BatchAnswer.ITEMS, List.of(PUT));
    builder.add(new long[] {4}, Response.GET_FIELD_NUMBER, List.of(MISSED));
    builder.rest().setTransportLayerLoad(9);
    BatchCommandsResponse wanted =
        BatchCommandsResponse.newBuilder()
            .addResponses(Response.newBuilder().setRawGet(FOUND))
            .addResponses(Response.newBuilder().setRawGet(RawGetResponse.getDefaultInstance()))
            .addResponses(PUT)
            .addResponses(Response.newBuilder().setGet(MISSED))
            .addAllRequestIds(List.of(1L, 1L << 20, -3L, 4L))
            .setTransportLayerLoad(9)
            .build();
    BatchAnswer answer = builder.build();
    assertThat(BatchCommandsResponse.parseFrom(answer.encoded())).isEqualTo(wanted);
    assertThat(builder.itemBytes())
        .isEqualTo(answer.encoded().length - builder.rest().build().getSerializedSize());
  }

  @Test
  void passesThroughTheMarshallersUnchanged() throws IOException {
    byte[] bytes = {10, 0, 18, 1, 5};
    BatchAnswer answer = new BatchAnswer(bytes);
    try (InputStream stream = WireMarshallers.ANSWERS.stream(answer)) {
      assertThat(WireMarshallers.ANSWERS.parse(stream).encoded()).isEqualTo(bytes);
    }
    BatchFrame frame = BatchFrame.decode(bytes);
    ByteArrayOutputStream copy = new ByteArrayOutputStream();
    try (InputStream stream = WireMarshallers.FRAMES.stream(frame)) {
      assertThat(stream.available()).isEqualTo(bytes.length);
      stream.transferTo(copy);
    }
    assertThat(copy.toByteArray()).isEqualTo(bytes);
  }
}
