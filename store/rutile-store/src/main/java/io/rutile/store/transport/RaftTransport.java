package io.rutile.store.transport;

import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.snapshot.SnapshotSource;
import java.util.List;
import java.util.function.Consumer;

/** Sends Raft messages to other stores. Called by store loops and other threads; must not block. */
public interface RaftTransport extends AutoCloseable {
  /**
   * Sends one loop iteration's messages for a store, in order. Any message may be lost, and all are
   * dropped if the link is down or its queue is out of memory.
   *
   * @param loop the index of the store loop; order is kept only within a loop
   * @param messages the messages; the list is not retained, so the caller may reuse it
   * @return how many messages were accepted, counted from the first; the rest were dropped
   */
  int send(int loop, long storeId, List<RaftMessage> messages);

  /**
   * Streams a snapshot: {@code head} first, then the files of {@code source}.
   *
   * @param done called once, on any thread, with whether the receiver got all of it
   */
  void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done);

  /** Sends a liveness heartbeat ahead of any Raft traffic. It may get lost. */
  void sendHeartbeat(Heartbeat heartbeat);

  /** A message has arrived from the store, so a broken link to it should be retried. */
  default void onHeardFrom(long storeId) {}

  @Override
  void close();
}
