package io.rutile.store.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.region.ReadGuard;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** ReadIndex contexts, in the formats of Rutile and TiKV. */
class ReadIndexContextTest {
  private static final String UUID = "f47ac10b58cc4372a5670e02b2c3d479";

  /** A request from TiKV with start_ts 300 and the range from "a" to "b". */
  private static final String TIKV_REQUEST =
      UUID + "72" + "0b" + "08ac02" + "1206" + "0a0161120162";

  private static ByteString hex(String text) {
    return ByteString.copyFrom(HexFormat.of().parseHex(text));
  }

  private static ReadGuard.Replica read(long startTs, String key) {
    byte[] start = key.getBytes(java.nio.charset.StandardCharsets.UTF_8);
    return new ReadGuard.Replica(startTs, List.of(new KeyRange(start, new byte[0])));
  }

  private static ReadIndexContext parse(ByteString bytes) {
    ReadIndexContext context = ReadIndexContext.parse(bytes);
    assertThat(context).isNotNull();
    return context;
  }

  @Test
  void aTikvRequestIsParsedAndAnsweredInItsFormat() {
    ReadIndexContext request = parse(hex(TIKV_REQUEST));
    assertThat(request.reads())
        .singleElement()
        .satisfies(read -> {
          assertThat(read.getStartTs()).isEqualTo(300);
          assertThat(read.getKeyRanges(0).getEndKey().toStringUtf8()).isEqualTo("b");
        });
    assertThat(request.checkLocks(read -> Optional.empty()))
        .as("no lock, so no new context")
        .isNull();
    LockInfo lock = LockInfo.newBuilder().setLockVersion(7).build();
    assertThat(request.checkLocks(read -> Optional.of(lock)))
        .isEqualTo(hex(UUID + "6c" + "02" + "1007"));
    assertThat(parse(hex(UUID)).reads()).as("a read without a timestamp").isEmpty();
  }

  @Test
  void tikvGetsOneNumberedRequestPerRead() {
    ByteString encoded =
        ReadIndexContext.encodeRequest(5, 9, List.of(read(300, "a"), read(400, "b")));
    RaftMessage message =
        RaftMessage.newBuilder()
            .setRegionId(2)
            .setMessage(
                Message.newBuilder()
                    .setMsgType(MessageType.MsgReadIndex)
                    .addEntries(Entry.newBuilder().setData(encoded)))
            .build();
    List<ReadIndexContext> requests =
        ReadIndexContext.forTikv(message).stream()
            .map(sent -> parse(sent.getMessage().getEntries(0).getData()))
            .toList();
    assertThat(requests).hasSize(2).allMatch(request -> request.tikvFormat());
    assertThat(requests)
        .extracting(request -> request.reads().getFirst().getStartTs())
        .containsExactly(300L, 400L);
    assertThat(requests).extracting(ReadIndexContext::readNumber).containsExactly(1, 2);
    assertThat(requests).allMatch(request -> request.peerId() == 5 && request.id() == 9);

    // Fields after a lock are ignored, such as this timestamp up to which the region has no locks.
    String requestId = "00020000000000050000000000000009";
    ReadIndexContext response =
        parse(hex(requestId + "6c" + "02" + "1007" + "6d" + "0000000000000008"));
    assertThat(response.readNumber()).isEqualTo(2);
    assertThat(response.locks()).extracting(LockInfo::getLockVersion).containsExactly(7L);
  }

  @Test
  void otherMessagesAreSentToTikvUnchanged() {
    ByteString encoded = ReadIndexContext.encodeRequest(5, 9, List.of());
    Message.Builder request =
        Message.newBuilder()
            .setMsgType(MessageType.MsgReadIndex)
            .addEntries(Entry.newBuilder().setData(encoded));
    for (Message.Builder inner : List.of(request, Message.newBuilder())) {
      RaftMessage message = RaftMessage.newBuilder().setMessage(inner).build();
      assertThat(ReadIndexContext.forTikv(message)).containsExactly(message);
    }
    assertThat(parse(encoded).readNumber()).isZero();
    assertThat(ReadIndexContext.parse(hex("00"))).isNull();
  }
}
