package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.pdmetapb.HistoryRecord;
import io.rutile.proto.pdmetapb.LeaseRecord;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.util.HashSet;
import java.util.Set;

/**
 * Validates a snapshot before it is loaded. An invalid state would otherwise fail later, in the
 * middle of a command, on every member that has it.
 */
final class SnapshotCheck {
  /** The longest TTL that the etcd API grants. */
  private static final long MAX_TTL_SECONDS = 9_000_000_000L;

  private SnapshotCheck() {}

  /** Returns the snapshot if it is valid, and otherwise throws {@link CorruptionException}. */
  static MetaSnapshot validate(MetaSnapshot snapshot) {
    long revision = snapshot.getRevision();
    require(revision >= MvccState.FIRST_REVISION, "has no revision");
    long compacted = snapshot.getCompactRevision();
    require(compacted >= 0 && compacted <= revision, "is compacted beyond its revision");
    Set<ByteString> keys = new HashSet<>();
    for (HistoryRecord history : snapshot.getHistoriesList()) {
      require(keys.add(history.getKey()), "has a duplicate key");
      checkVersions(history, revision);
    }
    Set<Long> leases = new HashSet<>();
    for (LeaseRecord lease : snapshot.getLeasesList()) {
      require(leases.add(lease.getId()), "has a duplicate lease");
      long ttl = lease.getTtlSeconds();
      require(ttl >= 0 && ttl <= MAX_TTL_SECONDS, "has a lease with an invalid TTL");
    }
    Set<Long> members = new HashSet<>();
    for (MemberRecord member : snapshot.getMembersList()) {
      require(
          member.getId() != 0 && members.add(member.getId()), "has a duplicate or unnamed member");
    }
    long previous = 0;
    for (long removed : snapshot.getRemovedMembersList()) {
      boolean ascending = previous == 0 || removed > previous;
      require(removed != 0 && ascending, "has removed members out of order");
      require(!members.contains(removed), "has a member that was removed");
      previous = removed;
    }
    return snapshot;
  }

  private static void checkVersions(HistoryRecord history, long revision) {
    require(history.getVersionsCount() > 0, "has a key without versions");
    long previous = 0;
    for (KeyValue version : history.getVersionsList()) {
      require(
          version.getKey().equals(history.getKey()), "has a version stored under the wrong key");
      long modRevision = version.getModRevision();
      require(modRevision > previous && modRevision <= revision, "has versions out of order");
      previous = modRevision;
    }
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new CorruptionException(
          "PD:etcd:ErrSnapshotCorrupt", "a snapshot of PD's state " + problem);
    }
  }
}
