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
 * succeed, and the error is {@link TxnError.RequestTooLarge}. A KV response is never shortened
 * instead: clients take a short scan for the end of the region.
 *
 * <p>It is closed when the response is handed to the transport, which accounts for it from then on.
 * Owned by one thread at a time.
 */
public final class RequestMemory implements MemoryAccount, AutoCloseable {
  /** Taken from the quota at once, so that rows seldom touch it; the first step is free. */
  private static final long STEP_BYTES = 256 << 10;

  /** The objects around a row. */
  private static final int ROW_OVERHEAD_BYTES = 128;

  private final MemoryQuota quota;
  private long reserved;
  private long acquired;

  public RequestMemory(MemoryQuota quota) {
    this.quota = quota;
  }

  public static RequestMemory unlimited() {
    return new RequestMemory(MemoryQuota.unlimited());
  }

  /** The most that a request can ever reserve. */
  public long limitBytes() {
    return quota.limitBytes();
  }

  /** Whether it has reserved enough to count against the quota. */
  public boolean isLarge() {
    return acquired > 0;
  }

  /** Reserves memory for a row of {@code bytes} that is kept as a message. */
  public void reserveRow(long bytes) {
    reserve(bytes + ROW_OVERHEAD_BYTES);
  }

  @Override
  public void reserve(long bytes) {
    long wanted = reserved + bytes;
    if (wanted > acquired + STEP_BYTES) {
      acquire(wanted);
    }
    reserved = wanted;
  }

  private void acquire(long wanted) {
    if (CacheOnlyReads.isActive()) {
      throw CacheOnlyReads.abandon(); // Too large for an event loop.
    }
    if (wanted > quota.limitBytes()) {
      throw new TxnError.RequestTooLarge(quota.tooLarge(wanted)).exception();
    }
    long more = Math.ceilDiv(wanted - acquired - STEP_BYTES, STEP_BYTES) * STEP_BYTES;
    if (!quota.tryGrow(acquired, more)) {
      throw RegionErrors.serverIsBusy(quota.refusal());
    }
    acquired += more;
  }

  @Override
  public void release(long bytes) {
    reserved = Math.max(0, reserved - bytes);
    if (acquired - reserved >= STEP_BYTES) {
      quota.release(acquired - reserved);
      acquired = reserved;
    }
  }

  /** Releases everything; the next request may then use it. */
  @Override
  public void close() {
    if (acquired > 0) {
      quota.release(acquired);
    }
    acquired = 0;
    reserved = 0;
  }
}
