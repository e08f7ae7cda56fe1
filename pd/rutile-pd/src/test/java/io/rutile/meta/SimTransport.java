package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.meta.peer.MemberIdentity;
import io.rutile.meta.peer.PeerLinks;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.PeerFrame;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A transport that uses the production links and frames, with a {@link MetaSimNetwork} in place of
 * gRPC streams.
 */
final class SimTransport implements PeerTransport, LeaderClient {
  private static final long GROUP_ID = 3;

  record Link(String address) implements PeerLinks.Link {
    @Override
    public void finish() {}

    @Override
    public void close() {}
  }

  final MemberIdentity identity;
  final PeerLinks<Link> links;
  private final MetaSim sim;
  private final SimMember member;

  SimTransport(MetaSim sim, SimMember member) {
    this.sim = sim;
    this.member = member;
    this.identity = new MemberIdentity(GROUP_ID, member.id);
    this.links = new PeerLinks<>(member.id, (_, address) -> new Link(address));
  }

  @Override
  public void updateMembers(List<MemberRecord> members) {
    links.updateMembers(members);
  }

  @Override
  public void send(List<Message> messages) {
    messages.forEach(message -> send(message, ByteString.EMPTY));
  }

  @Override
  public void sendSnapshot(Message message, InputStream file) {
    sim.stats().snapshots++;
    try (file) {
      if (!send(message, ByteString.readFrom(file))) {
        member.store().reportSnapshot(message.getTo(), false);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean send(Message message, ByteString file) {
    requireNoLeaseIfElecting(message);
    Link link = links.get(message.getTo());
    if (link != null) {
      PeerFrame.Builder frame = identity.newFrame(message.getTo()).addMessages(message);
      sim.bug.inject(frame.getSenderBuilder());
      sim.network.send(
          new MetaSimNetwork.Packet(member, link.address(), frame.build(), file), sim.nanos());
    }
    return link != null;
  }

  /**
   * Fails if a leader enables another member's election while its own lease is valid. The store's
   * thread may stall right after a send, while request threads keep checking the lease.
   */
  private void requireNoLeaseIfElecting(Message message) {
    MessageType type = message.getMsgType();
    boolean enablesElection =
        type == MessageType.MsgTimeoutNow
            || (type == MessageType.MsgRequestVoteResponse && !message.getReject());
    if (enablesElection && member.store().isLeaseValid(member.store().leadership().term())) {
      throw new AssertionError("member " + member.id + " sent " + type + " under its lease");
    }
  }

  @Override
  public CompletionStage<Void> publish(long leaderId, MemberRecord record) {
    Link link = links.get(leaderId);
    SimMember leader =
        link == null ? null : sim.network.connect(member, link.address(), sim.nanos());
    return leader == null || leader.id != leaderId
        ? CompletableFuture.failedFuture(MetaStoreException.notLeader())
        : leader.store().updateMember(record);
  }

  @Override
  public void close() {}
}
