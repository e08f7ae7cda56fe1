package io.rutile.txn.request;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.region.RegionErrors;
import io.rutile.txn.error.TxnError;

/**
 * The memory that one request holds while it runs, reserved from the store's quota: its working
 * buffers and the response so far.
 *
 * <p>A reservation fails in one of two ways. If other requests hold the memory, the error is
 * ServerIsBusy and the client retries. If the request alone needs more than the quota, no retry can
 * succeed, and the error is {@link TxnError.RequestTooLarge}. A KV response is never truncated
 * instead, because clients would interpret a short scan result as the end of the region.
 *
 * <p>This account is closed when the response is handed to the transport, which accounts for the
 * response from then on. Owned by one thread at a time.
 */
public final class RequestMemory implements MemoryAccount, AutoCloseable {
  /**
   * The increment for reads. The read pool limits the number of started reads, so each may hold
   * this much without charging the quota.
   */
  private static final long READ_INCREMENT_BYTES = 256 << 10;

  /**
   * The increment for write commands. It is much smaller, since tens of thousands of commands may
   * be waiting for their proposals.
   */
  private static final long COMMAND_INCREMENT_BYTES = 1 << 10;

  /** The heap overhead of a row. */
  private static final int ROW_OVERHEAD_BYTES = 128;

  private final MemoryQuota quota;

  /**
   * The increment in which memory is acquired, so that most rows need not touch the shared quota.
   * The first increment is not charged.
   */
  private final long incrementBytes;

  private long reserved;
  private long acquired;

  public RequestMemory(MemoryQuota quota) {
    this(quota, READ_INCREMENT_BYTES);
  }

  private RequestMemory(MemoryQuota quota, long incrementBytes) {
    this.quota = quota;
    this.incrementBytes = incrementBytes;
  }

  public static RequestMemory forCommand(MemoryQuota quota) {
    return new RequestMemory(quota, COMMAND_INCREMENT_BYTES);
  }

  public static RequestMemory unlimited() {
    return new RequestMemory(MemoryQuota.unlimited());
  }

  /** The maximum that a request can ever reserve. */
  public long limitBytes() {
    return quota.limitBytes();
  }

  public long reservedBytes() {
    return reserved;
  }

  /** Whether the request has reserved enough memory to count against the quota. */
  public boolean isLarge() {
    return acquired > 0;
  }

  /** Reserves memory for a row of {@code bytes} that is kept as a message. */
  public void reserveRow(long bytes) {
    reserve(bytes + ROW_OVERHEAD_BYTES);
  }

  @Override
  public void reserve(long bytes) {
    long neededBytes = reserved + bytes;
    if (neededBytes > acquired + incrementBytes) {
      acquire(neededBytes);
    }
    reserved = neededBytes;
  }

  private void acquire(long neededBytes) {
    if (neededBytes > READ_INCREMENT_BYTES && CacheOnlyReads.isActive()) {
      throw CacheOnlyReads.abandon(); // Too large for an event loop.
    }
    if (neededBytes > quota.limitBytes()) {
      throw new TxnError.RequestTooLarge(quota.tooLargeMessage(neededBytes)).exception();
    }
    long additionalBytes =
        Math.ceilDiv(neededBytes - acquired - incrementBytes, incrementBytes) * incrementBytes;
    if (!quota.tryGrow(acquired, additionalBytes)) {
      throw RegionErrors.serverIsBusy(quota.quotaExceededMessage());
    }
    acquired += additionalBytes;
  }

  @Override
  public void release(long bytes) {
    reserved = Math.max(0, reserved - bytes);
    if (acquired - reserved >= incrementBytes) {
      quota.release(acquired - reserved);
      acquired = reserved;
    }
  }

  /** Releases all memory. The account can then be reused for the next request. */
  @Override
  public void close() {
    if (acquired > 0) {
      quota.release(acquired);
    }
    acquired = 0;
    reserved = 0;
  }
}
