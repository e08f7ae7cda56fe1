package io.rutile.raft.log;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Snapshot;
import java.util.List;

/**
 * The Raft core's read-only access to a peer's durable state. The core never writes: it passes
 * writes to the application in a {@code Ready}, and the application reports them as durable with
 * {@code RaftNode.onPersisted}. From that call on, and not earlier, the entries must be readable
 * here.
 *
 * <p>Called by the thread that owns the node, on the hot path. Results should normally come from
 * memory (an entry cache), and calls must not block for long.
 *
 * <p>{@code term(firstIndex() - 1)} must be available, so that an append at the first index can be
 * checked. If the log begins at index 1, the term at index 0 is 0.
 */
public interface RaftStorage {
  /** Hard state and configuration as last persisted. Read once, when the node is created. */
  InitialState initialState();

  /**
   * Entries [low, high), at least one, stopping before the sum of their serialized sizes would
   * exceed {@code maxBytes}. {@code firstIndex() <= low < high <= lastIndex() + 1}.
   *
   * @throws CompactedException when {@code low < firstIndex()}
   * @throws UnavailableException when {@code high > lastIndex() + 1}
   */
  List<Entry> entries(long low, long high, long maxBytes);

  /**
   * Whether entries from {@code low} can be read without disk I/O. Called before they are sent to a
   * follower. A storage that returns false fetches them in the background, with the term of the
   * preceding entry, and the application then calls {@code Replication.onEntriesFetched}.
   */
  default boolean prefetch(long low, long maxBytes) {
    return true;
  }

  /**
   * Term of the entry, for indexes from {@code firstIndex() - 1} to {@code lastIndex()}.
   *
   * @throws CompactedException below that range
   * @throws UnavailableException above that range
   */
  long term(long index);

  /** First index kept; {@code lastIndex() + 1} when the log holds no entry. */
  long firstIndex();

  /** Last durable index; the snapshot's index when the log holds no entry. */
  long lastIndex();

  /**
   * Returns a snapshot of the state machine for peer {@code to}. The snapshot's configuration
   * includes that peer, and its index is at least {@code requestIndex} and at least {@code
   * firstIndex() - 1}.
   *
   * @throws SnapshotTemporarilyUnavailableException while it is being built; the core asks again
   *     after the peer's next heartbeat response
   */
  Snapshot snapshot(long requestIndex, long to);
}
