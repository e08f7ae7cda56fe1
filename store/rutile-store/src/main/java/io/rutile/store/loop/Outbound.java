package io.rutile.store.loop;

import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.settings.MessageMetrics;
import io.rutile.store.transport.RaftTransport;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Long2ObjectHashMap;

/**
 * Buffers a loop iteration's outgoing messages by store, so that each connection is looked up once.
 * Owned by: the store loop.
 */
final class Outbound {
  private final int loop;
  private final RaftTransport transport;
  private final MessageMetrics metrics;
  private final Long2ObjectHashMap<List<RaftMessage>> byStore = new Long2ObjectHashMap<>();

  Outbound(int loop, RaftTransport transport, MessageMetrics metrics) {
    this.loop = loop;
    this.metrics = metrics;
    this.transport = transport;
  }

  void add(RaftMessage message) {
    long storeId = message.getToPeer().getStoreId();
    List<RaftMessage> messages = byStore.get(storeId);
    if (messages == null) {
      messages = new ArrayList<>();
      byStore.put(storeId, messages);
    }
    messages.add(message);
  }

  void flush() {
    byStore.forEachLong((storeId, messages) -> {
      if (!messages.isEmpty()) {
        metrics.recordSent(storeId, messages, transport.send(loop, storeId, messages));
        messages.clear();
      }
    });
  }
}
