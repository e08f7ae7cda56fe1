package io.rutile.store.peer.repair;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.Async;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.release.StoreProgram;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.ComputeHashRequest;
import io.rutile.proto.raftcmdpb.VerifyHashRequest;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.HashMethod;
import io.rutile.store.apply.RegionHash;
import io.rutile.store.peer.admin.AdminProposer;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.RequestChecks;
import io.rutile.store.peer.log.Replica;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the replicas of a region. Owned by: store loop.
 *
 * <p>The leader proposes ComputeHash; every replica hashes its data as it is after that entry, on a
 * worker. Among Rutile stores the replicas then exchange their hashes ({@link HashVotes}). Where
 * TiKV may hold a replica, or an earlier release leads, only the leader's hash travels, in
 * VerifyHash. A replica whose own differs then stops its store, since it cannot tell which of the
 * two is wrong. The hash may be told before a slow replica has computed its own, so what comes
 * first waits for the other.
 *
 * <p>Old versions are collected by each replica for itself, so what may be gone is not hashed: the
 * leader names a safe point up to which it has collected, and a replica that has collected beyond
 * it sits this check out. Where TiKV may hold a replica, all hash as it does ({@link HashMethod}).
 *
 * <p>UnsafeDestroyRange bypasses Raft and makes sound replicas differ for a while, so the scrub
 * never uses VerifyHash.
 */
final class ConsistencyCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ConsistencyCheck.class);

  /** A hash of the data after the entry at {@code index}. */
  private record LocalHash(long index, RegionHash hash) {}

  /** The leader's hash after that entry. */
  private record LeaderHash(long index, byte[] hash) {}

  private final Replica replica;
  private final AdminProposer proposer;
  private final HashVotes votes;
  private @Nullable LocalHash localHash;
  private @Nullable LeaderHash leaderHash;

  ConsistencyCheck(Replica replica, AdminProposer proposer, HashVotes votes) {
    this.votes = votes;
    this.proposer = proposer;
    this.replica = replica;
  }

  void check(PeerCommand.CheckConsistency check) {
    CompletableFuture<Void> done = check.done();
    if (!replica.node().isLeader()) {
      done.completeExceptionally(
          RequestChecks.notLeader(replica.image(), replica.node().leaderId()));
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
          boolean mixed = !stores.stream().allMatch(ConsistencyCheck::isRutile);
          if (mixed && check.scrub()) {
            done.completeExceptionally(
                RegionErrors.serverIsBusy("the cluster has stores other than Rutile's"));
          } else {
            host.post(regionId, new PeerCommand.ComputeHash(regionId, mixed, done));
          }
        });
  }

  private static boolean isRutile(Store store) {
    return StoreProgram.of(store.getGitHash(), "").isRutile();
  }

  void ask(PeerCommand.ComputeHash ask) {
    CompletableFuture<Void> done = ask.done();
    OptionalLong collected = replica.store().hooks().collectedUpTo();
    if (collected.isEmpty()) {
      done.completeExceptionally(RegionErrors.serverIsBusy("the GC safe point is not known yet"));
      return;
    }
    String tikvMethod = replica.store().config().peers().consistencyMethod();
    ByteString context = HashMethod.context(collected.getAsLong(), ask.mixed(), tikvMethod);
    proposer.propose(
        AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.ComputeHash)
            .setComputeHash(ComputeHashRequest.newBuilder().setContext(context))
            .build(),
        done,
        outcome -> outcome.error() == null && done.complete(null));
  }

  void onComputed(PeerCommand.HashComputed computed) {
    if (computed.peerId() != replica.peerId()) {
      return;
    }
    LocalHash mine = new LocalHash(computed.index(), computed.hash());
    localHash = mine;
    compare();
    if (computed.hash().isExchanged()) {
      votes.onComputed(mine.index(), mine.hash().hash());
    } else if (replica.node().isLeader() && mine.hash().isCertain()) {
      RegionErrorException error =
          proposer.propose(
              AdminRequest.newBuilder()
                  .setCmdType(AdminCmdType.VerifyHash)
                  .setVerifyHash(
                      VerifyHashRequest.newBuilder()
                          .setIndex(mine.index())
                          .setHash(UnsafeByteOperations.unsafeWrap(mine.hash().hash())))
                  .build(),
              null);
      if (error != null) {
        LOG.atInfo()
            .addKeyValue("region_id", replica.regionId())
            .addKeyValue("index", mine.index())
            .addKeyValue("error", error)
            .log("consistency check skipped: failed to propose VerifyHash");
      }
    }
  }

  /** The leader's hash arrived by the log. */
  void onLeaderHash(AdminOutcome.HashTold outcome) {
    leaderHash = new LeaderHash(outcome.hashedIndex(), outcome.hash());
    compare();
  }

  private void compare() {
    LocalHash mine = localHash;
    LeaderHash theirs = leaderHash;
    if (mine == null || theirs == null || mine.index() != theirs.index()) {
      return;
    }
    if (!mine.hash().matches(theirs.hash())) {
      throw new CorruptionException(
          "KV:Raftstore:Inconsistent",
          "consistency check failed, replicas differ: at index "
              + mine.index()
              + " the local hash is "
              + mine.hash()
              + ", the leader's is "
              + Bytes.hex(theirs.hash())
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
        .addKeyValue("index", mine.index())
        .log("consistency check passed");
    localHash = null;
    leaderHash = null;
  }
}
