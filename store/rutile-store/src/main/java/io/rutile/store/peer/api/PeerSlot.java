package io.rutile.store.peer.api;

/**
 * One peer's interface to its store loop, for scheduling and removing the peer. Owned by: store
 * loop.
 */
public abstract class PeerSlot {
  private boolean dirty;
  private boolean awaited;
  private boolean frozen;

  /** Makes the loop drive the peer (process its requests and Readys) before this iteration ends. */
  public final void markDirty() {
    if (!dirty) {
      dirty = true;
      enqueue();
    }
  }

  public final void clearDirty() {
    dirty = false;
  }

  /**
   * Marks the peer as having pending work, so that the loop drives it now and after every apply
   * until that work is done.
   */
  public final void markAwaited() {
    awaited = true;
    markDirty();
  }

  /** Whether the peer may have pending work. Most do not, and can skip checking their queues. */
  public final boolean isAwaited() {
    return awaited;
  }

  public final void setAwaited(boolean value) {
    awaited = value;
  }

  /**
   * Whether the peer is frozen: it is not driven and drops Raft messages, so that its state cannot
   * change.
   */
  public final boolean isFrozen() {
    return frozen;
  }

  public final void freeze(boolean value) {
    frozen = value;
    if (!value) {
      markDirty();
    }
  }

  /** Adds the peer to those that the loop drives in this iteration. */
  protected abstract void enqueue();

  /** Schedules one tick, no sooner than a tick interval from now. */
  public abstract void requestTick();

  /** Queues the peer for an election, if its region needs one. */
  public abstract void requestFailover();

  /**
   * Removes a peer that is no longer a member, or whose region is gone. Its data is normally kept
   * until PD confirms that it is not needed.
   */
  public abstract void destroy();

  /**
   * Like {@link #destroy}, for unsafe recovery: the unapplied writes in the log are first applied
   * to the kept data.
   */
  public abstract void destroyForRecovery();

  /** Removes the source peer of a committed merge. Its data stays, since the target owns it now. */
  public abstract void destroyMergedSource();

  /**
   * Unloads a peer whose range overlaps another region's snapshot. Its data and log stay, and it no
   * longer touches them once {@code done} runs.
   */
  public abstract void yieldRange(Runnable done);
}
