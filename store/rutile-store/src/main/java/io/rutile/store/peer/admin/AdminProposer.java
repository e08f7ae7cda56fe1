package io.rutile.store.peer.admin;

import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.FlashbackRules;
import io.rutile.store.peer.api.RequestChecks;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.peer.request.PeerRequests;
import io.rutile.store.region.Epochs;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Proposes admin commands, unless the region's state forbids it. Conf changes go through {@link
 * ConfChanges#propose} instead. Owned by: store loop.
 */
public final class AdminProposer {
  private final Replica replica;
  private final Leadership leadership;
  private final PeerRequests requests;

  AdminProposer(Replica replica, Leadership leadership, PeerRequests requests) {
    this.replica = replica;
    this.leadership = leadership;
    this.requests = requests;
  }

  /**
   * Proposes a command.
   *
   * @param done receives the outcome
   * @return the reason if it was not proposed, otherwise null
   */
  public @Nullable RegionErrorException propose(
      AdminRequest command, @Nullable Consumer<AdminOutcome> done) {
    Epochs.Rule rule = Epochs.ruleOf(command.getCmdType());
    RegionErrorException error = checkProposable(command.getCmdType(), rule);
    if (error != null) {
      return error;
    }

    if (rule.changesVersion() || command.getCmdType() == AdminCmdType.FinishFlashback) {
      // These writes arrived first, and would be rejected if they followed the command.
      requests.flushWrites();
    }
    try {
      replica.adminProposals().propose(command, done);
      if (rule.changesVersion()) {
        leadership.publishView(); // Stop lease reads before any follower sees the command.
      }

      return null;
    } catch (ProposalDroppedException e) {
      return RequestChecks.proposalDroppedError(e, replica.image(), replica.node());
    }
  }

  /**
   * Proposes a command for a caller that waits for it.
   *
   * @param onOutcome completes {@code done}, or returns false if the outcome is not the expected
   *     one
   */
  public void propose(
      AdminRequest command, CompletableFuture<?> done, Predicate<AdminOutcome> onOutcome) {
    RegionErrorException error =
        propose(
            command,
            outcome -> {
              if (!onOutcome.test(outcome)) {
                RegionErrorException cause = outcome.error();
                done.completeExceptionally(cause == null ? RegionErrors.staleCommand() : cause);
              }
            });
    if (error != null) {
      done.completeExceptionally(error);
    }
  }

  private @Nullable RegionErrorException checkProposable(AdminCmdType type, Epochs.Rule rule) {
    Region region = replica.image().region();
    if (leadership.lease().isSuspended()) {
      return RegionErrors.notLeader(region.getId(), null);
    }
    if (region.getIsInFlashback() && Epochs.isBlockedByFlashback(type)) {
      return RegionErrors.flashbackInProgress(region.getId(), region.getFlashbackStartTs());
    }
    if (!FlashbackRules.changesState(type) && replica.adminProposals().isFlashbackChanging()) {
      return RegionErrors.serverIsBusy("a flashback of the region is beginning or ending");
    }
    boolean changesRegion = Epochs.isBlockedByFlashback(type) || type == AdminCmdType.CompactLog;
    RegionErrorException suspendedError =
        changesRegion ? replica.store().regionChangeGate().errorIfSuspended() : null;
    if (suspendedError != null) {
      return suspendedError;
    }
    if (replica.isRecovering()) {
      return RegionErrors.recoveryInProgress(region.getId());
    }
    if ((rule.changesVersion() || rule.changesConfVer())
        && replica.adminProposals().isEpochChanging()) {
      return RegionErrors.serverIsBusy("another admin command is pending on the region");
    }
    return replica.state() == PeerState.Merging && type != AdminCmdType.RollbackMerge
        ? RegionErrors.proposalInMergingMode(replica.regionId())
        : null;
  }
}
