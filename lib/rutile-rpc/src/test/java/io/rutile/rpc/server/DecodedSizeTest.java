package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.Expr;
import org.junit.jupiter.api.Test;

class DecodedSizeTest {
  @Test
  void manySmallFieldsTakeMoreThanOneLargeValue() {
    PrewriteRequest.Builder large = PrewriteRequest.newBuilder();
    large.addMutationsBuilder().setValue(ByteString.copyFrom(new byte[50_000]));
    PrewriteRequest.Builder many = PrewriteRequest.newBuilder();
    for (int i = 0; i < 10_000; i++) {
      many.addMutationsBuilder().setKey(ByteString.copyFromUtf8("k"));
    }
    assertThat(sizeOf(large.build())).isBetween(150_000L, 151_000L);
    assertThat(sizeOf(many.build())).isGreaterThan(3_000_000);
  }

  @Test
  void countsTheNodesOfAQueryPlan() {
    DAGRequest.Builder plan = DAGRequest.newBuilder();
    Expr.Builder in = plan.addExecutorsBuilder().getSelectionBuilder().addConditionsBuilder();
    for (int i = 0; i < 10_000; i++) {
      in.addChildrenBuilder();
    }
    assertThat(sizeOf(Request.newBuilder().setData(plan.build().toByteString()).build()))
        .isGreaterThan(1_000_000);
  }

  @Test
  void malformedMessageIsChargedByItsActualLength() {
    byte[] truncated = {0x12, 0x7F, 1};
    assertThat(DecodedSize.of(PrewriteRequest.getDescriptor(), truncated, 0, 3)).isLessThan(1000);
  }

  private static long sizeOf(Message message) {
    return DecodedSize.of(
        message.getDescriptorForType(), message.toByteArray(), 0, message.getSerializedSize());
  }
}
