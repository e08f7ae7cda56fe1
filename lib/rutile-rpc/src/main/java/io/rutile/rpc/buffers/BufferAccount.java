package io.rutile.rpc.buffers;

import io.rutile.rpc.netty.CountingAllocator;
import io.rutile.rpc.netty.DirectMemory;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The buffer allocator of one call or one connection, which counts the bytes that it holds against
 * the process-wide limit of {@link NetworkBuffers}. A connection's own account holds the buffers
 * that belong to no call, such as partial frames and TLS records.
 *
 * <p>An account is <em>stalled</em> while it holds buffers without making progress. When memory is
 * short, it may be <em>evicted</em>, which ends its call or connection.
 *
 * <p>Thread-safe. Only the threads that serve this call or connection take its monitor.
 */
public final class BufferAccount extends CountingAllocator {
  /**
   * Reading the process-wide total causes a CPU cache miss, so a connection checks it only after
   * allocating this many bytes.
   */
  private static final int CHECK_INTERVAL_BYTES = 256 << 10;

  final BufferAccount connection;

  /** The accounts of the connection's open calls. All accounts of the connection share this set. */
  final Set<BufferAccount> calls;

  /** The call's HTTP/2 stream ID, which is larger for newer calls; 0 for the connection itself. */
  final int streamId;

  private final NetworkBuffers networkBuffers;
  private final Runnable onEvicted;

  // Written under the monitor.
  private volatile long bytes;
  private long reservedBytes;
  private long externalBytes;
  private boolean closed;

  private volatile long lastProgressNanos;
  private volatile long unreadNanos;
  private volatile boolean peer;
  private volatile boolean evicted;

  /**
   * Not synchronized: a lost update only shifts the next check. The initial value makes a new
   * connection check immediately.
   */
  private int uncheckedBytes = CHECK_INTERVAL_BYTES;

  BufferAccount(
      NetworkBuffers networkBuffers,
      @Nullable BufferAccount parent,
      int streamId,
      Runnable onEvicted) {
    this.networkBuffers = networkBuffers;
    this.connection = parent == null ? this : parent;
    this.calls = parent == null ? ConcurrentHashMap.newKeySet() : parent.calls;
    this.streamId = streamId;
    this.onEvicted = onEvicted;
  }

  /**
   * Opens the account of a new call on this connection.
   *
   * @param onEvicted schedules the call's termination; may run more than once, on any thread, and
   *     must not block
   */
  public BufferAccount openCall(int streamId, Runnable onEvicted) {
    BufferAccount call = new BufferAccount(networkBuffers, this, streamId, onEvicted);
    calls.add(call);
    return call;
  }

  /**
   * Marks this call as coming from another cluster node. That exempts the call and its connection,
   * but not the connection's other calls, from eviction.
   */
  public void markPeer() {
    peer = true;
    connection.peer = true;
  }

  /** Closes a call's account. Its remaining buffers count toward the total until they are freed. */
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
   * Whether this call holds buffers while over half of the limit is in use, and so should be ended
   * now if its client is not reading. Evicting it only at the limit would free its buffers too late
   * for a large response that needs them immediately.
   */
  public boolean isUsingScarceMemory() {
    return !peer && bytes > 0 && networkBuffers.isHalfFull();
  }

  /** Restarts the stall timer, as freeing a buffer does. */
  public void onProgress() {
    lastProgressNanos = networkBuffers.nowNanos();
  }

  /**
   * Sets how long the call's responses have been unread. Such a call counts as stalled, even while
   * its requests make progress.
   */
  public void setUnreadNanos(long nanos) {
    unreadNanos = nanos;
  }

  /** Returns how long the account has held buffers without progress. */
  long stalledNanos() {
    return bytes == 0 ? 0 : Math.max(unreadNanos, networkBuffers.nowNanos() - lastProgressNanos);
  }

  /**
   * Evicts other accounts if necessary to make room for this call's buffers. Returns false if this
   * call itself is evicted.
   */
  public boolean admit() {
    if (isLarge() && !networkBuffers.makeRoom() && !peer) {
      evict();
    }
    return !evicted;
  }

  /** Counts the buffers that are about to be allocated, until {@link #releaseReservation}. */
  public synchronized void reserve(long amount) {
    reservedBytes += amount;
    add(amount);
  }

  /** Releases the unallocated part of the reservation. */
  public synchronized void releaseReservation() {
    if (reservedBytes > 0) {
      add(-reservedBytes);
      reservedBytes = 0;
    }
  }

  /**
   * Adds bytes that the call holds outside this allocator; a negative amount releases them.
   * Whatever remains is released when the call ends.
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
    networkBuffers.total.add(amount);
  }

  @Override
  protected void onAllocated(long amount) {
    synchronized (this) {
      long covered = Math.min(amount, reservedBytes);
      reservedBytes -= covered;
      add(amount - covered);
    }
    connection.uncheckedBytes += (int) amount;
    if (connection.uncheckedBytes >= CHECK_INTERVAL_BYTES) {
      connection.uncheckedBytes = 0;
      var _ = networkBuffers.makeRoom();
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
