package io.rutile.store.peer.log;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.disk.DiskSpace;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.region.RegionImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Addresses and sends a peer's messages. It also remembers senders that are not members, because an
 * uninitialized peer knows no members. Owned by: store loop.
 */
public final class PeerMessenger {
  private final Replica replica;
  private final PeerHost host;

  /** Senders that are not members, except for {@link #lastSender}. */
  private final Map<Long, Peer> nonMembers = new HashMap<>();

  private @Nullable Peer lastSender;

  PeerMessenger(Replica replica) {
    this.replica = replica;
    this.host = replica.host();
  }

  public void recordSender(RaftMessage message) {
    Peer sender = message.getFromPeer();
    Peer previous = lastSender;
    if (previous != null
        && previous.getId() != sender.getId()
        && !replica.image().isMember(previous.getId())) {
      nonMembers.put(previous.getId(), previous);
    }
    if (previous == null || previous.getId() != sender.getId()) {
      // Keep the region's own Peer object: retaining each message's copy would add GC work.
      Peer member = replica.image().peer(sender.getId());
      lastSender = member != null ? member : sender;
    }
  }

  /** The other members or, for an uninitialized peer, the known senders. */
  public Collection<Peer> otherPeers() {
    if (replica.image().initialized()) {
      return replica.image().region().getPeersList().stream()
          .filter(member -> member.getId() != replica.peerId())
          .toList();
    }
    Map<Long, Peer> known = new HashMap<>(nonMembers);
    Peer last = lastSender;
    if (last != null) {
      known.put(last.getId(), last);
    }
    return known.values();
  }

  @Nullable Peer find(long peerId) {
    Peer member = replica.image().peer(peerId);
    if (member != null) {
      return member;
    }
    Peer last = lastSender;
    return last != null && last.getId() == peerId ? last : nonMembers.get(peerId);
  }

  public void send(Message message) {
    RaftMessage.Builder addressed = address(message);
    if (addressed != null) {
      host.send(addressed.build());
    }
  }

  /** Addresses messages to be sent later, and drops those whose recipient is unknown. */
  List<RaftMessage> address(List<Message> messages) {
    if (messages.isEmpty()) {
      return List.of();
    }
    List<RaftMessage> addressed = new ArrayList<>(messages.size());
    for (Message message : messages) {
      RaftMessage.Builder envelope = address(message);
      if (envelope != null) {
        addressed.add(envelope.build());
      }
    }
    return addressed;
  }

  /** Wraps a message in its envelope. Returns null if the recipient is unknown. */
  public RaftMessage.@Nullable Builder address(Message message) {
    Peer to = find(message.getTo());
    if (to == null) {
      return null;
    }
    RaftMessage.Builder envelope = envelope(to).setMessage(message);

    if (mayCreatePeer(message)) {
      RegionImage image = replica.image();
      envelope
          .setStartKey(UnsafeByteOperations.unsafeWrap(image.start()))
          .setEndKey(UnsafeByteOperations.unsafeWrap(image.end()));
    }
    return envelope;
  }

  /** Tells a peer that it has been removed. */
  public void sendTombstone(Peer to) {
    host.send(envelope(to).setIsTombstone(true).build());
  }

  public void sendExtra(Peer to, ExtraMessage extra) {
    host.send(envelope(to).setExtraMsg(extra).build());
  }

  public RaftMessage.Builder envelope(Peer to) {
    RegionImage image = replica.image();
    RaftMessage.Builder envelope =
        RaftMessage.newBuilder()
            .setRegionId(image.id())
            .setFromPeer(image.self())
            .setToPeer(to)
            .setRegionEpoch(image.epoch());
    DiskSpace.Usage usage = replica.store().disk().usage();
    if (usage != DiskSpace.Usage.NORMAL) {
      envelope.setDiskUsageValue(usage.ordinal());
    }
    return envelope;
  }

  /**
   * Whether this is an append, a heartbeat or a snapshot: the messages of a leader that make their
   * recipient withhold its vote for an election timeout.
   */
  public static boolean isFromLeader(MessageType type) {
    return type == MessageType.MsgAppend
        || type == MessageType.MsgHeartbeat
        || type == MessageType.MsgSnapshot;
  }

  /** Whether the message makes a store create the target peer if it does not exist. */
  public static boolean mayCreatePeer(Message message) {
    return message.getMsgType() == MessageType.MsgRequestVote
        || message.getMsgType() == MessageType.MsgRequestPreVote
        || (message.getMsgType() == MessageType.MsgHeartbeat && message.getCommit() == 0);
  }
}
