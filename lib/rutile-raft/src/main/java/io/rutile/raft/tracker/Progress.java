package io.rutile.raft.tracker;

/**
 * A follower's replication progress, as its leader sees it.
 *
 * <p>{@code match} is the last index that the follower has acknowledged as durable, and {@code
 * next} is the next index to send. In PROBE the leader sends one append and waits. In REPLICATE it
 * advances {@code next} without waiting. In SNAPSHOT it sends no appends until the snapshot is
 * reported, or an acknowledgment makes it unnecessary.
 *
 * <p>Events only {@linkplain #scheduleSend schedule} a send. The messages are built with the next
 * Ready, so one append serves many proposals and acknowledgments.
 */
public final class Progress {
  /** What the leader should send when it can. */
  public enum SendKind {
    NOTHING,
    /** Entries, if there are any. */
    ENTRIES,
    /** An append even if it is empty, to probe or to announce the commit index. */
    APPEND
  }

  private final long id;
  private final long memberSince;
  private final Inflights inflights;
  private ProgressState state = ProgressState.PROBE;
  private long match;
  private long next;
  private long committed;
  private long ackedRound;
  private long pendingSnapshot;
  private long requestedSnapshot;
  private boolean probeSent;
  private long lastResponseTick;
  private boolean hasResponded;
  private SendKind scheduledSend = SendKind.NOTHING;

  /**
   * Creates the progress in the PROBE state.
   *
   * @param nowTick the leader's current tick, from which inactivity is measured
   * @param memberSince an index at which the peer is a member; its snapshot must not be older
   */
  public Progress(
      long id,
      long nowTick,
      long memberSince,
      long next,
      int maxInflightMessages,
      long maxInflightBytes) {
    this.id = id;
    this.lastResponseTick = nowTick;
    this.memberSince = memberSince;
    this.next = next;
    this.inflights = new Inflights(maxInflightMessages, maxInflightBytes);
  }

  public long id() {
    return id;
  }

  public ProgressState state() {
    return state;
  }

  public long match() {
    return match;
  }

  public long next() {
    return next;
  }

  public long committed() {
    return committed;
  }

  public long ackedRound() {
    return ackedRound;
  }

  public long pendingSnapshot() {
    return pendingSnapshot;
  }

  /** The index that a snapshot for this peer must have reached. */
  public long minSnapshotIndex() {
    return Math.max(memberSince, requestedSnapshot);
  }

  /** The minimum index of the snapshot that the peer requested, or 0. */
  public long requestedSnapshot() {
    return requestedSnapshot;
  }

  public void markActive(long nowTick) {
    lastResponseTick = nowTick;
    hasResponded = true;
  }

  /** Ticks since the peer's last response, or since the leader began to track it. */
  public long silentTicks(long nowTick) {
    return nowTick - lastResponseTick;
  }

  /** Whether the peer has responded within that many ticks. */
  public boolean isActive(long nowTick, int withinTicks) {
    return hasResponded && silentTicks(nowTick) <= withinTicks;
  }

  public Inflights inflights() {
    return inflights;
  }

  public void scheduleSend(SendKind kind) {
    if (kind.compareTo(scheduledSend) > 0) {
      scheduledSend = kind;
    }
  }

  /**
   * Returns and clears the scheduled send. If the caller cannot send now, a later event schedules
   * it again.
   */
  public SendKind takeScheduledSend() {
    SendKind kind = scheduledSend;
    scheduledSend = SendKind.NOTHING;
    return kind;
  }

  /**
   * Whether the peer has caught up: it has persisted the leader's whole log, and needs no snapshot.
   * A check that tolerates some lag, as for a leader transfer or a promotion, sets its own bound on
   * {@link #match}.
   */
  public boolean isCaughtUp(long lastIndex) {
    return match == lastIndex && state != ProgressState.SNAPSHOT && requestedSnapshot == 0;
  }

  /** Whether appends have to wait for a response from the peer. */
  public boolean isPaused() {
    return switch (state) {
      case PROBE -> probeSent;
      case REPLICATE -> inflights.isFull();
      case SNAPSHOT -> true;
    };
  }

  private void become(ProgressState to, long newNext) {
    state = to;
    next = newNext;
    probeSent = false;
    pendingSnapshot = 0;
    inflights.clear();
  }

  public void becomeProbe() {
    become(ProgressState.PROBE, match + 1);
  }

  public void becomeReplicate() {
    become(ProgressState.REPLICATE, match + 1);
  }

  public void becomeSnapshot(long index) {
    become(ProgressState.SNAPSHOT, index + 1);
    pendingSnapshot = index;
    requestedSnapshot = 0;
  }

  /** Returns to probing, paused until the peer acknowledges the snapshot or answers a heartbeat. */
  public void onSnapshotReported(boolean ok) {
    long from = ok ? Math.max(match, pendingSnapshot) : match;
    become(ProgressState.PROBE, from + 1);
    probeSent = true;
  }

  /** Whether an acknowledgment has made the pending snapshot unnecessary. */
  public boolean isSnapshotUnneeded() {
    return state == ProgressState.SNAPSHOT && match >= pendingSnapshot;
  }

  /** Records an acknowledgment, and returns whether it advanced {@code match}. */
  public boolean acknowledge(long index) {
    if (next <= index) {
      next = index + 1;
    }
    if (index <= match) {
      return false;
    }
    match = index;
    probeSent = false;
    return true;
  }

  public void updateCommitted(long index) {
    committed = Math.max(committed, index);
  }

  public void updateAckedRound(long round) {
    ackedRound = Math.max(ackedRound, round);
  }

  /**
   * Handles a rejected append.
   *
   * @param rejected the index that precedes the append's entries
   * @param hint the highest index that may match
   * @return false if the rejection is stale
   */
  public boolean reject(long rejected, long hint) {
    if (state == ProgressState.REPLICATE) {
      if (rejected <= match) {
        return false;
      }
      becomeProbe();
      return true;
    }
    if (next - 1 != rejected) {
      return false;
    }
    next = Math.max(match + 1, Math.min(rejected, hint + 1));
    probeSent = false;
    return true;
  }

  /** Records the peer's request for a snapshot at {@code index} or later. */
  public void requestSnapshot(long index) {
    if (state != ProgressState.SNAPSHOT) {
      requestedSnapshot = index;
      probeSent = false;
    }
  }

  /** Allows another probe, after a heartbeat response. */
  public void resumeProbe() {
    probeSent = false;
  }

  /** Records a sent append that ends at {@code lastIndex}. An empty one has size 0. */
  public void onAppendSent(long lastIndex, long size) {
    switch (state) {
      case PROBE -> probeSent = true;
      case REPLICATE -> {
        if (lastIndex >= next) {
          next = lastIndex + 1;
          inflights.add(lastIndex, size);
        }
      }
      case SNAPSHOT -> throw new IllegalStateException("append sent while waiting for a snapshot");
    }
  }
}
