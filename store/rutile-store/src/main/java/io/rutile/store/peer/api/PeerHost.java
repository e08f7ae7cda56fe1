package io.rutile.store.peer.api;

import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.snapshot.SnapshotSource;
import java.util.function.Consumer;

/**
 * The store loop as its peers see it. Called by peers in the loop's turn only. What is handed over
 * leaves at the end of the turn: messages first, then the log, then the apply workers.
 */
public interface PeerHost {
  /** The time at which this turn began. */
  long iterationNanos();

  void send(RaftMessage message);

  void append(LogAppend append);

  /** Bytes of the entries in this loop's mailbox. Any thread. */
  long queuedBytes();

  /**
   * Whether the region's apply worker has too many bytes queued to take more entries. Half of its
   * queue is reserved for regions that have waited, or those it has just served would keep it full.
   */
  boolean isApplyBacklogged(long regionId, boolean hasWaited);

  void apply(ApplyCommand command);

  /** Forgets the log below an index once the engine has made the changes durable. */
  void compactLog(long regionId, long firstKeptIndex);

  /** Sends a command to the loop that owns the region, which may be this one. */
  void post(long regionId, StoreCommand command);

  /** Whether many peers have something to do in this turn. */
  boolean isCrowded();

  /** Has a snapshot of the peer's region built; the peer hears of it by a command. */
  void buildSnapshot(long regionId);

  void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done);

  /** The log of a region whose peer is gone goes too. Any thread. */
  void dropLog(long regionId);
}
