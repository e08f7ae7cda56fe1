package io.rutile.bench.raft;

import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.TriggerLeaderElectionRequest;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.List;

/**
 * MicroRaft's messages as bytes: a tag, group, sender and term, then what the message has of its
 * own. Groups are integers, operations byte arrays, and members never change.
 */
final class MicroRaftCodec {
  /** A node of every group, by the number of its store. */
  record Endpoint(int store) implements RaftEndpoint {
    @Override
    public Object getId() {
      return store;
    }
  }

  private static final int APPEND = 0;
  private static final int APPENDED = 1;
  private static final int NOT_APPENDED = 2;
  private static final int PRE_VOTE = 3;
  private static final int PRE_VOTED = 4;
  private static final int VOTE = 5;
  private static final int VOTED = 6;
  private static final int TAKE_OVER = 7;
  private static final int INSTALL = 8;
  private static final int INSTALLED = 9;

  private final RaftModelFactory factory = new DefaultRaftModelFactory();
  private final List<RaftEndpoint> members;

  MicroRaftCodec(List<RaftEndpoint> members) {
    this.members = members;
  }

  void write(RaftMessage message, ByteBuf out) {
    int start = out.writerIndex();
    out.writeByte(0);
    out.writeInt((Integer) message.getGroupId());
    out.writeInt((Integer) message.getSender().getId());
    out.writeInt(message.getTerm());
    out.setByte(start, writeBody(message, out));
  }

  private static int writeBody(RaftMessage message, ByteBuf out) {
    return switch (message) {
      case AppendEntriesRequest append -> {
        out.writeInt(append.getPreviousLogTerm());
        out.writeLong(append.getPreviousLogIndex());
        out.writeLong(append.getCommitIndex());
        out.writeLong(append.getQuerySequenceNumber());
        out.writeLong(append.getFlowControlSequenceNumber());
        out.writeInt(append.getLogEntries().size());
        for (LogEntry entry : append.getLogEntries()) {
          out.writeLong(entry.getIndex());
          out.writeInt(entry.getTerm());
          writeBytes(entry.getOperation(), out);
        }
        yield APPEND;
      }
      case AppendEntriesSuccessResponse answer -> {
        out.writeLong(answer.getLastLogIndex());
        out.writeLong(answer.getQuerySequenceNumber());
        out.writeLong(answer.getFlowControlSequenceNumber());
        yield APPENDED;
      }
      case AppendEntriesFailureResponse answer -> {
        out.writeLong(answer.getExpectedNextIndex());
        out.writeLong(answer.getQuerySequenceNumber());
        out.writeLong(answer.getFlowControlSequenceNumber());
        yield NOT_APPENDED;
      }
      case PreVoteRequest vote -> {
        out.writeInt(vote.getLastLogTerm());
        out.writeLong(vote.getLastLogIndex());
        yield PRE_VOTE;
      }
      case PreVoteResponse answer -> {
        out.writeBoolean(answer.isGranted());
        yield PRE_VOTED;
      }
      case VoteRequest vote -> {
        out.writeInt(vote.getLastLogTerm());
        out.writeLong(vote.getLastLogIndex());
        out.writeBoolean(vote.isSticky());
        yield VOTE;
      }
      case VoteResponse answer -> {
        out.writeBoolean(answer.isGranted());
        yield VOTED;
      }
      case TriggerLeaderElectionRequest order -> {
        out.writeInt(order.getLastLogTerm());
        out.writeLong(order.getLastLogIndex());
        yield TAKE_OVER;
      }
      case InstallSnapshotRequest install -> {
        writeSnapshot(install, out);
        yield INSTALL;
      }
      case InstallSnapshotResponse answer -> {
        out.writeLong(answer.getSnapshotIndex());
        out.writeInt(answer.getRequestedSnapshotChunkIndex());
        out.writeLong(answer.getQuerySequenceNumber());
        out.writeLong(answer.getFlowControlSequenceNumber());
        yield INSTALLED;
      }
      default -> throw new IllegalArgumentException("unknown message " + message);
    };
  }

  RaftMessage read(ByteBuf in) {
    int tag = in.readByte();
    Integer group = in.readInt();
    RaftEndpoint sender = members.get(in.readInt() - 1);
    int term = in.readInt();
    return switch (tag) {
      case APPEND ->
          factory
              .createAppendEntriesRequestBuilder()
              .setGroupId(group)
              .setSender(sender)
              .setTerm(term)
              .setPreviousLogTerm(in.readInt())
              .setPreviousLogIndex(in.readLong())
              .setCommitIndex(in.readLong())
              .setQuerySequenceNumber(in.readLong())
              .setFlowControlSequenceNumber(in.readLong())
              .setLogEntries(readEntries(in))
              .build();
      case APPENDED ->
          factory
              .createAppendEntriesSuccessResponseBuilder()
              .setGroupId(group)
              .setSender(sender)
              .setTerm(term)
              .setLastLogIndex(in.readLong())
              .setQuerySequenceNumber(in.readLong())
              .setFlowControlSequenceNumber(in.readLong())
              .build();
      case NOT_APPENDED ->
          factory
              .createAppendEntriesFailureResponseBuilder()
              .setGroupId(group)
              .setSender(sender)
              .setTerm(term)
              .setExpectedNextIndex(in.readLong())
              .setQuerySequenceNumber(in.readLong())
              .setFlowControlSequenceNumber(in.readLong())
              .build();
      case INSTALL -> readSnapshot(group, sender, term, in);
      case INSTALLED ->
          factory
              .createInstallSnapshotResponseBuilder()
              .setGroupId(group)
              .setSender(sender)
              .setTerm(term)
              .setSnapshotIndex(in.readLong())
              .setRequestedSnapshotChunkIndex(in.readInt())
              .setQuerySequenceNumber(in.readLong())
              .setFlowControlSequenceNumber(in.readLong())
              .build();
      default -> readElection(tag, group, sender, term, in);
    };
  }

