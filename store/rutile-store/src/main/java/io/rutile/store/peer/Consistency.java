package io.rutile.store.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.Bytes;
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
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the replicas of a region. Owned by: store loop.
 *
 * <p>The leader proposes ComputeHash; every replica hashes its data as it is after that entry, on a
 * worker. When the leader's hash is there it travels in VerifyHash, and a replica whose own differs
 * stops its store: what it would serve is not what was written, and which of the replicas is wrong
 * only a person can tell. The hash may be told before a slow replica has computed its own, so what
 * comes first waits for the other.
 *
 * <p>Old versions are collected by each replica for itself, so what may be gone is not hashed: the
 * leader names a safe point up to which it has collected, and a replica that has collected beyond
 * it sits this check out. Where TiKV may hold a replica, all hash as it does ({@link HashMethod}).
 *
 * <p>The one thing that may make sound replicas differ is UnsafeDestroyRange, which passes by Raft
 * and reaches the stores at different times, as in TiKV: no check should run meanwhile.
 */
final class Consistency {
  private static final Logger LOG = LoggerFactory.getLogger(Consistency.class);

  /** A hash of the data after the entry at {@code index}. */
  private record Hashed(long index, RegionHash hash) {}

  /** The leader's hash after that entry. */
  private record Told(long index, byte[] hash) {}

  private final Replica replica;
  private final AdminProposer proposer;
  private @Nullable Hashed own;
  private @Nullable Told told;

  Consistency(Replica replica, AdminProposer proposer) {
    this.proposer = proposer;
    this.replica = replica;
  }

  void check(CompletableFuture<Void> done) {
    if (!replica.node().isLeader()) {
      done.completeExceptionally(
          RequestChecks.notLeader(replica.image(), replica.node().leaderId()));
      return;
    }
    long regionId = replica.regionId();
    PeerHost host = replica.host();
    replica
        .store()
        .pd()
        .allStores()
        .whenComplete((stores, failure) -> {
          if (failure == null) {
            boolean mixed = !stores.stream().allMatch(Consistency::isRutile);
            host.post(regionId, new PeerCommand.AskHashes(regionId, mixed, done));
          } else {
            done.completeExceptionally(
                RegionErrors.serverIsBusy("the store list is not available from PD"));
          }
        });
  }

  private static boolean isRutile(Store store) {
    return StoreProgram.of(store.getGitHash(), "").isRutile();
  }

  void ask(PeerCommand.AskHashes ask) {
    CompletableFuture<Void> done = ask.done();
    OptionalLong collected = replica.store().hooks().collectedUpTo();
    if (collected.isEmpty()) {
      done.completeExceptionally(RegionErrors.serverIsBusy("the GC safe point is not known yet"));
      return;
    }
    String tikvs = replica.store().config().peers().consistencyMethod();
    ByteString context = HashMethod.context(collected.getAsLong(), ask.mixed(), tikvs);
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
    Hashed mine = new Hashed(computed.index(), computed.hash());
    own = mine;
    compare();
    if (replica.node().isLeader() && mine.hash().isCertain()) {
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
  void onTold(AdminOutcome.HashTold outcome) {
    told = new Told(outcome.hashedIndex(), outcome.hash());
    compare();
  }

  private void compare() {
    Hashed mine = own;
    Told theirs = told;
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
    own = null;
    told = null;
  }
}
