package io.rutile.base.memory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the bytes of messages in flight. A request counts from its arrival until it is answered. A
 * response counts from when its first row is read until the transport has sent it. Callers use
 * {@link #tryAcquire} if the work can still be rejected, or {@link #charge} if the bytes are
 * already allocated, and later call {@link #release}.
 *
 * <p>The quota only has to protect the heap, so the accounting is approximate: data that is copied
 * counts only once, and a charge may exceed the limit. Thread-safe.
 */
public final class MemoryQuota {
  /** Enough for a write of the largest Raft entry, however small the quota is. */
  private static final long MIN_MESSAGE_LIMIT_BYTES = 32 << 20;

  private final AtomicLong used = new AtomicLong();
  private volatile long limit;

  public MemoryQuota(long limitBytes) {
    this.limit = limitBytes;
  }

  public static MemoryQuota unlimited() {
    return new MemoryQuota(Long.MAX_VALUE);
  }

  public long limitBytes() {
    return limit;
  }

  /** Changes the limit. If usage is above it, admitted work continues and new work is refused. */
  public void setLimitBytes(long bytes) {
    limit = bytes;
  }

  public long usedBytes() {
    return used.get();
  }

  public boolean isExhausted() {
    return used.get() >= limit;
  }

  /** Acquires {@code bytes}, unless that would exceed the limit. */
  public boolean tryAcquire(long bytes) {
    if (used.addAndGet(bytes) <= limit) {
      return true;
    }
    used.addAndGet(-bytes);
    return false;
  }

  /**
   * Checks the fair-share rule: after its first reservation, a connection may hold no more of the
   * quota than would remain free.
   *
   * @param freeBytes the unused quota before this reservation
   */
  public static boolean fitsFairShare(long heldByConnection, long bytes, long freeBytes) {
    return bytes + (heldByConnection == 0 ? 0 : heldByConnection + bytes) <= freeBytes;
  }

  /**
   * Acquires {@code bytes} more for a request that already holds {@code heldBytes}. Large requests
   * that grow concurrently could starve each other forever, so one of them wins: a request may
   * exceed the limit while all others together hold at most half of it.
   */
  public boolean tryGrow(long heldBytes, long bytes) {
    long usedBefore = used.getAndAdd(bytes);
    long currentLimit = limit;
    if (usedBefore + bytes <= currentLimit || usedBefore - heldBytes <= currentLimit / 2) {
      return true;
    }
    used.addAndGet(-bytes);
    return false;
  }

  /** Returns the maximum size of one request message, encoded or decoded. */
  public long messageLimitBytes() {
    return Math.max(limit / 2, MIN_MESSAGE_LIMIT_BYTES);
  }

  /**
   * The number of bytes to acquire for a request message. The decoded size is capped at half of the
   * limit, so that a request's own reservation never prevents it from {@linkplain #tryGrow
   * growing}.
   */
  public long messageBytes(long encodedBytes, long decodedBytes) {
    return Math.min(limit, Math.max(encodedBytes, Math.min(decodedBytes, limit / 2)));
  }

  /** Accounts for bytes that are already allocated, even if that exceeds the limit. */
  public void charge(long bytes) {
    used.addAndGet(bytes);
  }

  public void release(long bytes) {
    used.addAndGet(-bytes);
  }

  /** Returns the error message for a request that does not fit now but may be retried. */
  public String quotaExceededMessage() {
    return "memory quota exceeded: "
        + used.get()
        + " of "
        + limit
        + " bytes are in use (server.grpc-memory-pool-quota); retry later";
  }

  /** Returns the error message for a request that needs {@code bytes} and so can never fit. */
  public String tooLargeMessage(long bytes) {
    return "request is too large: it needs at least "
        + bytes
        + " bytes of memory, more than one request may take of server.grpc-memory-pool-quota ("
        + limit
        + " bytes); send or read less data per request, or raise the quota and the heap size";
  }
}
