package io.rutile.meta;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.pdmetapb.MemberRecord;
import java.io.InputStream;
import java.util.List;

/** Carries Raft messages to other members. Called by the store's thread; never blocks. */
public interface PeerTransport extends AutoCloseable {
  /** Updates the members' addresses. Called whenever they change. */
  void updateMembers(List<MemberRecord> members);

  /** Sends messages. They may be lost. */
  void send(List<Message> messages);

  /** Sends a MsgSnapshot with its file, closes the file, and reports the outcome to the store. */
  void sendSnapshot(Message message, InputStream file);

  @Override
  void close();

  /** The transport of a single-member group. */
  PeerTransport NONE =
      new PeerTransport() {
        @Override
        public void updateMembers(List<MemberRecord> members) {}

        @Override
        public void send(List<Message> messages) {}

        @Override
        public void sendSnapshot(Message message, InputStream file) {
          throw new IllegalStateException("there is no other member");
        }

        @Override
        public void close() {}
      };
}
