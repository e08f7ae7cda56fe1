package io.rutile.rpc.server;

import io.grpc.Context;
import io.rutile.base.memory.MemoryQuota;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The responses of one call that the transport has not sent yet. They count against the server's
 * quota and against their connection's share of it, at most until the call ends.
 *
 * <p>A connection may hold as many bytes as remain free in the quota. One connection can therefore
 * hold about half of the quota, and each further connection half of the rest. Thread-safe.
 */
public final class UnsentResponses {
  static final Context.Key<UnsentResponses> KEY = Context.key("rutile-unsent-responses");
  private static final long ENDED = Long.MIN_VALUE;

  private final MemoryQuota quota;
  private final AtomicLong connectionBytes;
  private final AtomicLong callBytes = new AtomicLong();

  UnsentResponses(MemoryQuota quota, AtomicLong connectionBytes) {
    this.quota = quota;
    this.connectionBytes = connectionBytes;
  }

  /**
   * Returns the current call's instance. Outside a {@link OnePortServer}, returns a new one that
   * charges {@code quota} as if the call had its own connection.
   */
  public static UnsentResponses ofCurrentCall(MemoryQuota quota) {
    UnsentResponses current = KEY.get();
    return current == null ? new UnsentResponses(quota, new AtomicLong()) : current;
  }

  /** Exempts the current call's responses from the quota, but not from the network buffer limit. */
  public static void exemptCurrentCall() {
    Objects.requireNonNull(KEY.get()).onCallEnded();
  }

  public void charge(long bytes) {
    if (callBytes.getAndAccumulate(
            bytes, (current, delta) -> current == ENDED ? ENDED : current + delta)
        != ENDED) {
      connectionBytes.addAndGet(bytes);
      quota.charge(bytes);
    }
  }

  public void release(long bytes) {
    charge(-bytes);
  }

  /**
   * Whether the connection has exceeded its share, so that the client must read some responses
   * before more are produced.
   */
  public boolean isOverShare() {
    long bytes = connectionBytes.get();
    return bytes > 0 && bytes > quota.limitBytes() - quota.usedBytes();
  }

  long bytes() {
    return Math.max(0, callBytes.get());
  }

  void onCallEnded() {
    long bytes = callBytes.getAndSet(ENDED);
    if (bytes != ENDED) {
      connectionBytes.addAndGet(-bytes);
      quota.release(bytes);
    }
  }
}
