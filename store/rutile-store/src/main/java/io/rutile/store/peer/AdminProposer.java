package io.rutile.store.peer;

import com.google.protobuf.ByteString;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.region.Epochs;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Proposes admin commands, if nothing that is under way forbids it. Owned by: store loop. Changes
 * of members take another way into the log, see {@link Membership#propose}.
 *
 * <p>A leader never applies a command ahead of its own log, except a log truncation, which is
 * frequent and only covers durable entries.
 */
final class AdminProposer {
  private final Replica replica;
  private final AdminQueue admin;
  private final WriteQueue writes;
  private final ReaderView view;

  AdminProposer(Replica replica, AdminQueue admin, WriteQueue writes, ReaderView view) {
    this.replica = replica;
    this.admin = admin;
    this.writes = writes;
    this.view = view;
  }

  /**
   * Proposes a command.
   *
   * @param done hears what became of it
   * @return why it was not proposed, null when it was
   */
  @Nullable RegionErrorException propose(
      AdminRequest command, @Nullable Consumer<AdminOutcome> done) {
    Epochs.Rule rule = Epochs.ruleOf(command.getCmdType());
    RegionErrorException error = refusal(command.getCmdType(), rule);
    if (error != null) {
      return error;
    }
    RaftNode node = replica.node();
    if (rule.changesVersion()) {
      // Behind the command they would be refused, though they came before it.
      writes.propose(node, replica.image(), replica.host().turnNanos());
    }
    try {
      ByteString data = AdminQueue.encode(replica.image(), node.term(), command, 0);
      long index = node.propose(ByteString.EMPTY, data);
      if (command.getCmdType() != AdminCmdType.CompactLog) {
        node.applyControl().markBarrier();
      }
      admin.onProposed(index, node.term(), rule, done);
      replica.store().metrics().adminCommand(command.getCmdType());
      if (rule.changesVersion()) {
        view.publish(); // before anybody hears of it
      }
      replica.markDirty();
      return null;
    } catch (ProposalDroppedException e) {
      return WriteQueue.dropped(e, replica.image(), node);
    }
  }

  /**
   * Proposes a command for somebody who waits for its effect.
   *
   * @param effect answers the one who waits, or returns false when the outcome is not the effect
   */
  void propose(AdminRequest command, CompletableFuture<?> done, Predicate<AdminOutcome> effect) {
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
    if ((rule.changesVersion() || rule.changesConfVer()) && admin.epochChanging()) {
      return RegionErrors.serverIsBusy("another admin command is pending on the region");
    }
    return replica.state() == PeerState.Merging && type != AdminCmdType.RollbackMerge
        ? RegionErrors.proposalInMergingMode(replica.regionId())
        : null;
  }
}
