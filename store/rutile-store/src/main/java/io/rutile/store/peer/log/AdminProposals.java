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
import io.rutile.store.apply.WriteFlags;
import io.rutile.store.region.Epochs;
import io.rutile.store.region.RegionImage;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The admin commands that this leader has proposed and not yet applied. Owned by: store loop.
 *
 * <p>While one of them changes the epoch's version, writes are held back and lease reads stop.
 * While one changes the version or conf_ver, no other such command is proposed.
 */
public final class AdminProposals {
  private record InFlight(
      long index, long term, AdminCmdType type, @Nullable Consumer<AdminOutcome> done) {
    Epochs.Rule rule() {
      return Epochs.ruleOf(type);
    }
  }

  private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();

  private final Replica replica;

  AdminProposals(Replica replica) {
    this.replica = replica;
  }

  /**
   * Appends a command to the leader's log. The command is marked as a barrier, so the leader
   * applies it only once it is durable in its own log. CompactLog is exempt, because it is frequent
   * and covers only durable entries.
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
    // Unsafe recovery may propose a blocked command. TiKV would apply it if it had the flag.
    boolean flashback =
        image.region().getIsInFlashback() && !Epochs.isBlockedByFlashback(command.getCmdType());
    return RaftCmdRequest.newBuilder()
        .setHeader(
            RaftRequestHeader.newBuilder()
                .setRegionId(image.id())
                .setPeer(image.self())
                .setRegionEpoch(image.epoch())
                .setTerm(replica.node().term())
                .setFlags(flashback ? WriteFlags.FLASHBACK : 0))
        .setAdminRequest(command)
        .build()
        .toByteString();
  }

  private void onProposed(long index, AdminCmdType type, @Nullable Consumer<AdminOutcome> done) {
    inFlight.add(new InFlight(index, replica.node().term(), type, done));
    replica.store().metrics().recordAdminCommand(type);
    replica.markDirty();
  }

  /** Whether a split or merge is in flight. */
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

  /** Whether a command in flight will begin or end a flashback. */
  public boolean isFlashbackChanging() {
    AdminCmdType change =
        replica.image().region().getIsInFlashback()
            ? AdminCmdType.FinishFlashback
            : AdminCmdType.PrepareFlashback;
    return inFlight.stream().anyMatch(command -> command.type() == change);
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

  /** Completes the commands up to the applied one. Those that another leader overwrote fail. */
  public void onApplied(AdminOutcome outcome) {
    while (!inFlight.isEmpty() && inFlight.peekFirst().index() <= outcome.index()) {
      InFlight command = inFlight.removeFirst();
      if (command.done() == null) {
        continue;
      }
      boolean isSameEntry = command.index() == outcome.index() && command.term() == outcome.term();
      command
          .done()
          .accept(
              isSameEntry
                  ? outcome
                  : new AdminOutcome.Rejected(
                      command.index(), command.term(), RegionErrors.staleCommand()));
    }
  }

  /** Fails all commands, since the peer no longer leads. The next leader may still commit them. */
  public void failAll(RegionErrorException error) {
    for (InFlight command : inFlight) {
      if (command.done() != null) {
        command.done().accept(new AdminOutcome.Rejected(command.index(), command.term(), error));
      }
    }
    inFlight.clear();
  }
}
