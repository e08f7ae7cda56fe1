package io.rutile.coprocessor.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.EncodeType;
import io.rutile.proto.tipb.Error;
import io.rutile.proto.tipb.SelectResponse;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class ResponseBytesTest {
  private static final SelectResponse WITHOUT_ROWS =
      SelectResponse.newBuilder()
          .addWarnings(Error.newBuilder().setCode(1292).setMsg("Truncated"))
          .setWarningCount(1)
          .addOutputCounts(7)
          .setEncodeType(EncodeType.TypeChunk)
          .build();

  @Test
  void encodesAnEquivalentMessage() throws InvalidProtocolBufferException {
    SelectResponse.Builder response = WITHOUT_ROWS.toBuilder();
    for (int length : new int[] {0, 1, 127, 128, 20_000, 3_000_000}) {
      byte[] rows = new byte[length];
      Arrays.fill(rows, (byte) length);
      response.addChunks(Chunk.newBuilder().setRowsData(ByteString.copyFrom(rows)));
    }
    assertSame(response.build());
    assertSame(WITHOUT_ROWS);
    assertSame(SelectResponse.getDefaultInstance());
  }

  private static void assertSame(SelectResponse response) throws InvalidProtocolBufferException {
    ByteString bytes = ResponseBytes.of(response);
    assertThat(bytes.size()).isEqualTo(response.getSerializedSize());
    assertThat(SelectResponse.parseFrom(bytes)).isEqualTo(response);
  }
}
