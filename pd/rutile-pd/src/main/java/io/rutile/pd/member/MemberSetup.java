package io.rutile.pd.member;

import io.rutile.base.clock.Randoms;
import io.rutile.meta.Bootstrap;
import io.rutile.meta.MemberIds;
import io.rutile.meta.MessageFile;
import io.rutile.meta.MetaStoreException;
import io.rutile.proto.pdmetapb.MemberIdentity;
import io.rutile.proto.pdmetapb.MemberRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A member's identity and bootstrap configuration. An initial member derives them from {@code
 * initial-cluster}, and a joining member gets them from the cluster. After a restart, the identity
 * file takes precedence over the flags.
 *
 * @param groupId the ID that distinguishes this Raft group's messages from another's
 * @param bootstrap the store's initial state, used if it has no data yet
 */
public record MemberSetup(long groupId, long memberId, Bootstrap bootstrap) {
  static final String IDENTITY_FILE = "identity";

  /** The settings from which an initial member derives its identity. */
  public record Flags(String name, String peerUrl, List<String> initialCluster, String token) {}

  /**
   * Loads the identity, or creates and persists one. Blocks while joining.
   *
   * @param shouldJoin whether a new member joins by calling {@code join}
   * @param mayCreateCluster whether a new member that does not join may create a cluster
   * @throws MetaStoreException MEMBER if the member has no identity and may do neither
   */
  public static MemberSetup loadOrCreate(
      Path directory,
      Flags flags,
      boolean shouldJoin,
      boolean mayCreateCluster,
      Supplier<MemberIdentity> join) {
    MessageFile<MemberIdentity> file = identityFile(directory);
    MemberIdentity known = file.load();
    List<MemberRecord> initialMembers = initialMembers(flags, known);
    if (known == null) {
      if (!shouldJoin && !mayCreateCluster) {
        throw new MetaStoreException(
            MetaStoreException.Kind.MEMBER,
            "initial-cluster-state is \"existing\", but there is no member data in "
                + directory
                + " and join is not set");
      }
      known = shouldJoin ? join.get() : initialIdentity(flags, initialMembers);
      file.save(known);
    }
    Bootstrap bootstrap =
        known.getContactsCount() > 0
            ? Bootstrap.joining(known.getContactsList())
            : Bootstrap.of(initialMembers);
    return new MemberSetup(known.getGroupId(), known.getMemberId(), bootstrap);
  }

  static MessageFile<MemberIdentity> identityFile(Path directory) {
    return new MessageFile<>(
        directory.resolve(IDENTITY_FILE), MessageFile.IDENTITY_MAGIC, MemberIdentity.parser());
  }

  /**
   * Returns the initial members. Several members derive their IDs from the flags, because they must
   * agree without communicating. A single member's ID is random.
   */
  private static List<MemberRecord> initialMembers(Flags flags, @Nullable MemberIdentity known) {
    if (flags.initialCluster().size() > 1) {
      return MemberIds.parse(flags.initialCluster());
    }
    long id =
        known == null
            ? Randoms.system().create("pd-member-id").nextLong(1, Long.MAX_VALUE)
            : known.getMemberId();
    return List.of(
        MemberRecord.newBuilder()
            .setId(id)
            .setName(flags.name())
            .addPeerUrls(flags.peerUrl())
            .build());
  }

  private static MemberIdentity initialIdentity(Flags flags, List<MemberRecord> initialMembers) {
    String name = flags.name();
    for (MemberRecord member : initialMembers) {
      if (member.getName().equals(name)) {
        return MemberIdentity.newBuilder()
            .setGroupId(MemberIds.groupId(initialMembers, flags.token()))
            .setMemberId(member.getId())
            .build();
      }
    }
    throw new MetaStoreException(
        MetaStoreException.Kind.MEMBER,
        "couldn't find local name \"" + name + "\" in the initial cluster configuration");
  }
}
