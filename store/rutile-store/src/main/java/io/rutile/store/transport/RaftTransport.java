package io.rutile.store.transport;

import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.snapshot.SnapshotSource;
import java.util.List;
import java.util.function.Consumer;

/** Sends Raft messages to other stores. Called by store loops; must not block. */
public interface RaftTransport extends AutoCloseable {
  /**
   * Sends what a loop's turn has for one store, in this order. Any of the messages may get lost;
   * all do when the link is down or what waits for it takes too much memory.
   *
   * @param loop the index of the store loop; only one loop's messages keep their order
   * @param messages the caller's again afterwards
   * @return how many of them, from the first on, are on their way; the others are lost already
   */
  int send(int loop, long storeId, List<RaftMessage> messages);

  /**
   * Streams a snapshot: {@code head} first, then the files of {@code source}.
   *
   * @param done called once, on any thread, with whether the receiver has all of it
   */
  void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done);

  /** Sends a liveness heartbeat ahead of any Raft traffic. It may get lost. */
  void sendHeartbeat(Heartbeat heartbeat);

  /** A message has arrived from that store, so a broken link to it is worth another try. */
  default void onHeardFrom(long storeId) {}

  @Override
  void close();
}
