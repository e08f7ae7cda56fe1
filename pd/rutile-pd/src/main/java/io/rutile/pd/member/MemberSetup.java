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
 * Who this member is and what it begins with: as founder by the initial cluster, as one that joins
 * by the cluster's answer, after a restart by the identity written then, whatever the flags say.
 *
 * @param groupId tells this group's frames from those of another
 * @param memberId id of this member in the group
 * @param founding what the store begins with if it has nothing yet
 */
public record MemberSetup(long groupId, long memberId, Bootstrap founding) {
  static final String IDENTITY_FILE = "identity";

  /** The settings that a founder takes its identity from. */
  public record Flags(String name, String peerUrl, List<String> initialCluster, String token) {}

  /**
   * Finds out, and writes the identity down when it is new. Blocks while it joins.
   *
   * @param joins whether a member without identity joins by {@code join}
   * @param founds whether one that does not join may found a cluster
   * @throws MetaStoreException MEMBER when it has no identity and may get none
   */
  public static MemberSetup establish(
      Path directory, Flags flags, boolean joins, boolean founds, Supplier<MemberIdentity> join) {
    MessageFile<MemberIdentity> file = identityFile(directory);
    MemberIdentity known = file.load();
    List<MemberRecord> founders = founders(flags, known);
    if (known == null) {
      if (!joins && !founds) {
        throw new MetaStoreException(
            MetaStoreException.Kind.MEMBER,
            "initial-cluster-state is \"existing\", but there is no member's data in "
                + directory
                + " and no cluster to join is named");
      }
      known = joins ? join.get() : founder(flags, founders);
      file.save(known);
    }
    Bootstrap founding =
        known.getContactsCount() > 0
            ? Bootstrap.joining(known.getContactsList())
            : Bootstrap.of(founders);
    return new MemberSetup(known.getGroupId(), known.getMemberId(), founding);
  }

  static MessageFile<MemberIdentity> identityFile(Path directory) {
    return new MessageFile<>(
        directory.resolve(IDENTITY_FILE), MessageFile.IDENTITY, MemberIdentity.parser());
  }

  /** Several founders must agree on their IDs without talking. A lone founder's is random. */
  private static List<MemberRecord> founders(Flags flags, @Nullable MemberIdentity known) {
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

  private static MemberIdentity founder(Flags flags, List<MemberRecord> founders) {
    String name = flags.name();
    for (MemberRecord founder : founders) {
      if (founder.getName().equals(name)) {
        return MemberIdentity.newBuilder()
            .setGroupId(MemberIds.group(founders, flags.token()))
            .setMemberId(founder.getId())
            .build();
      }
    }
    throw new MetaStoreException(
        MetaStoreException.Kind.MEMBER,
        "couldn't find local name \"" + name + "\" in the initial cluster configuration");
  }
}
