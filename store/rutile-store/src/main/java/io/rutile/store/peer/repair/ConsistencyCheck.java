package io.rutile.store.peer.repair;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.Async;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.release.StoreProgram;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.ComputeHashRequest;
import io.rutile.proto.raftcmdpb.VerifyHashRequest;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.HashMethod;
import io.rutile.store.apply.RegionHash;
import io.rutile.store.heal.HashComparison;
import io.rutile.store.peer.admin.AdminProposer;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.log.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The consistency check, which compares the replicas of a region. Owned by: store loop.
 *
 * <p>The leader proposes ComputeHash, and each replica hashes its data as of that entry on a
 * worker. Rutile stores then exchange their hashes ({@link HashVotes}). If TiKV may hold a replica,
 * or the leader runs an earlier release, only the leader's hash is sent, in VerifyHash. A replica
 * whose hash differs from the leader's then stops its store, since it cannot tell which of the two
 * is wrong. VerifyHash may be applied before the local hash is ready, so the comparison waits for
 * both.
 *
 * <p>Each replica runs GC on its own, so versions that may have been collected are not hashed. The
 * leader includes its GC safe point in ComputeHash, and a replica that has run GC beyond it skips
 * the check. If TiKV may hold a replica, all replicas use TiKV's hash ({@link HashMethod}).
 *
 * <p>UnsafeDestroyRange bypasses Raft and makes healthy replicas differ for a while, so the
 * background scrub never uses VerifyHash. TiFlash ignores both commands, so its learners are not
 * compared.
 */
