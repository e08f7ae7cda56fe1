package io.rutile.meta;

import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.util.List;

/**
 * What a member that has nothing on disk begins with.
 *
 * @param members the members as known before the first message; how to reach them
 * @param founder whether they found the group together: each of them then starts from the same
 *     first configuration. Otherwise this one was added to a running group, has no vote, and gets
 *     everything from the leader
 */
public record Founding(List<MemberRecord> members, boolean founder) {
  /** The index of the snapshot that founders start from. */
  static final long FIRST_INDEX = 1;

  public Founding {
    members = List.copyOf(members);
  }

  public static Founding of(List<MemberRecord> founders) {
    return new Founding(founders, true);
  }

  public static Founding joining(List<MemberRecord> members) {
    return new Founding(members, false);
  }

  /** What every founding member starts from; a joining one starts from nothing. */
  MetaSnapshot firstSnapshot() {
    MetaSnapshot.Builder base =
        MetaSnapshot.newBuilder().setRevision(MvccState.FIRST_REVISION).addAllMembers(members);
    if (founder) {
      ConfState.Builder voters = ConfState.newBuilder();
      members.stream().map(MemberRecord::getId).sorted().forEach(voters::addVoters);
      base.setAppliedIndex(FIRST_INDEX).setAppliedTerm(1).setConfState(voters);
    }
    return base.build();
  }
}
