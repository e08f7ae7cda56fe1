package io.rutile.store.transport;

import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.release.StoreProgram;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.raftserverpb.Done;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.proto.tikvpb.TikvGrpc;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A stream of Raft messages to one store, with a bounded queue in front of it. */
final class StoreLink extends StoreStream<BatchRaftMessage, Done> {
  private static final Logger LOG = LoggerFactory.getLogger(StoreLink.class);

  /** The queue limit: about what one loop iteration produces for thousands of regions. */
  private static final int MAX_QUEUED_MESSAGES = 16_384;

  /** The bytes that a link may always queue, so that stalled links do not hold up the others. */
  private static final long RESERVED_BYTES = 256 << 10;

  private static final int MAX_FRAME_BYTES = 8 << 20;

  private final MemoryQuota quota;
  private final IntSupplier maxFrameMessages;
  private final LongConsumer onUnreachable;
  private final ArrayDeque<RaftMessage> queue = new ArrayDeque<>();
  private long queuedBytes;

  /** Whether the other store runs TiKV, according to PD when the link was opened. */
  private boolean toTikv;

  /**
   * Creates the link.
   *
   * @param quota the memory quota shared by the queues of all links; a queue may grow until it is
   *     as large as the unused quota
   * @param maxFrameMessages the maximum number of messages per frame
   * @param onUnreachable receives the store's ID once per outage
   */
  StoreLink(
      long storeId,
      int number,
      Dialer dialer,
      MemoryQuota quota,
      IntSupplier maxFrameMessages,
      LongConsumer onUnreachable) {
    super(storeId, number, dialer, TikvGrpc.getBatchRaftMethod());
    this.quota = quota;
    this.maxFrameMessages = maxFrameMessages;
    this.onUnreachable = onUnreachable;
  }

  /** Sends or queues messages, and returns how many were accepted. */
  int send(List<RaftMessage> messages) {
    int accepted = enqueue(messages);
    flush();
    return accepted;
  }

  private synchronized int enqueue(List<RaftMessage> messages) {
    if (!isUsable()) {
      return 0;
    }
    int accepted = 0;
    while (accepted < messages.size() && hasRoom()) {
      RaftMessage message = messages.get(accepted++);
      queue.add(message);
      queuedBytes += message.getSerializedSize();
      quota.charge(message.getSerializedSize());
    }
    return accepted;
  }

  private boolean hasRoom() {
    return queue.size() < MAX_QUEUED_MESSAGES
        && (queuedBytes < RESERVED_BYTES || queuedBytes < quota.limitBytes() - quota.usedBytes());
  }

  @Override
  void onOpened(Store store) {
    toTikv = StoreProgram.of(store.getGitHash(), "") == StoreProgram.TIKV;
  }

  @Override
  @Nullable BatchRaftMessage nextFrame() {
    if (queue.isEmpty()) {
      return null;
    }
    BatchRaftMessage.Builder frame = BatchRaftMessage.newBuilder();
    int bytes = 0;
    while (!queue.isEmpty()
        && frame.getMsgsCount() < maxFrameMessages.getAsInt()
        && bytes < MAX_FRAME_BYTES) {
      RaftMessage message = queue.remove();
      bytes += message.getSerializedSize();
      if (toTikv) {
        frame.addAllMsgs(ReadIndexContext.forTikv(message));
      } else {
        frame.addMsgs(message);
      }
    }
    queuedBytes -= bytes;
    quota.release(bytes);
    return frame.build();
  }

  @Override
  void discard() {
    queue.clear();
    quota.release(queuedBytes);
    queuedBytes = 0;
  }

  @Override
  void onFailed(Status status, boolean first) {
    if (first) {
      LOG.atInfo()
          .addKeyValue("store_id", storeId)
          .addKeyValue("reason", status.getDescription())
          .log("Raft connection to store lost");
      onUnreachable.accept(storeId);
    }
  }

  @Override
  void onRestored() {
    LOG.atInfo().addKeyValue("store_id", storeId).log("Raft connection to store restored");
  }
}
