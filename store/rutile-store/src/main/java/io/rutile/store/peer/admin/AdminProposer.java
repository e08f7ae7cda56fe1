package io.rutile.store.peer.admin;

import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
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
 * Proposes admin commands, if nothing that is under way forbids it. Owned by: store loop. Changes
 * of members take another way into the log, see {@link ConfChanges#propose}.
 *
 * <p>A leader never applies a command ahead of its own log, except a log truncation, which is
 * frequent and only covers durable entries.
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
   * @param done hears what became of it
   * @return why it was not proposed, null when it was
   */
  public @Nullable RegionErrorException propose(
      AdminRequest command, @Nullable Consumer<AdminOutcome> done) {
    Epochs.Rule rule = Epochs.ruleOf(command.getCmdType());
    RegionErrorException error = refusal(command.getCmdType(), rule);
    if (error != null) {
      return error;
    }

    if (rule.changesVersion()) {
      // Behind the command they would be refused, though they came before it.
      requests.flushWrites();
    }
    try {
      replica.adminProposals().propose(command, done);
      if (rule.changesVersion()) {
        leadership.publishView(); // before anybody hears of it
      }

      return null;
    } catch (ProposalDroppedException e) {
      return RequestChecks.dropped(e, replica.image(), replica.node());
    }
  }

  /**
   * Proposes a command for somebody who waits for its effect.
   *
   * @param effect answers the one who waits, or returns false when the outcome is not the effect
   */
  public void propose(
      AdminRequest command, CompletableFuture<?> done, Predicate<AdminOutcome> effect) {
    RegionErrorException error =
        propose(
            command,
            outcome -> {
              if (!effect.test(outcome)) {
                RegionErrorException refused = outcome.error();
                done.completeExceptionally(refused == null ? RegionErrors.staleCommand() : refused);
              }
            });
    if (error != null) {
      done.completeExceptionally(error);
    }
  }

  private @Nullable RegionErrorException refusal(AdminCmdType type, Epochs.Rule rule) {
    Region region = replica.image().region();
    if (region.getIsInFlashback() && Epochs.isHeldByFlashback(type)) {
      return RegionErrors.flashbackInProgress(region.getId(), region.getFlashbackStartTs());
    }
    boolean held = Epochs.isHeldByFlashback(type) || type == AdminCmdType.CompactLog;
    RegionErrorException still = held ? replica.store().standstill().refusal() : null;
    if (still != null) {
      return still;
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
