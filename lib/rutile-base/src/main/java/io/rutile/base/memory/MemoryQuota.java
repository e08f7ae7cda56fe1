package io.rutile.base.memory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Bytes of messages that are under way, against a limit that may be changed at run time: a request
 * from its arrival until it is answered, an answer from the first row that is read for it until the
 * transport has passed it on. Whoever holds such bytes accounts for them: {@link #tryAcquire} where
 * the work can still be refused, {@link #charge} where the bytes are there already; then {@link
 * #release}.
 *
 * <p>The quota keeps the heap from running out, so it is a limit with a margin and not an exact
 * account: what is copied counts once, and a charge may pass it. Safe for use by any thread.
 */
public final class MemoryQuota {
  /** Enough for a write of the largest Raft entry, however small the quota is. */
  private static final long MESSAGE_BYTES_MIN = 32 << 20;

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

  /** Changes the limit; what is over it then goes on, new work is refused. */
  public void setLimitBytes(long bytes) {
    limit = bytes;
  }

  public long usedBytes() {
    return used.get();
  }

  /** Whether there is no room for anything new. */
  public boolean isUsedUp() {
    return used.get() >= limit;
  }

  /** Accounts for {@code bytes} unless that would pass the limit. */
  public boolean tryAcquire(long bytes) {
    if (used.addAndGet(bytes) <= limit) {
      return true;
    }
    used.addAndGet(-bytes);
    return false;
  }

  /**
   * The fair-share rule: beyond its first reservation, a connection may hold as much as it leaves
   * free.
   *
   * @param freeBytes what is left of the quota before {@code bytes} are taken
   */
  public static boolean fitsShare(long heldByConnection, long bytes, long freeBytes) {
    return bytes + (heldByConnection == 0 ? 0 : heldByConnection + bytes) <= freeBytes;
  }

  /**
   * Accounts for {@code bytes} more of a request that has acquired {@code held} so far. Large
   * requests that grow side by side could refuse each other forever, so one of them wins: a request
   * may pass the limit while all others together hold at most half of it.
   */
  public boolean tryGrow(long held, long bytes) {
    long before = used.getAndAdd(bytes);
    long most = limit;
    if (before + bytes <= most || before - held <= most / 2) {
      return true;
    }
    used.addAndGet(-bytes);
    return false;
  }

  /** The most that one request message may take, encoded or decoded. */
  public long messageLimitBytes() {
    return Math.max(limit / 2, MESSAGE_BYTES_MIN);
  }

  /**
   * What to acquire for a request message. Decoding counts up to half of the limit, so that a
   * request never keeps itself from {@linkplain #tryGrow growing}.
   */
  public long messageBytes(long encodedBytes, long decodedBytes) {
    return Math.min(limit, Math.max(encodedBytes, Math.min(decodedBytes, limit / 2)));
  }

  /** Accounts for bytes that are there already, past the limit if need be. */
  public void charge(long bytes) {
    used.addAndGet(bytes);
  }

  public void release(long bytes) {
    used.addAndGet(-bytes);
  }

  /** The message for a request that may fit later. */
  public String refusal() {
    return "memory quota exceeded: "
        + used.get()
        + " of "
        + limit
        + " bytes are in use (server.grpc-memory-pool-quota); retry later";
  }

  /** The message for a request that needs {@code bytes} and so can never fit. */
  public String tooLarge(long bytes) {
    return "request is too large: it needs at least "
        + bytes
        + " bytes of memory, more than one request may take of server.grpc-memory-pool-quota ("
        + limit
        + " bytes); send or read less data per request, or raise the quota and the heap size";
  }
}
