package io.rutile.store.testing;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.SnapshotCFFile;
import io.rutile.store.snapshot.SnapshotFiles;
import io.rutile.store.transport.ReadIndexContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes some simulated stores behave like TiKV where it differs from Rutile. A leader transfers
 * only to a peer that has acknowledged the transfer. A snapshot is sent only after a precheck, and
 * accepted only if it lists all CFs in TiKV's order. ReadIndex requests use TiKV's format, and
 * there is no store liveness. Used by the simulation's thread.
 */
final class TikvBehavior {
  private static final List<String> CFS = List.of("default", "lock", "write");

  private record PeerKey(long regionId, long peerId) {}

  private final Set<Long> stores = new HashSet<>();
  private final Map<PeerKey, RaftMessage> pendingTransfers = new HashMap<>();
  private final Set<PeerKey> prechecked = new HashSet<>();
  private final List<RaftMessage> mergeReports = new ArrayList<>();

  List<RaftMessage> mergeReports() {
    return mergeReports;
  }

  void addStore(long storeId) {
    stores.add(storeId);
  }

  boolean isTikv(long storeId) {
    return stores.contains(storeId);
  }

  /** Rewrites outgoing messages that involve a TiKV store. */
  List<RaftMessage> onSend(List<RaftMessage> messages) {
    List<RaftMessage> sent = new ArrayList<>(messages.size());
    for (RaftMessage message : messages) {
      if (isTikv(message.getFromPeer().getStoreId()) || isTikv(message.getToPeer().getStoreId())) {
        sent.addAll(ReadIndexContext.forTikv(interceptTransfer(message)));
      } else {
        sent.add(message);
      }
    }
    return sent;
  }

  private RaftMessage interceptTransfer(RaftMessage message) {
    Message inner = message.getMessage();
    if (!isTikv(message.getFromPeer().getStoreId())
        || inner.getMsgType() != MessageType.MsgTimeoutNow) {
      return message;
    }
    pendingTransfers.put(new PeerKey(message.getRegionId(), inner.getTo()), message);
    return message.toBuilder()
        .setMessage(
            Message.newBuilder()
                .setMsgType(MessageType.MsgTransferLeader)
                .setFrom(inner.getFrom())
                .setTo(inner.getTo())
                .setIndex(1)
                .setLogTerm(inner.getTerm()))
        .build();
  }

  /** Intercepts a message before Raft sees it. Returns a reply, or null to deliver it. */
  @Nullable RaftMessage onArrival(RaftMessage message) {
    if (!isTikv(message.getToPeer().getStoreId())) {
      return null;
    }
    if (message.hasMergeTarget()) {
      mergeReports.add(message);
    }
    if (message.hasExtraMsg()
        && message.getExtraMsg().getType() == ExtraMessageType.MsgSnapGenPrecheckResponse
        && message.getExtraMsg().getSnapGenPrecheckPassed()) {
      prechecked.add(new PeerKey(message.getRegionId(), message.getFromPeer().getId()));
    }
    Message inner = message.getMessage();
    if (inner.getMsgType() != MessageType.MsgTransferLeader || inner.getIndex() == 0) {
      return null;
    }
    RaftMessage timeoutNow =
        pendingTransfers.remove(new PeerKey(message.getRegionId(), inner.getFrom()));
    if (timeoutNow == null || timeoutNow.getMessage().getTerm() != inner.getLogTerm()) {
      return null;
    }
    // TiKV's MsgTimeoutNow has no log index.
    return timeoutNow.toBuilder()
        .setMessage(timeoutNow.getMessage().toBuilder().clearIndex())
        .build();
  }

  /**
   * Whether the sender would send this snapshot and the receiver would accept it, if either is
   * TiKV.
   */
  boolean acceptsSnapshot(RaftMessage head) {
    PeerKey receiver = new PeerKey(head.getRegionId(), head.getToPeer().getId());
    boolean senderAllows = !isTikv(head.getFromPeer().getStoreId()) || prechecked.remove(receiver);
    boolean isComplete =
        SnapshotFiles.dataOf(head.getMessage().getSnapshot()).getMeta().getCfFilesList().stream()
            .map(SnapshotCFFile::getCf)
            .distinct()
            .toList()
            .equals(CFS);
    return senderAllows && (isComplete || !isTikv(head.getToPeer().getStoreId()));
  }
}
