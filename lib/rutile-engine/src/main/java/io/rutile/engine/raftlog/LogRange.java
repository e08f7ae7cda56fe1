package io.rutile.engine.raftlog;

import io.rutile.engine.api.EngineException;

/**
 * The index range of one group's log. It validates each change and updates the first and last
 * index. Not thread-safe.
 *
 * <p>Invariant: {@code last >= first - 1}. Until the first append or reset, the range is not
 * established, and the log may begin at any index.
 */
public final class LogRange {
  private boolean established;
  private long first = 1;
  private long last;

  public boolean isEstablished() {
    return established;
  }

  public long first() {
    return first;
  }

  public long last() {
    return last;
  }

  public boolean contains(long index) {
    return index >= first && index <= last;
  }

  public void copyFrom(LogRange other) {
    established = other.established;
    first = other.first;
    last = other.last;
  }

  /** Appends entries at {@code firstIndex}, replacing any from that index on. */
  public void append(long groupId, long firstIndex, int count) {
    if (!established) {
      if (firstIndex < 1) {
        throw invalidChange(groupId, "cannot append at index " + firstIndex);
      }
      established = true;
      first = firstIndex;
    } else if (firstIndex < first || firstIndex > last + 1) {
      throw invalidChange(
          groupId, "cannot append at index " + firstIndex + " to entries " + first + ".." + last);
    }
    last = firstIndex + count - 1;
  }

  /** Discards the entries below {@code firstKept}, if any. */
  public void compact(long groupId, long firstKept) {
    if (!established || firstKept <= first) {
      return;
    }
    if (firstKept > last + 1) {
      throw invalidChange(
          groupId, "cannot compact to index " + firstKept + " with entries " + first + ".." + last);
    }
    first = firstKept;
  }

  /** Restarts the log, empty, at {@code firstIndex}. */
  public void reset(long groupId, long firstIndex) {
    if (firstIndex < 1) {
      throw invalidChange(groupId, "cannot reset to index " + firstIndex);
    }
    set(firstIndex, firstIndex - 1);
  }

  /** Returns to the initial, unestablished state. */
  public void remove() {
    established = false;
    first = 1;
    last = 0;
  }

  void set(long newFirst, long newLast) {
    established = true;
    first = newFirst;
    last = newLast;
  }

  private static EngineException invalidChange(long groupId, String reason) {
    return new EngineException(
        EngineException.Kind.INVALID_ARGUMENT, "raft log of group " + groupId + ": " + reason);
  }
}
