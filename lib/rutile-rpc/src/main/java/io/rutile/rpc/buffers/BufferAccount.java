package io.rutile.rpc.buffers;

import io.rutile.rpc.netty.CountingAllocator;
import io.rutile.rpc.netty.DirectMemory;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The allocator of one call or one connection, and its share of the {@link NetworkBuffers}. A
 * connection's own account holds the buffers that belong to no call, such as partial frames and TLS
 * records.
 *
 * <p>Thread-safe. Only the threads that serve this call or connection take its monitor.
 */
public final class BufferAccount extends CountingAllocator {
  /**
   * Reading the process-wide total causes a CPU cache miss, so a connection checks it only after
   * allocating this many bytes.
   */
  private static final int CHECK_BYTES = 256 << 10;

  final BufferAccount connection;

  /** Shared by a connection's accounts: its open calls. */
  final Set<BufferAccount> calls;

  /** Larger for newer calls; 0 for the connection itself. */
  final int order;

  private final NetworkBuffers all;
  private final Runnable onEvicted;

  // Written under the monitor.
  private volatile long bytes;
  private long reservedBytes;
  private long externalBytes;
  private boolean closed;

  private volatile long movedNanos;
  private volatile long unreadNanos;
  private volatile boolean peer;
  private volatile boolean evicted;

  /** Racy, which only shifts the next check. A new connection checks at once. */
  private int uncheckedBytes = CHECK_BYTES;

  BufferAccount(NetworkBuffers all, @Nullable BufferAccount parent, int order, Runnable onEvicted) {
    this.all = all;
    this.connection = parent == null ? this : parent;
    this.calls = parent == null ? ConcurrentHashMap.newKeySet() : parent.calls;
    this.order = order;
    this.onEvicted = onEvicted;
  }

  /**
   * @param onEvicted ends the call soon; may run more than once, on any thread, and must not block
   */
  public BufferAccount openCall(int streamId, Runnable onEvicted) {
    BufferAccount call = new BufferAccount(all, this, streamId, onEvicted);
    calls.add(call);
    return call;
  }

  /** Exempts this call and its connection, but not the connection's other calls, from eviction. */
  public void markPeer() {
    peer = true;
    connection.peer = true;
  }

  /** The call has ended. Its last buffers still count toward the total until they are freed. */
  public synchronized void closeCall() {
    calls.remove(this);
    addExternal(-externalBytes);
    closed = true;
  }

  public long bytes() {
    return bytes;
  }

  public boolean isPeer() {
    return peer;
  }

  public boolean isEvicted() {
    return evicted;
  }

  /**
   * Whether this call should end now if its client is not reading. Evicting it at the limit would
   * free its buffers too late for a large response that needs them at once.
   */
  public boolean holdsScarceBuffers() {
    return !peer && bytes > 0 && all.isHalfFull();
  }

  /** Restarts the stall timer, as freeing a buffer does. */
  public void onProgress() {
    movedNanos = all.nowNanos();
  }

  /** A call whose responses go unread is stalled, even while its requests make progress. */
  public void setUnreadNanos(long nanos) {
    unreadNanos = nanos;
  }

  /** How long it has held buffers without progress. */
  long stalledNanos() {
    return bytes == 0 ? 0 : Math.max(unreadNanos, all.nowNanos() - movedNanos);
  }

  /** Makes room for what the call holds now. False if the call itself is evicted. */
  public boolean admit() {
    if (isLarge() && !all.makeRoom() && !peer) {
      evict();
    }
    return !evicted;
  }

  /** Counts the buffers that are about to be allocated, until {@link #settle}. */
  public synchronized void reserve(long amount) {
    reservedBytes += amount;
    add(amount);
  }

  /** Releases the unallocated part of the reservation. */
  public synchronized void settle() {
    if (reservedBytes > 0) {
      add(-reservedBytes);
      reservedBytes = 0;
    }
  }

  /**
   * Counts what the call holds outside this allocator, at most until it ends. Negative releases.
   */
  public synchronized void addExternal(long amount) {
    if (!closed && amount != 0) {
      externalBytes += amount;
      add(amount);
    }
  }

  private synchronized void add(long amount) {
    if (amount < 0 || bytes == 0) {
      onProgress();
    }
    bytes += amount;
    all.total.add(amount);
  }

  @Override
  protected void onAllocated(long amount) {
    synchronized (this) {
      long covered = Math.min(amount, reservedBytes);
      reservedBytes -= covered;
      add(amount - covered);
    }
    connection.uncheckedBytes += (int) amount;
    if (connection.uncheckedBytes >= CHECK_BYTES) {
      connection.uncheckedBytes = 0;
      var _ = all.makeRoom();
    }
  }

  @Override
  protected void onFreed(long amount) {
    add(-amount);
  }

  boolean isLarge() {
    return bytes > DirectMemory.MAX_POOLED_BYTES;
  }

  void evict() {
    evicted = true;
    onEvicted.run();
  }
}
