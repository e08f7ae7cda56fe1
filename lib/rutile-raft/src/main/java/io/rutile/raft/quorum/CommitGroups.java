package io.rutile.raft.quorum;

import java.util.Arrays;
import java.util.Map;

/**
 * Assigns members to groups, such as data centres, for commits that must reach two groups as well
 * as a majority. Immutable.
 */
public final class CommitGroups {
  /** Commits need a majority only. */
  public static final CommitGroups NONE = new CommitGroups(new long[0], new long[0]);

  /** The group of a member whose group is not known. */
  static final long UNKNOWN = 0;

  private final long[] ids;
  private final long[] groups;

  private CommitGroups(long[] ids, long[] groups) {
    this.ids = ids;
    this.groups = groups;
  }

  /** Creates the assignment from member IDs to group IDs, which are positive, or 0 if unknown. */
  public static CommitGroups of(Map<Long, Long> groupOfMember) {
    long[] ids = groupOfMember.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
    return new CommitGroups(ids, Arrays.stream(ids).map(groupOfMember::get).toArray());
  }

  public boolean isEmpty() {
    return ids.length == 0;
  }

  long groupOf(long id) {
    for (int i = 0; i < ids.length; i++) {
      if (ids[i] == id) {
        return groups[i];
      }
    }
    return UNKNOWN;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CommitGroups that
        && Arrays.equals(ids, that.ids)
        && Arrays.equals(groups, that.groups);
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(ids) + Arrays.hashCode(groups);
  }

  @Override
  public String toString() {
    return Arrays.toString(ids) + " in " + Arrays.toString(groups);
  }
}
