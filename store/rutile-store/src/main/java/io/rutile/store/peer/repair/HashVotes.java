package io.rutile.store.peer.repair;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionImage;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares a region's consistency check hashes, to find out whether this replica differs from the
 * majority. Every replica sends its hash (its "vote") to all the others, and decides only about
 * itself, so a corrupt leader cannot get a healthy follower replaced. Owned by: store loop.
 *
 * <p>UnsafeDestroyRange bypasses Raft, so healthy replicas can differ until TiDB's next GC round
 * repeats it. A difference therefore triggers another check after {@code scrub-recheck-delay}, and
 * a replica is replaced only if it differs from the majority in both checks.
 */
final class HashVotes {
  private static final Logger LOG = LoggerFactory.getLogger(HashVotes.class);

  /**
   * The message type that carries a hash in {@code extra_ctx}; it is harmless to TiKV and TiFlash.
   * Releases that hash differently use different types, and so ignore each other's hashes: 0.3.1
   * uses {@code MsgAvailabilityResponse}, and 0.4.0 to 0.5.0 {@code MsgAvailabilityRequest}.
   */
  private static final ExtraMessageType MESSAGE = ExtraMessageType.MsgVoterReplicatedIndexResponse;

  private record Vote(long index, ByteString hash) {}

  private final Replica replica;

  /** The latest hash of each member, this one included. */
  private final Map<Long, Vote> votes = new HashMap<>();

  /** For each other store's ID, whether its replica's hash equals this replica's latest hash. */
  private Map<Long, CompletableFuture<Boolean>> matches = Map.of();

  /** The log index of the check that last found a difference; 0 once all replicas agree again. */
  private long mismatchIndex;

  /**
   * The log index of the check in which this replica first differed from the majority; 0 once a
   * majority agrees with it.
   */
  private long outvotedIndex;

  private long outvotedNanos;

  HashVotes(Replica replica) {
    this.replica = replica;
  }

  /** Sends this replica's hash, and returns {@link #matches} for it. */
  Map<Long, CompletableFuture<Boolean>> onComputed(long index, byte[] hash) {
    matches = new TreeMap<>();
    Vote vote = new Vote(index, ByteString.copyFrom(hash));
    ExtraMessage extra = ExtraMessage.newBuilder().setType(MESSAGE).setIndex(index).build();
    for (Peer other : replica.messenger().otherPeers()) {
      matches.put(other.getStoreId(), new CompletableFuture<>());
      replica
          .host()
          .send(
              replica
                  .messenger()
                  .envelope(other)
                  .setExtraMsg(extra)
                  .setExtraCtx(vote.hash())
                  .build());
    }
    record(replica.peerId(), vote);
    return matches;
  }

  void onMessage(RaftMessage message) {
    if (!message.getExtraCtx().isEmpty()) {
      Vote vote = new Vote(message.getExtraMsg().getIndex(), message.getExtraCtx());
      record(message.getFromPeer().getId(), vote);
    }
  }

  private void record(long peerId, Vote vote) {
    RegionImage image = replica.image();
    votes.put(peerId, vote);
    votes.keySet().removeIf(id -> !image.isMember(id));
    Vote local = votes.get(replica.peerId());
    if (local == null || local.index() != vote.index()) {
      return;
    }
    for (Peer other : replica.messenger().otherPeers()) {
      Vote theirs = votes.get(other.getId());
      CompletableFuture<Boolean> match = matches.get(other.getStoreId());
      if (match != null && theirs != null && theirs.index() == local.index()) {
        match.complete(theirs.equals(local));
      }
    }
    if (image.isMajority(votedFor(local))) {
      outvotedIndex = 0;
    }
    if (image.region().getPeersList().stream()
        .allMatch(votedFor(local).or(this::isSilentLearner))) {
      mismatchIndex = 0;
      LOG.atDebug()
          .addKeyValue("region_id", image.id())
          .addKeyValue("index", local.index())
          .log("consistency check passed");
    }
    for (Vote other : votes.values()) {
      if (other.index() == local.index() && !other.equals(local)) {
        onMismatch(local, other);
        if (image.isMajority(votedFor(other))) {
          onOutvoted(local);
          return;
        }
      }
    }
  }

  /** Whether the member is a learner that has never sent a hash, such as TiFlash. */
  private boolean isSilentLearner(Peer member) {
    return member.getRole() == PeerRole.Learner && !votes.containsKey(member.getId());
  }

  private Predicate<Peer> votedFor(Vote vote) {
    return member -> vote.equals(votes.get(member.getId()));
  }

  private void onMismatch(Vote local, Vote other) {
    if (mismatchIndex == local.index()) {
      return;
    }
    boolean repeated = mismatchIndex != 0;
    mismatchIndex = local.index();
    replica.store().quarantine().onReplicasDiffer(replica.regionId(), repeated);
    LOG.atWarn()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("index", local.index())
        .addKeyValue("local_hash", Bytes.hex(local.hash().toByteArray()))
        .addKeyValue("other_hash", Bytes.hex(other.hash().toByteArray()))
        .log(repeated ? "replicas still differ" : "replicas differ; checking again later");
  }

  private void onOutvoted(Vote local) {
    long now = replica.host().iterationNanos();
    // Require only half the delay, because the first hash may have taken longer than the second.
    long confirmNanos = replica.store().config().scrub().recheckDelay().toNanos() / 2;
    if (outvotedIndex == 0) {
      outvotedIndex = local.index();
      outvotedNanos = now;

    } else if (outvotedIndex != local.index() && now - outvotedNanos >= confirmNanos) {
      replica.store().quarantine().onDiverged(replica.image(), local.index());
    }
  }
}
