package io.rutile.raft.log;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Snapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log as the Raft core sees it: durable entries in storage, followed by an unstable tail in
 * memory. It corresponds to etcd's {@code raftLog}.
 *
 * <p>Invariant: {@code applied <= handedToApply <= committed <= lastIndex}, where {@code
 * handedToApply} is the last index that a Ready has delivered for apply. {@code persisted} is the
 * last durable index, and the boundary between storage and tail. A leader may apply beyond it.
 *
 * <p>Each write in flight is tracked by the number of the Ready that carries it. When the tail is
 * truncated, or replaced by a snapshot, the tracked writes are truncated too. So a late call to
 * {@link #onPersisted} never marks a replacement entry as durable, even if it is identical to the
 * entry that it replaced.
 *
 * <p>Owned by the node's thread.
 */
public final class RaftLogView {
  private static final class PendingWrite {
    final long number;
    final @Nullable Snapshot snapshot;
    long lastIndex;
    @Nullable PendingWrite next;

    PendingWrite(long number, long lastIndex, @Nullable Snapshot snapshot) {
      this.number = number;
      this.lastIndex = lastIndex;
      this.snapshot = snapshot;
    }
  }

  private final RaftStorage storage;
  private final EntryTail tail;

  /** The writes in flight, usually one, so a linked list touches less memory than a queue. */
  private @Nullable PendingWrite firstWrite;

  private @Nullable PendingWrite lastWrite;
  private @Nullable Snapshot pendingSnapshot;
  private boolean snapshotHandedOver;
  private long nextToHandOver;
  private long committed;
  private long handedToApply;
  private boolean applyPaused;
  private long applied;
  private long lastTerm;

  /**
   * Opens the log on {@code storage}.
   *
   * @param commit the stored commit index; may lag behind {@code applied}
   * @param applied the state machine's applied index
   * @throws RaftInvariantException if the log has lost committed entries
   */
  public RaftLogView(RaftStorage storage, long commit, long applied) {
    this.storage = storage;
    long first = storage.firstIndex();
    long last = storage.lastIndex();
    this.committed = Math.max(Math.max(commit, applied), first - 1);
    if (committed > last) {
      throw new RaftInvariantException(
          "log ends at " + last + " but commit index is " + commit + ", applied index " + applied);
    }
    this.applied = Math.max(applied, first - 1);
    this.handedToApply = this.applied;
    this.tail = new EntryTail(last + 1);
    this.nextToHandOver = last + 1;
    this.lastTerm = storage.term(last);
  }

  public long firstIndex() {
    Snapshot snapshot = pendingSnapshot;
    return snapshot != null ? snapshot.getMetadata().getIndex() + 1 : storage.firstIndex();
  }

  public long lastIndex() {
    return tail.lastIndex();
  }

  public long lastTerm() {
    return lastTerm;
  }

  public long committed() {
    return committed;
  }

  public long applied() {
    return applied;
  }

  /** The last durable index. */
  public long persisted() {
    return pendingSnapshot != null ? 0 : tail.firstIndex() - 1;
  }

  /** Term of an entry, -1 when the log does not hold it. */
  public long termAt(long index) {
    if (index == tail.lastIndex()) {
      return lastTerm;
    }
    if (index > tail.lastIndex()) {
      return -1;
    }
    if (index >= tail.firstIndex()) {
      return tail.get(index).getTerm();
    }
    Snapshot snapshot = pendingSnapshot;
    if (snapshot != null) {
      boolean atSnapshot = index == snapshot.getMetadata().getIndex();
      return atSnapshot ? snapshot.getMetadata().getTerm() : -1;
    }
    return index < storage.firstIndex() - 1 ? -1 : storage.term(index);
  }

  public boolean matches(long index, long term) {
    return termAt(index) == term;
  }

  /** Whether a log that ends with this entry is at least as complete as ours (paper, 5.4.1). */
  public boolean isUpToDate(long otherIndex, long otherTerm) {
    return otherTerm > lastTerm || (otherTerm == lastTerm && otherIndex >= lastIndex());
  }

  /**
   * Returns the entries from {@code low}, limited to {@code maxBytes} but at least one if any
   * exist.
   *
   * @throws CompactedException if {@code low} is before the first index
   */
  public List<Entry> entries(long low, long maxBytes) {
    return slice(low, lastIndex() + 1, maxBytes);
  }

  /** Whether {@link #entries} can return without disk I/O. If not, starts fetching the entries. */
  public boolean prefetch(long low, long maxBytes) {
    return low >= tail.firstIndex() || low < firstIndex() || storage.prefetch(low, maxBytes);
  }

  private List<Entry> slice(long low, long high, long maxBytes) {
    if (low >= high) {
      return List.of();
    }
    if (low >= tail.firstIndex()) {
      return tail.slice(low, high, maxBytes);
    }
    if (pendingSnapshot != null) {
      throw new CompactedException("entry " + low + " is covered by a snapshot");
    }
    // A slice stops at the boundary between storage and tail; the caller asks again for the rest.
    return storage.entries(low, Math.min(high, tail.firstIndex()), maxBytes);
  }

  /** Appends to the end of a leader's log. */
  public void append(Entry entry) {
    if (entry.getIndex() != lastIndex() + 1 || entry.getTerm() < lastTerm) {
      throw new RaftInvariantException(
          "entry " + entry.getTerm() + "/" + entry.getIndex() + " after " + position());
    }
    tail.append(entry);
    lastTerm = entry.getTerm();
  }

  private String position() {
    return lastTerm + "/" + lastIndex();
  }

  /**
   * Appends entries after {@code prevIndex}, replacing a conflicting tail (paper, 5.3).
   *
   * @return false when the log does not hold the preceding entry
   */
  public boolean tryAppend(long prevIndex, long prevTerm, List<Entry> entries) {
    if (!matches(prevIndex, prevTerm)) {
      return false;
    }
    int matched = 0;
    while (matched < entries.size()
        && matches(entries.get(matched).getIndex(), entries.get(matched).getTerm())) {
      matched++;
    }
    if (matched < entries.size()) {
      truncateFrom(entries.get(matched).getIndex());
      for (int i = matched; i < entries.size(); i++) {
        append(entries.get(i));
      }
    }
    return true;
  }

  private void truncateFrom(long index) {
    if (index > lastIndex()) {
      return;
    }
    if (index <= committed) {
      throw new RaftInvariantException(
          "entry " + index + " conflicts with a committed entry, commit index " + committed);
    }
    lastTerm = termAt(index - 1);
    tail.truncateFrom(index);
    nextToHandOver = Math.min(nextToHandOver, index);
    for (PendingWrite write = firstWrite; write != null; write = write.next) {
      write.lastIndex = Math.min(write.lastIndex, index - 1);
    }
  }

  /**
   * The last index up to {@code index} whose term is at most {@code term}. The entries after it
   * conflict with a log that has {@code term} at {@code index}. The result may be a compacted
   * index, whose term is unknown.
   */
  public long lastIndexWithTermUpTo(long index, long term) {
    long candidate = index;
    while (candidate > 0) {
      long localTerm = termAt(candidate);
      if (localTerm == -1 || localTerm <= term) {
        return candidate;
      }
      candidate--;
    }
    return 0;
  }

  /** Raises the commit index; a lower one has no effect. */
  public void commitTo(long index) {
    if (index <= committed) {
      return;
    }
    if (index > lastIndex()) {
      throw new RaftInvariantException(
          "commit index " + index + " is beyond the log, which ends at " + lastIndex());
    }
    committed = index;
  }

  /** Replaces the whole log. */
  public void restore(Snapshot snapshot) {
    long index = snapshot.getMetadata().getIndex();
    if (index < committed) {
      throw new RaftInvariantException(
          "snapshot at " + index + " is behind the commit index " + committed);
    }
    pendingSnapshot = snapshot;
    snapshotHandedOver = false;
    tail.reset(index + 1);
    lastTerm = snapshot.getMetadata().getTerm();
    nextToHandOver = index + 1;
    committed = index;
    handedToApply = index;
    for (PendingWrite write = firstWrite; write != null; write = write.next) {
      write.lastIndex = 0;
    }
  }

  public boolean hasPendingSnapshot() {
    return pendingSnapshot != null;
  }

  /** Whether there are entries or a snapshot that have not been included in a Ready yet. */
  public boolean hasUnwritten() {
    return nextToHandOver <= lastIndex() || (pendingSnapshot != null && !snapshotHandedOver);
  }

  /** Returns the pending snapshot, or null if there is none or a Ready has already included it. */
  public @Nullable Snapshot snapshotToWrite() {
    return snapshotHandedOver ? null : pendingSnapshot;
  }

  /** Returns the entries that have not been included in a Ready yet. */
  public List<Entry> entriesToWrite() {
    return nextToHandOver > lastIndex()
        ? List.of()
        : tail.slice(nextToHandOver, lastIndex() + 1, Long.MAX_VALUE);
  }

  /** Records that this Ready includes all unwritten entries and any unwritten snapshot. */
  public void markHandedOver(long number) {
    Snapshot snapshot = snapshotToWrite();
    boolean hasEntries = nextToHandOver <= lastIndex();
    if (snapshot != null || hasEntries) {
      PendingWrite write = new PendingWrite(number, hasEntries ? lastIndex() : 0, snapshot);
      if (lastWrite == null) {
        firstWrite = write;
      } else {
        lastWrite.next = write;
      }
      lastWrite = write;
      snapshotHandedOver = pendingSnapshot != null;
      nextToHandOver = lastIndex() + 1;
    }
  }

  /** Marks the Readys up to this number as durable. Returns whether the persisted index changed. */
  public boolean onPersisted(long number) {
    long before = persisted();
    PendingWrite write = firstWrite;
    while (write != null && write.number <= number) {
      finish(write);
      write = write.next;
    }
    firstWrite = write;
    lastWrite = write == null ? null : lastWrite;
    return persisted() != before;
  }

  private void finish(PendingWrite write) {
    if (write.snapshot != null && write.snapshot == pendingSnapshot) {
      pendingSnapshot = null;
      snapshotHandedOver = false;
    }
    if (write.lastIndex >= tail.firstIndex()) {
      tail.dropBefore(write.lastIndex + 1);
    }
  }

  private long applicableIndex(long last) {
    return pendingSnapshot != null || applyPaused ? handedToApply : Math.min(committed, last);
  }

  public void pauseApply(boolean paused) {
    applyPaused = paused;
  }

  public boolean hasEntriesToApply(long last) {
    return applicableIndex(last) > handedToApply;
  }

  /**
   * Returns the next committed entries up to index {@code last}, and marks them as delivered for
   * apply. They are limited to {@code maxBytes}, but at least one is returned if any exist.
   */
  public List<Entry> entriesToApply(long last, long maxBytes) {
    List<Entry> entries = slice(handedToApply + 1, applicableIndex(last) + 1, maxBytes);
    handedToApply += entries.size();
    return entries;
  }

  public void appliedTo(long index) {
    if (index < applied || index > handedToApply) {
      throw new RaftInvariantException(
          "applied index " + index + " is outside " + applied + ".." + handedToApply);
    }
    applied = index;
  }

  /** One page of the committed entries that are not applied yet. */
  public List<Entry> unapplied(long from, long maxBytes) {
    return slice(Math.max(from, Math.max(applied + 1, firstIndex())), committed + 1, maxBytes);
  }

  /**
   * A snapshot for a peer.
   *
   * @throws SnapshotTemporarilyUnavailableException if it is not built yet
   */
  public Snapshot snapshotFor(long requestIndex, long to) {
    return storage.snapshot(requestIndex, to);
  }
}