final class ConsistencyCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ConsistencyCheck.class);

  /** A hash of the data after the entry at {@code index}. */
  private record LocalHash(long index, RegionHash hash) {}

  private record LeaderHash(long index, byte[] hash) {}

  /** A caller that waits for this leader to hash its data as of the entry at {@code index}. */
  private record PendingCheck(long index, String scope, CompletableFuture<HashComparison> done) {}

  private final Replica replica;
  private final AdminProposer proposer;
  private final HashVotes votes;
  private final List<PendingCheck> pending = new ArrayList<>();
  private @Nullable LocalHash localHash;
  private @Nullable LeaderHash leaderHash;

  ConsistencyCheck(Replica replica, AdminProposer proposer, HashVotes votes) {
    this.votes = votes;
    this.proposer = proposer;
    this.replica = replica;
  }

  void check(PeerCommand.CheckConsistency check) {
    CompletableFuture<HashComparison> done = check.done();
    if (!replica.node().isLeader()) {
      done.completeExceptionally(replica.notLeader());
      return;
    }
    long regionId = replica.regionId();
    PeerHost host = replica.host();
    Async.whenComplete(
        replica.store().pd().allStores(),
        (stores, failure) -> {
          if (failure != null) {
            done.completeExceptionally(
                RegionErrors.serverIsBusy("the store list is not available from PD"));
            return;
          }
          boolean hasTikvStores = stores.stream().anyMatch(ConsistencyCheck::runsTikv);
          if (hasTikvStores && check.scrub()) {
            done.completeExceptionally(RegionErrors.serverIsBusy("the cluster has TiKV stores"));
          } else {
            host.post(regionId, new PeerCommand.ComputeHash(regionId, hasTikvStores, done));
          }
        });
  }

  private static boolean runsTikv(Store store) {
    String engine =
        store.getLabelsList().stream()
            .filter(label -> label.getKey().equals("engine"))
            .map(StoreLabel::getValue)
            .findAny()
            .orElse("");
    return store.getState() != StoreState.Tombstone
        && StoreProgram.of(store.getGitHash(), engine) == StoreProgram.TIKV;
  }

  void proposeComputeHash(PeerCommand.ComputeHash request) {
    CompletableFuture<HashComparison> done = request.done();
    OptionalLong gcSafePoint = replica.store().hooks().gcSafePoint();
    if (gcSafePoint.isEmpty()) {
      done.completeExceptionally(RegionErrors.serverIsBusy("the GC safe point is not known yet"));
      return;
    }
    String tikvMethod = replica.store().config().peers().consistencyMethod();
    ByteString context =
        HashMethod.context(gcSafePoint.getAsLong(), request.hasTikvStores(), tikvMethod);
    proposer.propose(
        AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.ComputeHash)
            .setComputeHash(ComputeHashRequest.newBuilder().setContext(context))
            .build(),
        done,
        outcome -> outcome.error() == null);
    pending.removeIf(check -> check.done().isDone());
    pending.add(new PendingCheck(replica.node().lastIndex(), HashMethod.scope(context), done));
  }

  void onComputed(PeerCommand.HashComputed computed) {
    if (computed.peerId() != replica.peerId()) {
      return;
    }
    long index = computed.index();
    List<PendingCheck> checks = pending.stream().filter(check -> check.index() <= index).toList();
    pending.removeAll(checks);
    RegionHash hash = computed.hash();
    if (hash == null) {
      skip(
          checks,
          "the data is unreadable, GC has passed the check's safe point,"
              + " or TiKV's hash of this data could differ between healthy replicas");
      return;
    }
    localHash = new LocalHash(index, hash);
    compare();
    if (hash.isExchanged()) {
      complete(checks, index, votes.onComputed(index, hash.hash()), true);
    } else if (!replica.node().isLeader()) {
      skip(checks, "this peer is not the leader");
    } else {
      proposeVerifyHash(index, hash, checks);
    }
  }

  private void proposeVerifyHash(long index, RegionHash hash, List<PendingCheck> checks) {
    Map<Long, CompletableFuture<Boolean>> unknownMatches = new TreeMap<>();
    for (Peer other : replica.messenger().otherPeers()) {
      unknownMatches.put(other.getStoreId(), new CompletableFuture<>());
    }
    Consumer<@Nullable RegionErrorException> onResult =
        error -> {
          if (error == null) {
            complete(checks, index, unknownMatches, false);
          } else {
            skip(checks, "VerifyHash failed: " + error.getMessage());
          }
        };
    RegionErrorException proposalError =
        proposer.propose(
            AdminRequest.newBuilder()
                .setCmdType(AdminCmdType.VerifyHash)
                .setVerifyHash(
                    VerifyHashRequest.newBuilder()
                        .setIndex(index)
                        .setHash(UnsafeByteOperations.unsafeWrap(hash.hash())))
                .build(),
            outcome -> onResult.accept(outcome.error()));
    if (proposalError != null) {
      onResult.accept(proposalError);
    }
  }

  private static void complete(
      List<PendingCheck> checks,
      long index,
      Map<Long, CompletableFuture<Boolean>> matches,
      boolean expectsResponses) {
    for (PendingCheck check : checks) {
      check.done().complete(new HashComparison(index, check.scope(), matches, expectsResponses));
    }
  }

  private void skip(List<PendingCheck> checks, String reason) {
    LOG.atDebug()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("reason", reason)
        .log("consistency check skipped");
    for (PendingCheck check : checks) {
      check
          .done()
          .completeExceptionally(RegionErrors.serverIsBusy("nothing was compared: " + reason));
    }
  }

  void close() {
    pending.forEach(check ->
        check.done().completeExceptionally(RegionErrors.regionNotFound(replica.regionId())));
  }

  void onLeaderHash(AdminOutcome.HashReceived outcome) {
    leaderHash = new LeaderHash(outcome.hashedIndex(), outcome.hash());
    compare();
  }

  private void compare() {
    LocalHash local = localHash;
    LeaderHash leader = leaderHash;
    if (local == null || leader == null || local.index() != leader.index()) {
      return;
    }
    if (!local.hash().matches(leader.hash())) {
      throw new CorruptionException(
          "KV:Raftstore:Inconsistent",
          "consistency check failed, replicas differ: at index "
              + local.index()
              + " the local hash is "
              + local.hash()
              + ", the leader's is "
              + Bytes.hex(leader.hash())
              + "; local peer: "
              + replica.image()
              + " in state "
              + replica.state()
              + ", applied "
              + replica.appliedIndex()
              + ", "
              + replica.node().status());
    }
    LOG.atInfo()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("index", local.index())
        .log("consistency check passed");
    localHash = null;
    leaderHash = null;
  }
}
