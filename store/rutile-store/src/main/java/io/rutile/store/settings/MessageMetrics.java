package io.rutile.store.settings;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.raftserverpb.RaftMessage;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Metrics of the messages between stores. Thread-safe. */
public final class MessageMetrics {
  private final CompatCounter.@Nullable Child[] accepted;
  private final CompatCounter.@Nullable Child[] dropped;
  private final CompatCounter failures;
  private final CompatCounter storesDown;
  private final CompatCounter.Child flushes;
  private final CompatCounter.Child received;
  private final Histogram.Child receivedBatchSize;

  public MessageMetrics(MetricRegistry registry) {
    CompatCounter sent =
        registry.counter(
            "tikv_raftstore_raft_sent_message_total",
            "Raft messages sent, by type and status.",
            "type",
            "status");
    accepted = byType(sent, "accept");
    dropped = byType(sent, "drop");
    failures =
        registry.counter(
            "tikv_server_report_failure_msg_total",
            "Failures to deliver Raft messages, by type and target store.",
            "type",
            "store_id");
    storesDown =
        registry.counter(
            "rutile_store_liveness_failures_total",
            "Times that another store stopped answering liveness heartbeats, by that store.",
            "store_id");
    flushes =
        registry
            .counter(
                "tikv_server_raft_message_flush_total",
                "Batches of Raft messages flushed to other stores",
                "reason")
            .labels("turn");
    received =
        registry
            .counter(
                "tikv_server_raft_message_recv_total", "Total number of raft messages received")
            .labels();
    receivedBatchSize =
        registry
            .histogram(
                "tikv_server_raft_message_batch_size",
                "Raft messages per received batch",
                Histogram.exponentialBuckets(1, 2, 10))
            .labels();
  }

  public void recordStoreDown(long storeId) {
    storesDown.labels(Long.toString(storeId)).increment();
  }

  /** Records a batch of messages from one store. */
  public void recordReceived(int count) {
    received.add(count);
    receivedBatchSize.observe(count);
  }

  private static CompatCounter.@Nullable Child[] byType(CompatCounter sent, String status) {
    var children = new CompatCounter.@Nullable Child[MessageType.values().length];
    for (MessageType type : MessageType.values()) {
      if (type != MessageType.UNRECOGNIZED) {
        children[type.getNumber()] = sent.labels(tikvName(type), status);
      }
    }
    return children;
  }

  private static String tikvName(MessageType type) {
    return switch (type) {
      case MsgRequestVote -> "vote";
      case MsgRequestVoteResponse -> "vote_resp";
      case MsgRequestPreVote -> "prevote";
      case MsgRequestPreVoteResponse -> "prevote_resp";
      default ->
          type.name()
              .substring("Msg".length())
              .replace("Response", "Resp")
              .replaceAll("(?<=[a-z])(?=[A-Z])", "_")
              .toLowerCase(Locale.ROOT);
    };
  }

  /**
   * Counts the messages of one loop iteration for one store.
   *
   * @param acceptedCount how many of them the transport accepted, counted from the first
   */
  public void recordSent(long storeId, List<RaftMessage> messages, int acceptedCount) {
    flushes.add(acceptedCount > 0 ? 1 : 0);
    for (int i = 0; i < messages.size(); i++) {
      int type = messages.get(i).getMessage().getMsgTypeValue();
      CompatCounter.Child count =
          type < accepted.length ? (i < acceptedCount ? accepted : dropped)[type] : null;
      if (count != null) {
        count.increment();
      }
    }
    if (acceptedCount < messages.size()) {
      failures.labels("unreachable", Long.toString(storeId)).add(messages.size() - acceptedCount);
    }
  }
}
