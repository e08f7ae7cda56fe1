package io.rutile.store.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.raftserverpb.RaftMessage;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class MessageMetricsTest {
  @Test
  void messagesThatALinkRejectsCountAsDroppedAndUnreachable() {
    MetricRegistry registry = new MetricRegistry();
    MessageMetrics metrics = new MessageMetrics(registry);
    metrics.recordSent(
        4,
        List.of(
            message(MessageType.MsgAppend),
            message(MessageType.MsgRequestPreVote),
            message(MessageType.MsgHeartbeatResponse)),
        1);
    assertThat(new String(registry.scrape(), StandardCharsets.UTF_8))
        .contains(
            "tikv_raftstore_raft_sent_message_total{status=\"accept\",type=\"append\"} 1.0",
            "tikv_raftstore_raft_sent_message_total{status=\"drop\",type=\"append\"} 0.0",
            "tikv_raftstore_raft_sent_message_total{status=\"drop\",type=\"prevote\"} 1.0",
            "tikv_raftstore_raft_sent_message_total{status=\"drop\",type=\"heartbeat_resp\"} 1.0",
            "tikv_server_report_failure_msg_total{store_id=\"4\",type=\"unreachable\"} 2.0");
  }

  private static RaftMessage message(MessageType type) {
    return RaftMessage.newBuilder().setMessage(Message.newBuilder().setMsgType(type)).build();
  }
}
