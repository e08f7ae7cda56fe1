package io.rutile.store.peer.api;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.apply.ApplyResult;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What a store loop is told. Each variant says whether it may be lost on the way. */
public sealed interface StoreCommand
    permits PeerCommand,
        StoreCommand.Messages,
        StoreCommand.Persisted,
        StoreCommand.Applied,
        StoreCommand.CreatePeer,
        StoreCommand.CatchUp,
        StoreCommand.RangeYielded,
        StoreCommand.ReloadPeer,
        StoreCommand.Removed,
        StoreCommand.ReportPeers,
        StoreCommand.CreateRegion,
        StoreCommand.DrainLeaders,
        StoreCommand.ForAllPeers {

  /** The size of the Raft entries that the command keeps in memory while it is queued. */
  default long entryBytes() {
    return 0;
  }

  default int messageCount() {
    return this instanceof Messages frame ? frame.messages().size() : 0;
  }

  static long bytesOf(List<Entry> entries) {
    long bytes = 0;
    for (Entry entry : entries) {
      bytes += entry.getData().size();
    }
    return bytes;
  }

  /** Concerns every peer of the loop. */
  sealed interface ForAllPeers extends StoreCommand {}

  /** What one frame brought for the regions of this loop. May be lost: Raft sends again. */
  record Messages(List<RaftMessage> messages) implements StoreCommand {
    @Override
    public long entryBytes() {
      long bytes = 0;
      for (RaftMessage message : messages) {
        bytes += bytesOf(message.getMessage().getEntriesList());
      }
      return bytes;
    }
  }

  /** From the log writer, in order. Never lost. */
  record Persisted(List<LogAppend> appends) implements StoreCommand {}

  /** From an apply worker, in order for each region. Never lost. */
  record Applied(List<ApplyResult> results) implements StoreCommand {}

  /**
   * Founds the peer of a region that a split made. Never lost.
   *
   * @param campaign whether the parent led, so that this peer should lead too
   */
  record CreatePeer(Region region, boolean campaign) implements StoreCommand {}

  /** The placement driver wants sleeping regions awake. May be lost: it says so again. */
  record Awaken() implements ForAllPeers {}

  /** The placement driver is another one, or was restarted: it needs the regions' reports. */
  record ResendHeartbeats() implements ForAllPeers {}

  /**
   * The store's replication state is another one: all peers have to follow it. Never lost.
   *
   * @param taken runs when they do
   */
  record ReplicationChanged(Runnable taken) implements ForAllPeers {}

  /**
   * A region applies a merge and needs the one it takes in, complete up to {@code commit}, its last
   * index. Waits for the peer when a split that this store has yet to apply will found it. Never
   * lost.
   *
   * @param entries the end of its log, which its peer may lack
   */
  record CatchUp(long regionId, long targetId, long commit, List<Entry> entries)
      implements StoreCommand {
    @Override
    public long entryBytes() {
      return bytesOf(entries);
    }
  }

  /**
   * A region under a snapshot of {@code regionId} has given way, or stays. Never lost.
   *
   * @param state of the region that is gone from memory, null when it stays
   */
  record RangeYielded(long regionId, long sourceId, @Nullable RegionLocalState state)
      implements StoreCommand {}

  /**
   * A region gave way to a snapshot that was not installed: it lives on. Never lost.
   *
   * @param mergedInto what it knew itself to be merged into, or else regions that give way by turns
   *     would wait for each other for ever
   */
  record ReloadPeer(long regionId, Region mergedInto) implements StoreCommand {}

  /** A removed peer's data and log are gone, so that the region may come back. Never lost. */
  record Removed(long regionId) implements StoreCommand {}

  /**
   * A recovery wants to know the peers of this loop.
   *
   * @param resign whether forced leaders are to give up first
   * @param listener takes the initialized peers, and the region IDs of the others
   */
  record ReportPeers(boolean resign, BiConsumer<List<PeerReport>, List<Long>> listener)
      implements StoreCommand {}

  /**
   * A recovery founds a region in place of a lost one.
   *
   * @param done runs when it is there, or when it cannot be
   */
  record CreateRegion(Region region, Runnable done) implements StoreCommand {}

  /**
   * The store stops: other stores are to lead its regions.
   *
   * @param done runs when they do, or nobody can
   */
  record DrainLeaders(Runnable done) implements StoreCommand {}

  /** Probes the loop. If the store is not fit to lead, its peers act on that. Never lost. */
  record HealthCheck(Consumer<Backlog> done) implements ForAllPeers {}

  /**
   * How far the followers of a returning store have come.
   *
   * @param appliedSum of their applied indexes, which changes as long as any of them is active
   */
  record Backlog(int followers, int lagging, long appliedSum) {
    public static final Backlog NONE = new Backlog(0, 0, 0);

    public Backlog plus(Backlog other) {
      return new Backlog(
          followers + other.followers, lagging + other.lagging, appliedSum + other.appliedSum);
    }
  }

  /** Store liveness has published a new view. Never lost. */
  record LivenessChanged() implements ForAllPeers {}

  /** A store could not be reached. May be lost. */
  record Unreachable(long storeId) implements ForAllPeers {}
}
