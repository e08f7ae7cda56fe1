package io.rutile.store.peer;

import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.FinishFlashbackRequest;
import io.rutile.proto.raftcmdpb.PrepareFlashbackRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.region.RegionImage;
import java.util.concurrent.CompletableFuture;

/** Opens a region for a flashback, and closes it again. Owned by: store loop. */
final class Flashbacks {
  private final Replica replica;
  private final AdminProposer proposer;

  Flashbacks(Replica replica, AdminProposer proposer) {
    this.replica = replica;
    this.proposer = proposer;
  }

  void on(PeerCommand.Flashback request) {
    RegionImage image = replica.image();
    RaftNode node = replica.node();
    CompletableFuture<Void> done = request.done();
    RegionErrorException error =
        RequestChecks.region(
            replica.store(),
            request.context().proto(),
            request.context().term(),
            image,
            node.term());
    if (error == null && !node.isLeader()) {
      error = RequestChecks.notLeader(image, node.leaderId());
    }
    if (error == null && replica.state() == PeerState.Merging) {
      error = RegionErrors.proposalInMergingMode(image.id());
    }
    if (error != null) {
      done.completeExceptionally(error);
      return;
    }
    proposer.propose(
        command(request.startTs()),
        done,
        outcome -> outcome instanceof AdminOutcome.FlashbackChanged && done.complete(null));
  }

  private static AdminRequest command(long startTs) {
    return startTs == 0
        ? AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.FinishFlashback)
            .setFinishFlashback(FinishFlashbackRequest.getDefaultInstance())
            .build()
        : AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.PrepareFlashback)
            .setPrepareFlashback(PrepareFlashbackRequest.newBuilder().setStartTs(startTs))
            .build();
  }
}
