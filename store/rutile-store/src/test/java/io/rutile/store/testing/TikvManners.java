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
 * Has some of the simulated stores deal with others as TiKV does, where that differs from Rutile: a
 * leader hands over only to a peer that has said that it is ready, a snapshot goes only to a store
 * that has a place for it, one is taken only when it names all families in TiKV's order, and
 * replicas ask for reads in TiKV's form, and there is no store liveness. Used by the thread of the
 * simulation.
 */
final class TikvManners {
  private static final List<String> FAMILIES = List.of("default", "lock", "write");

  /** A peer of a region, on a store of TiKV or as it is asked by one. */
  private record Pair(long regionId, long peerId) {}

  private final Set<Long> stores = new HashSet<>();
  private final Map<Pair, RaftMessage> handOvers = new HashMap<>();
  private final Set<Pair> placed = new HashSet<>();

  void adopt(long storeId) {
    stores.add(storeId);
  }

  boolean has(long storeId) {
    return stores.contains(storeId);
  }

  /** What goes out when a store means to send messages to another. */
  List<RaftMessage> onSend(List<RaftMessage> messages) {
    List<RaftMessage> sent = new ArrayList<>(messages.size());
    for (RaftMessage message : messages) {
      if (has(message.getFromPeer().getStoreId()) || has(message.getToPeer().getStoreId())) {
        sent.addAll(ReadIndexContext.forTikv(handOver(message)));
      } else {
        sent.add(message);
      }
    }
    return sent;
  }

  private RaftMessage handOver(RaftMessage message) {
    Message inner = message.getMessage();
    if (!has(message.getFromPeer().getStoreId())
        || inner.getMsgType() != MessageType.MsgTimeoutNow) {
      return message;
    }
    handOvers.put(new Pair(message.getRegionId(), inner.getTo()), message);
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

  /**
   * What a store does about a message before Raft sees it: an answer, or null to let Raft see it.
   */
  @Nullable RaftMessage onArrival(RaftMessage message) {
    if (!has(message.getToPeer().getStoreId())) {
      return null;
    }
    if (message.hasExtraMsg()
        && message.getExtraMsg().getType() == ExtraMessageType.MsgSnapGenPrecheckResponse
        && message.getExtraMsg().getSnapGenPrecheckPassed()) {
      placed.add(new Pair(message.getRegionId(), message.getFromPeer().getId()));
    }
    Message inner = message.getMessage();
    if (inner.getMsgType() != MessageType.MsgTransferLeader || inner.getIndex() == 0) {
      return null;
    }
    RaftMessage order = handOvers.remove(new Pair(message.getRegionId(), inner.getFrom()));
    if (order == null || order.getMessage().getTerm() != inner.getLogTerm()) {
      return null;
    }
    // TiKV's order does not say where the log ends.
    return order.toBuilder().setMessage(order.getMessage().toBuilder().clearIndex()).build();
  }

  /** Whether a snapshot would pass between these stores. */
  boolean admits(RaftMessage head) {
    Pair receiver = new Pair(head.getRegionId(), head.getToPeer().getId());
    boolean mayLeave = !has(head.getFromPeer().getStoreId()) || placed.remove(receiver);
    boolean isComplete =
        SnapshotFiles.dataOf(head.getMessage().getSnapshot()).getMeta().getCfFilesList().stream()
            .map(SnapshotCFFile::getCf)
            .distinct()
            .toList()
            .equals(FAMILIES);
    return mayLeave && (isComplete || !has(head.getToPeer().getStoreId()));
  }
}
