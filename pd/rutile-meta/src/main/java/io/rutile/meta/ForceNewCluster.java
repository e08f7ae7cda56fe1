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
 * Implements {@code force-new-cluster}: makes a member the only one in its group after the others
 * are permanently lost. Runs before the member's store is opened.
 *
 * <p>The whole log is applied, committed or not. An entry may have been acknowledged without this
 * member learning of its commit, and an entry that was never acknowledged is a write with an
 * unknown outcome, which may take effect. The result replaces the snapshot atomically, so a crash
 * leaves either the old group or the new one. The other members are marked as removed, so that any
 * of them that comes back learns of its removal and stops.
 *
 * <p>Entries that only the other members had are lost. These may include {@link Reservations}.
 */
public final class ForceNewCluster {
  /**
   * Ranges of values, such as IDs and timestamps, that PD reserves in the store and must never
   * allocate twice.
   */
  @FunctionalInterface
  public interface Reservations {
    /**
     * Returns the writes that skip past anything that the lost members may have reserved.
     *
     * @param lookup looks up a key on this member; null if absent
     */
    TxnRequest skip(Function<String, byte @Nullable []> lookup);
  }

  private final MetaStoreOptions options;
  private final MetaMachine machine;
  private final MetaLog log;

  private ForceNewCluster(
      MetaStoreOptions options, MetaSnapshot base, SnapshotStore snapshotStore) {
    this.options = options;
    this.machine = new MetaMachine(options.clock(), base);
    this.log = new MetaLog(options.log(), base, snapshotStore);
  }

  /**
   * Removes all other members from the group. Does nothing if there are none.
   *
   * @param options the options of the store that is opened next
   * @return whether anything changed
   * @throws MetaStoreException if the member has no data, or was removed from its group
   */
  public static boolean removeOtherMembers(MetaStoreOptions options, Reservations reservations) {
    SnapshotStore snapshotStore = new SnapshotStore(options.directory());
    MetaSnapshot stored = snapshotStore.load();
    if (stored == null || stored.getConfState().getVotersCount() == 0) {
      throw noData(options.directory());
    }
    if (!MembershipChanges.contains(stored.getConfState(), options.memberId())) {
      throw MetaStoreException.removed();
    }
    ForceNewCluster survivor = new ForceNewCluster(options, stored, snapshotStore);
    TreeSet<Long> others = survivor.replay(stored.getConfState());
    if (others.isEmpty()) {
      return false;
    }
    others.forEach(survivor::remove);
    survivor.apply(MetaCommand.newBuilder().setTxn(reservations.skip(survivor::get)).build());
    snapshotStore.save(
        survivor.machine.snapshot(ConfState.newBuilder().addVoters(options.memberId()).build()));
    return true;
  }

  public static MetaStoreException noData(Path directory) {
    return new MetaStoreException(
        MetaStoreException.Kind.MEMBER,
        "force-new-cluster needs an existing member's data, but there is none in " + directory);
  }

  /** Applies the log after the snapshot. Returns the IDs of the other members that either names. */
  private TreeSet<Long> replay(ConfState conf) {
    TreeSet<Long> others = new TreeSet<>(conf.getVotersList());
    others.addAll(conf.getVotersOutgoingList());
    others.addAll(conf.getLearnersList());
    others.addAll(conf.getLearnersNextList());
    MemberRecord self = machine.member(options.memberId());
    for (long index = machine.appliedIndex() + 1; index <= log.lastIndex(); index++) {
      Entry entry = log.entries(index, index + 1, Long.MAX_VALUE).getFirst();
      apply(entry, others);
      machine.setApplied(index, entry.getTerm());
      MemberRecord current = machine.member(options.memberId());
      self = current == null ? self : current;
    }
    if (self != null && machine.member(options.memberId()) == null) {
      machine.changeMember(
          self); // The log ends with this member's uncommitted removal, so undo it.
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
    } catch (MetaStoreException e) {
      // A rejected command leaves the state unchanged, as it would have on the leader.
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
