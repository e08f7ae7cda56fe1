package io.rutile.store.peer.api;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.apply.ApplyResult;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A command for a store loop. It is never lost, unless its variant says otherwise. */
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

  /**
   * The Raft messages for this loop's regions from one received batch. May be lost: Raft resends
   * them.
   */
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

  /** Appends that the log writer has made durable, in order. Never lost. */
  record Persisted(List<LogAppend> appends) implements StoreCommand {}

  /** Results from an apply worker, in order for each region. Never lost. */
  record Applied(List<ApplyResult> results) implements StoreCommand {}

  /**
   * Creates the peer of a region that a split or unsafe recovery has stored. Never lost.
   *
   * @param campaign whether to campaign at once, as on the store that led the parent region
   */
  record CreatePeer(Region region, boolean campaign) implements StoreCommand {}

  /** Wakes all hibernated regions for PD. May be lost: PD repeats it. */
  record Awaken() implements ForAllPeers {}

  /** PD has restarted or changed its leader, and needs every region's heartbeat. */
  record ResendHeartbeats() implements ForAllPeers {}

  /**
   * The DR auto-sync state has changed. Never lost.
   *
   * @param done runs once all peers have applied the new state
   */
  record ReplicationChanged(Runnable done) implements ForAllPeers {}

  /**
   * Asks a merge source to apply its log up to {@code commit}, the index of PrepareMerge. If a
   * split has yet to create the source's peer, the command waits for it. Never lost.
   *
   * @param entries the tail of the source's log, which this peer may lack
   */
  record CatchUp(long regionId, long targetId, long commit, List<Entry> entries)
      implements StoreCommand {
    @Override
    public long entryBytes() {
      return bytesOf(entries);
    }
  }

  /**
   * The response to {@link PeerCommand.YieldRange} for a snapshot of {@code regionId}. Never lost.
   *
   * @param state the unloaded region's state, or null if its peer keeps its range
   */
  record RangeYielded(long regionId, long sourceId, @Nullable RegionLocalState state)
      implements StoreCommand {}

  /**
   * Reloads a peer that gave up its range for a snapshot that was then not installed. Never lost.
   *
   * @param mergedInto the peer's known merge target. Without it, regions that give up their ranges
   *     one after another could wait for each other forever
   */
  record ReloadPeer(long regionId, Region mergedInto) implements StoreCommand {}

  /**
   * A removed peer's tombstone is durable and its log is deleted, so a new peer of the region may
   * be created. Never lost.
   */
  record Removed(long regionId) implements StoreCommand {}

  /**
   * Collects this loop's peer reports for unsafe recovery.
   *
   * @param exitForceLeader whether force leaders should first leave that state
   * @param listener takes the initialized peers, and the region IDs of the others
   */
  record ReportPeers(boolean exitForceLeader, BiConsumer<List<PeerReport>, List<Long>> listener)
      implements StoreCommand {}

  /**
   * Creates a region in place of a lost one, for unsafe recovery.
   *
   * @param done runs when that has succeeded or failed
   */
  record CreateRegion(Region region, Runnable done) implements StoreCommand {}

  /**
   * Transfers all leaders away, since the store is stopping.
   *
   * @param spread the longest time over which to spread the transfers
   * @param done runs once no region is left that another store could lead
   */
  record DrainLeaders(Duration spread, Runnable done) implements StoreCommand {}

  /**
   * Checks that the loop is responsive. If the store is not fit to lead, the loop also transfers
   * its leaders away. Never lost.
   */
  record HealthCheck(Consumer<Backlog> done) implements ForAllPeers {}

  /**
   * The catch-up progress of a recovering store's followers.
   *
   * @param appliedSum the sum of their applied indexes, which changes as long as any of them is
   *     active
   */
  record Backlog(int followers, int lagging, long appliedSum) {
    public static final Backlog NONE = new Backlog(0, 0, 0);

    public Backlog plus(Backlog other) {
      return new Backlog(
          followers + other.followers, lagging + other.lagging, appliedSum + other.appliedSum);
    }
  }

  /** The liveness status of other stores has changed. Never lost. */
  record LivenessChanged() implements ForAllPeers {}

  /** A store could not be reached. May be lost. */
  record Unreachable(long storeId) implements ForAllPeers {}
}
