package io.rutile.store.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.server.ServiceMethods;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RaftFramesTest {
  private final Random random = new Random(7);

  @Test
  void keepsEveryMethodOfTheService() {
    TikvGrpc.AsyncService tikv = new TikvGrpc.AsyncService() {};
    ServerServiceDefinition generated = TikvGrpc.bindService(tikv);
    ServerServiceDefinition service =
        ServiceMethods.replace(
            generated,
            ServerMethodDefinition.create(
                RaftFrames.METHOD, ServerCalls.asyncClientStreamingCall(tikv::batchRaft)));
    assertThat(service.getMethods()).hasSameSizeAs(generated.getMethods());
    String batchRaft = TikvGrpc.getBatchRaftMethod().getFullMethodName();
    assertThat(service.getMethod(batchRaft).getMethodDescriptor().getRequestMarshaller())
        .isSameAs(RaftFrames.MARSHALLER);
    assertThat(service.getServiceDescriptor().getSchemaDescriptor())
        .isEqualTo(generated.getServiceDescriptor().getSchemaDescriptor());
  }

  @Test
  void matchesTheGeneratedParser() throws Exception {
    for (int round = 0; round < 300; round++) {
      BatchRaftMessage.Builder frame = BatchRaftMessage.newBuilder();
      for (int i = random.nextInt(6); i > 0; i--) {
        frame.addMsgs((RaftMessage) randomMessage(RaftMessage.newBuilder(), 0));
      }
      if (random.nextBoolean()) {
        frame.setLastObservedTime(random.nextLong());
      }
      BatchRaftMessage sent = frame.build();
      assertThat(RaftFrames.MARSHALLER.parse(RaftFrames.MARSHALLER.stream(sent))).isEqualTo(sent);
      InputStream unknownLengthStream = new ByteArrayInputStream(sent.toByteArray());
      assertThat(RaftFrames.MARSHALLER.parse(unknownLengthStream)).isEqualTo(sent);
    }
  }

  @Test
  void rejectsTruncatedFrames() {
    RaftMessage message = (RaftMessage) randomMessage(RaftMessage.newBuilder(), 0);
    byte[] encoded = BatchRaftMessage.newBuilder().addMsgs(message).build().toByteArray();
    for (int length = 1; length < encoded.length; length++) {
      InputStream truncated = new ByteArrayInputStream(encoded, 0, length);
      assertThatThrownBy(() -> RaftFrames.MARSHALLER.parse(truncated))
          .isInstanceOfSatisfying(
              StatusRuntimeException.class,
              e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.INTERNAL));
    }
  }

  /** Fills a random subset of a message's fields with random values. */
  private Message randomMessage(Message.Builder builder, int depth) {
    for (FieldDescriptor field : builder.getDescriptorForType().getFields()) {
      boolean nested = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      if (random.nextInt(4) == 0 || (nested && depth > 3)) {
        continue;
      }
      if (field.isRepeated()) {
        for (int i = random.nextInt(3); i > 0; i--) {
          builder.addRepeatedField(field, value(builder, field, depth));
        }
      } else {
        builder.setField(field, value(builder, field, depth));
      }
    }
    return builder.build();
  }

  private Object value(Message.Builder builder, FieldDescriptor field, int depth) {
    return switch (field.getJavaType()) {
      case INT -> random.nextInt();
      case LONG -> random.nextLong();
      case BOOLEAN -> random.nextBoolean();
      case FLOAT -> random.nextFloat();
      case DOUBLE -> random.nextDouble();
      case STRING -> Integer.toString(random.nextInt());
      case BYTE_STRING -> {
        byte[] bytes = new byte[random.nextInt(300)];
        random.nextBytes(bytes);
        yield ByteString.copyFrom(bytes);
      }
      case ENUM ->
          field
              .getEnumType()
              .getValues()
              .get(random.nextInt(field.getEnumType().getValues().size()));
      case MESSAGE -> randomMessage(builder.newBuilderForField(field), depth + 1);
    };
  }

  /** Found by fuzzing: a second occurrence of a field may reset a value to zero. */
  @Test
  void aRepeatedFieldResetsValuesAsInProtobuf() throws Exception {
    for (int field : new int[] {2, 3, 4, 5, 9, 10}) {
      byte tag = (byte) (field << 3 | 2);
      byte[] frame = {0x0a, 8, tag, 2, 8, 1, tag, 2, 8, 0};
      assertThat(RaftFrames.MARSHALLER.parse(new ByteArrayInputStream(frame)))
          .as("field %d", field)
          .isEqualTo(BatchRaftMessage.parseFrom(frame));
    }
  }
}
