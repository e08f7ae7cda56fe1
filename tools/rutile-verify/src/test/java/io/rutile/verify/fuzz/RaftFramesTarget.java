package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.store.transport.RaftFrames;
import java.io.ByteArrayInputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes {@link RaftFrames}, which must accept and reject the same inputs as the generated parser.
 */
final class RaftFramesTarget implements FuzzTarget {
  private static final Parser<BatchRaftMessage> GENERATED =
      DiscardUnknownFieldsParser.wrap(BatchRaftMessage.parser());

  @Override
  public String name() {
    return "raft-frames";
  }

  @Override
  public List<byte[]> seeds() {
    RaftMessage.Builder envelope =
        RaftMessage.newBuilder()
            .setRegionId(7)
            .setFromPeer(Peer.newBuilder().setId(8).setStoreId(1))
            .setToPeer(Peer.newBuilder().setId(9).setStoreId(2))
            .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(3).setVersion(400));
    Entry entry =
        Entry.newBuilder().setTerm(6).setIndex(90).setData(ByteString.copyFromUtf8("put")).build();
    Message append =
        Message.newBuilder()
            .setMsgType(MessageType.MsgAppend)
            .setTerm(6)
            .setCommit(88)
            .addEntries(entry)
            .addEntries(entry.toBuilder().setIndex(91))
            .build();
    RaftMessage first = envelope.clone().setMessage(append).build();
    RaftMessage second =
        envelope
            .clone()
            .setStartKey(ByteString.copyFromUtf8("a"))
            .setEndKey(ByteString.copyFromUtf8("b"))
            .setExtraMsg(ExtraMessage.newBuilder().setIndex(5))
            .setIsTombstone(true)
            .build();
    return List.of(
        BatchRaftMessage.newBuilder().addMsgs(first).addMsgs(second).build().toByteArray(),
        BatchRaftMessage.newBuilder().addMsgs(first).setLastObservedTime(5).build().toByteArray());
  }

  @Override
  public void check(byte[] input) {
    @Nullable BatchRaftMessage expected = tryParse(input);
    try {
      BatchRaftMessage actual = RaftFrames.MARSHALLER.parse(new ByteArrayInputStream(input));
      assertThat(tryParse(actual.toByteArray())).isEqualTo(expected);
    } catch (StatusRuntimeException e) {
      assertThat(e.getStatus().getCode()).isEqualTo(Code.INTERNAL);
      assertThat(expected).isNull();
    }
  }

  private static @Nullable BatchRaftMessage tryParse(byte[] input) {
    try {
      return GENERATED.parseFrom(input);
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }
}
