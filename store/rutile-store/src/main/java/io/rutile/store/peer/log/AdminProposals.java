package io.rutile.store.peer.log;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.region.Epochs;
import io.rutile.store.region.RegionImage;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Admin commands of one peer that are proposed and not applied. Owned by: store loop.
 *
 * <p>While a command that changes the epoch's version is under way, ordinary writes are held back:
 * they would only be refused at apply, without the client learning of the new regions. While one
 * that changes either half is under way, no other such command is proposed.
 */
public final class AdminProposals {
  private record InFlight(
      long index, long term, Epochs.Rule rule, @Nullable Consumer<AdminOutcome> done) {}

  private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();

  private final Replica replica;

  AdminProposals(Replica replica) {
    this.replica = replica;
  }

  /**
   * Appends a command to the leader's log. It is a barrier, which the leader does not apply ahead
   * of its own log, unless it is CompactLog: that is frequent, and covers only durable entries.
   *
   * @param done receives the outcome
   * @throws ProposalDroppedException if the command was not appended
   */
  public void propose(AdminRequest command, @Nullable Consumer<AdminOutcome> done) {
    long index = replica.node().propose(ByteString.EMPTY, encode(command));
    if (command.getCmdType() != AdminCmdType.CompactLog) {
      replica.node().applyControl().markBarrier();
    }
    onProposed(index, command.getCmdType(), done);
  }

  /** Like {@link #propose}, for a conf change entry, which carries the command as its context. */
  public void proposeConfChange(AdminRequest command, ConfChangeV2.Builder change) {
    change.setContext(encode(command));
    onProposed(
        replica.node().proposeConfChange(ByteString.EMPTY, change.build()),
        command.getCmdType(),
        null);
  }

  private ByteString encode(AdminRequest command) {
    RegionImage image = replica.image();
    return RaftCmdRequest.newBuilder()
        .setHeader(
            RaftRequestHeader.newBuilder()
                .setRegionId(image.id())
                .setPeer(image.self())
                .setRegionEpoch(image.epoch())
                .setTerm(replica.node().term()))
        .setAdminRequest(command)
        .build()
        .toByteString();
  }

  private void onProposed(long index, AdminCmdType type, @Nullable Consumer<AdminOutcome> done) {
    inFlight.add(new InFlight(index, replica.node().term(), Epochs.ruleOf(type), done));
    replica.store().metrics().adminCommand(type);
    replica.markDirty();
  }

  /** Whether a range change is under way, so that writes have to wait and leases do not hold. */
  public boolean isVersionChanging() {
    if (inFlight.isEmpty()) {
      return false;
    }
    for (InFlight command : inFlight) {
      if (command.rule().changesVersion()) {
        return true;
      }
    }
    return false;
  }

  public boolean hasInFlight() {
    return !inFlight.isEmpty();
  }

  public boolean isEpochChanging() {
    for (InFlight command : inFlight) {
      if (command.rule().changesVersion() || command.rule().changesConfVer()) {
        return true;
      }
    }
    return false;
  }

  /** Settles commands up to the applied one; those that lost their place in the log fail. */
  public void onApplied(AdminOutcome outcome) {
    while (!inFlight.isEmpty() && inFlight.peekFirst().index() <= outcome.index()) {
      InFlight command = inFlight.removeFirst();
      if (command.done() == null) {
        continue;
      }
      boolean mine = command.index() == outcome.index() && command.term() == outcome.term();
      command
          .done()
          .accept(
              mine
                  ? outcome
                  : new AdminOutcome.Refused(
                      command.index(), command.term(), RegionErrors.staleCommand()));
    }
  }

  /** The peer leads no more: whoever leads now decides what becomes of the commands. */
  public void failAll(RegionErrorException error) {
    for (InFlight command : inFlight) {
      if (command.done() != null) {
        command.done().accept(new AdminOutcome.Refused(command.index(), command.term(), error));
      }
    }
    inFlight.clear();
  }
}
