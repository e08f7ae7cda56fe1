package io.rutile.raft.core;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds outgoing messages until the next Ready. Append responses, granted votes and vote requests
 * imply that some state is durable, so they wait for the Ready's write. All other messages,
 * including pre-votes and responses to a stale leader, may be sent at once.
 */
final class Outbox {
  private List<Message> immediate = List.of();
  private List<Message> afterWrite = List.of();

  void send(Message message) {
    if (immediate.isEmpty()) {
      immediate = new ArrayList<>();
    }
    immediate.add(message);
  }

  /**
   * Queues a message until the write is durable. A successful append response replaces the last
   * queued message if it makes that message redundant.
   */
  void sendAfterWrite(Message message) {
    if (afterWrite.isEmpty()) {
      afterWrite = new ArrayList<>();
    } else if (supersedes(message, afterWrite.getLast())) {
      afterWrite.set(afterWrite.size() - 1, message);
      return;
    }
    afterWrite.add(message);
  }

  private static boolean supersedes(Message message, Message older) {
    return message.getMsgType() == MessageType.MsgAppendResponse
        && older.getMsgType() == MessageType.MsgAppendResponse
        && !message.getReject()
        && !older.getReject()
        && message.getTerm() == older.getTerm()
        && message.getTo() == older.getTo()
        && message.getIndex() >= older.getIndex();
  }

  boolean isEmpty() {
    return immediate.isEmpty() && afterWrite.isEmpty();
  }

  List<Message> take() {
    List<Message> taken = immediate;
    immediate = List.of();
    return taken;
  }

  List<Message> takeAfterWrite() {
    List<Message> taken = afterWrite;
    afterWrite = List.of();
    return taken;
  }
}
