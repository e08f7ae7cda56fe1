package io.rutile.meta;

import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.util.List;

/**
 * The bootstrap configuration of a member that has nothing on disk.
 *
 * @param members the initial members and their addresses
 * @param initialMember whether this member is one of the initial members, which all start from the
 *     same configuration. Otherwise it was added to a running group, has no vote yet, and gets its
 *     state from the leader
 */
public record Bootstrap(List<MemberRecord> members, boolean initialMember) {
  /** The index of the snapshot that the initial members start from. */
  static final long FIRST_INDEX = 1;

  public Bootstrap {
    members = List.copyOf(members);
  }

  public static Bootstrap of(List<MemberRecord> initialMembers) {
    return new Bootstrap(initialMembers, true);
  }

  public static Bootstrap joining(List<MemberRecord> members) {
    return new Bootstrap(members, false);
  }

  /** Returns the initial snapshot. For a joining member, it contains no Raft configuration. */
  MetaSnapshot initialSnapshot() {
    MetaSnapshot.Builder base =
        MetaSnapshot.newBuilder().setRevision(MvccState.FIRST_REVISION).addAllMembers(members);
    if (initialMember) {
      ConfState.Builder voters = ConfState.newBuilder();
      members.stream().map(MemberRecord::getId).sorted().forEach(voters::addVoters);
      base.setAppliedIndex(FIRST_INDEX).setAppliedTerm(1).setConfState(voters);
    }
    return base.build();
  }
}
