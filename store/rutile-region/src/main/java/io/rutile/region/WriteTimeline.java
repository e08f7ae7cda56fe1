package io.rutile.region;

/**
 * The times at which a Raft entry passed each stage on its leader, by the monotonic clock. It is
 * handed along with the entry: the raftstore thread owns it first, then the apply worker. Once the
 * entry is applied, it is read-only.
 */
public final class WriteTimeline {
  private final long proposedNanos;
  private boolean persisted;
  private long persistNanos;
  private long logSyncNanos;
  private long committedAtNanos;
  private long applyStartNanos;
  private long engineWriteNanos;

  public WriteTimeline(long proposedNanos) {
    this.proposedNanos = proposedNanos;
    this.committedAtNanos = proposedNanos;
    this.applyStartNanos = proposedNanos;
  }

  /** Records the synced write that put the entry into the leader's log. */
  public void onPersisted(long writeStartNanos, long writeEndNanos) {
    persisted = true;
    persistNanos = writeEndNanos - proposedNanos;
    logSyncNanos = writeEndNanos - writeStartNanos;
  }

  public void onApplyStarted(long committedNanos, long nowNanos) {
    committedAtNanos = committedNanos;
    applyStartNanos = nowNanos;
  }

  /** Records the duration of the engine write that included the entry. */
  public void onWritten(long nanos) {
    engineWriteNanos = nanos;
  }

  public boolean isPersisted() {
    return persisted;
  }

  public long proposedNanos() {
    return proposedNanos;
  }

  public long applyStartNanos() {
    return applyStartNanos;
  }

  /** Time from proposal until the leader persisted the entry; 0 if followers committed it first. */
  public long persistNanos() {
    return persistNanos;
  }

  public long logSyncNanos() {
    return logSyncNanos;
  }

  /** Time from the proposal until the entry was committed. */
  public long commitNanos() {
    return committedAtNanos - proposedNanos;
  }

  public long applyWaitNanos() {
    return applyStartNanos - committedAtNanos;
  }

  public long engineWriteNanos() {
    return engineWriteNanos;
  }
}
