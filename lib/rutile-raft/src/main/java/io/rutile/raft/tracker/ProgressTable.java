package io.rutile.raft.tracker;

import io.rutile.raft.quorum.IndexLookup;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The progress of every member, in ascending ID order. Lookups are linear: groups are small, and
 * nothing is boxed.
 */
public final class ProgressTable {
  private long[] ids = new long[0];
  private Progress[] entries = new Progress[0];

  /** The match indexes, for computing the commit index. */
  private final IndexLookup matches =
      id -> {
        Progress progress = get(id);
        return progress == null ? 0 : progress.match();
      };

  /** Acknowledged heartbeat rounds, for confirming leadership. */
  private final IndexLookup rounds =
      id -> {
        Progress progress = get(id);
        return progress == null ? 0 : progress.ackedRound();
      };

  public int size() {
    return entries.length;
  }

  public Progress at(int position) {
    return entries[position];
  }

  public @Nullable Progress get(long id) {
    for (int i = 0; i < ids.length; i++) {
      if (ids[i] == id) {
        return entries[i];
      }
    }
    return null;
  }

  public void add(Progress progress) {
    int position = -Arrays.binarySearch(ids, progress.id()) - 1;
    long[] newIds = new long[ids.length + 1];
    Progress[] newEntries = new Progress[entries.length + 1];
    System.arraycopy(ids, 0, newIds, 0, position);
    System.arraycopy(entries, 0, newEntries, 0, position);
    newIds[position] = progress.id();
    newEntries[position] = progress;
    System.arraycopy(ids, position, newIds, position + 1, ids.length - position);
    System.arraycopy(entries, position, newEntries, position + 1, entries.length - position);
    ids = newIds;
    entries = newEntries;
  }

  public void remove(long id) {
    entries =
        Arrays.stream(entries).filter(progress -> progress.id() != id).toArray(Progress[]::new);
    ids = Arrays.stream(ids).filter(other -> other != id).toArray();
  }

  public IndexLookup matches() {
    return matches;
  }

  public IndexLookup rounds() {
    return rounds;
  }
}