  private RaftMessage readElection(
      int tag, Integer group, RaftEndpoint sender, int term, ByteBuf in) {
    return switch (tag) {
      case PRE_VOTE ->
          factory
              .createPreVoteRequestBuilder()
              .setGroupId(group)
              .setSender(sender)
              .setTerm(term)
              .setLastLogTerm(in.readInt())
              .setLastLogIndex(in.readLong())
              .build();
      case PRE_VOTED ->
          factory
              .createPreVoteResponseBuilder()
              .setGroupId(group)
              .setSender(sender)
              .setTerm(term)
              .setGranted(in.readBoolean())
              .build();
      case VOTE ->
          factory
              .createVoteRequestBuilder()
              .setGroupId(group)
              .setSender(sender)
              .setTerm(term)
              .setLastLogTerm(in.readInt())
              .setLastLogIndex(in.readLong())
              .setSticky(in.readBoolean())
              .build();
      case VOTED ->
          factory
              .createVoteResponseBuilder()
              .setGroupId(group)
              .setSender(sender)
              .setTerm(term)
              .setGranted(in.readBoolean())
              .build();
      case TAKE_OVER ->
          factory
              .createTriggerLeaderElectionRequestBuilder()
              .setGroupId(group)
              .setSender(sender)
              .setTerm(term)
              .setLastLogTerm(in.readInt())
              .setLastLogIndex(in.readLong())
              .build();
      default -> throw new IllegalArgumentException("unknown tag " + tag);
    };
  }

  private List<LogEntry> readEntries(ByteBuf in) {
    int count = in.readInt();
    List<LogEntry> entries = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      entries.add(
          factory
              .createLogEntryBuilder()
              .setIndex(in.readLong())
              .setTerm(in.readInt())
              .setOperation(readBytes(in))
              .build());
    }
    return entries;
  }

  /** The state that is counted has one chunk. */
  private static void writeSnapshot(InstallSnapshotRequest install, ByteBuf out) {
    out.writeBoolean(install.isSenderLeader());
    out.writeInt(install.getSnapshotTerm());
    out.writeLong(install.getSnapshotIndex());
    out.writeLong(install.getGroupMembersView().getLogIndex());
    out.writeLong(install.getQuerySequenceNumber());
    out.writeLong(install.getFlowControlSequenceNumber());
    SnapshotChunk chunk = install.getSnapshotChunk();
    out.writeBoolean(chunk != null);
    if (chunk != null) {
      writeBytes(chunk.getOperation(), out);
    }
  }

  private RaftMessage readSnapshot(Integer group, RaftEndpoint sender, int term, ByteBuf in) {
    var request =
        factory
            .createInstallSnapshotRequestBuilder()
            .setGroupId(group)
            .setSender(sender)
            .setTerm(term)
            .setSenderLeader(in.readBoolean())
            .setTotalSnapshotChunkCount(1)
            .setSnapshottedMembers(members);
    int snapshotTerm = in.readInt();
    long index = in.readLong();
    RaftGroupMembersView view =
        factory
            .createRaftGroupMembersViewBuilder()
            .setLogIndex(in.readLong())
            .setMembers(members)
            .setVotingMembers(members)
            .build();
    request
        .setSnapshotTerm(snapshotTerm)
        .setSnapshotIndex(index)
        .setGroupMembersView(view)
        .setQuerySequenceNumber(in.readLong())
        .setFlowControlSequenceNumber(in.readLong());
    if (in.readBoolean()) {
      request.setSnapshotChunk(
          factory
              .createSnapshotChunkBuilder()
              .setIndex(index)
              .setTerm(snapshotTerm)
              .setOperation(readBytes(in))
              .setSnapshotChunkIndex(0)
              .setSnapshotChunkCount(1)
              .setGroupMembersView(view)
              .build());
    }
    return request.build();
  }

  private static void writeBytes(Object operation, ByteBuf out) {
    byte[] bytes = (byte[]) operation;
    out.writeInt(bytes.length);
    out.writeBytes(bytes);
  }

  private static byte[] readBytes(ByteBuf in) {
    return ByteBufUtil.getBytes(in.readSlice(in.readInt()));
  }
}
