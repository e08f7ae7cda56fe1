package io.rutile.meta;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaCommand;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.nio.file.Path;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes a member the only one of its group when the others are lost for good, before its store is
 * opened.
 *
 * <p>Its whole log is applied, whether committed or not: an entry may have been acknowledged
 * without this member having heard of it, and one that was not is as good as a write whose outcome
 * nobody knows. The result replaces the member's snapshot in one step, so that a crash leaves the
 * old group or the new one. The others count as removed: one that comes back after all is told so,
 * and ends.
 *
 * <p>What only the others had is gone, and among it may be {@link Reservations}.
 */
public final class SoleSurvivor {
  /** What the owner of the store reserves in it and must never give out twice. */
  @FunctionalInterface
  public interface Reservations {
    /**
     * The changes that go on above whatever the lost members may have reserved.
     *
     * @param stored the value of a key on this member, null when it has none
     */
    TxnRequest skip(Function<String, byte @Nullable []> stored);
  }

  private final MetaStoreOptions options;
  private final MetaMachine machine;
  private final MetaLog log;

  private SoleSurvivor(MetaStoreOptions options, MetaSnapshot base, SnapshotStore file) {
    this.options = options;
    this.machine = new MetaMachine(options.clock(), base);
    this.log = new MetaLog(options.log(), base, file);
  }

  /**
   * Leaves the member alone in its group; one that is alone already stays as it is.
   *
   * @param options of the store that is opened next
   * @param reservations that the lost members may have made
   * @return whether anything had to be done
   * @throws MetaStoreException MEMBER when the member has no data, or was removed from its group
   */
  public static boolean secede(MetaStoreOptions options, Reservations reservations) {
    SnapshotStore file = new SnapshotStore(options.directory());
    MetaSnapshot stored = file.load();
    if (stored == null || stored.getConfState().getVotersCount() == 0) {
      throw noData(options.directory());
    }
    if (!GroupChanges.contains(stored.getConfState(), options.memberId())) {
      throw MetaStoreException.removed();
    }
    SoleSurvivor survivor = new SoleSurvivor(options, stored, file);
    TreeSet<Long> others = survivor.replay(stored.getConfState());
    if (others.isEmpty()) {
      return false;
    }
    others.forEach(survivor::remove);
    survivor.apply(MetaCommand.newBuilder().setTxn(reservations.skip(survivor::get)).build());
    file.save(
        survivor.machine.snapshot(ConfState.newBuilder().addVoters(options.memberId()).build()));
    return true;
  }

  /** What a member hears that has nothing to go on with. */
  public static MetaStoreException noData(Path directory) {
    return new MetaStoreException(
        MetaStoreException.Kind.MEMBER,
        "force-new-cluster needs an existing member's data, but there is none in " + directory);
  }

  /** Applies what the snapshot lacks; the ids of all others that were ever part of the group. */
  private TreeSet<Long> replay(ConfState conf) {
    TreeSet<Long> others = new TreeSet<>(conf.getVotersList());
    others.addAll(conf.getVotersOutgoingList());
    others.addAll(conf.getLearnersList());
    others.addAll(conf.getLearnersNextList());
    MemberRecord self = machine.member(options.memberId());
    for (long index = machine.appliedIndex() + 1; index <= log.lastIndex(); index++) {
      Entry entry = log.entries(index, index + 1, Long.MAX_VALUE).getFirst();
      apply(entry, others);
      machine.applied(index, entry.getTerm());
      MemberRecord now = machine.member(options.memberId());
      self = now == null ? self : now;
    }
    if (self != null && machine.member(options.memberId()) == null) {
      machine.changeMember(self); // its removal was the last that it heard of, and not committed
    }
    others.remove(options.memberId());
    return others;
  }

  private void apply(Entry entry, TreeSet<Long> others) {
    try {
      if (entry.getEntryType() != EntryType.EntryNormal) {
        ConfChangeV2 change = ConfChangeV2.parseFrom(entry.getData());
        change.getChangesList().forEach(single -> others.add(single.getNodeId()));
        if (!change.getContext().isEmpty()) {
          machine.changeMember(MetaCommand.parseFrom(change.getContext()).getMember());
        }
      } else if (!entry.getData().isEmpty()) {
        apply(MetaCommand.parseFrom(entry.getData()));
      }
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          "PD:etcd:ErrLogCorrupt", "entry " + entry.getIndex() + " of PD's Raft log", e);
    }
  }

  private void apply(MetaCommand command) {
    try {
      machine.apply(command);
    } catch (MetaStoreException refused) {
      // Whoever proposed it was told so, or would have been; the state is unchanged.
    }
  }

  private void remove(long memberId) {
    machine.changeMember(MemberRecord.newBuilder().setId(memberId).setRemoved(true).build());
  }

  private byte @Nullable [] get(String path) {
    return machine
        .state()
        .range(RangeRequest.newBuilder().setKey(MetaKv.key(path)).build())
        .getKvsList()
        .stream()
        .findFirst()
        .map(pair -> pair.getValue().toByteArray())
        .orElse(null);
  }
}
