package io.rutile.client.internal.route;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.rutile.client.internal.route.RequestException.Kind;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The deadline and exponential backoff of one request. It also determines how the request fails:
 * once an attempt at a write has gone unanswered, the result is undetermined however later attempts
 * fail.
 *
 * <p>The attempts of a request are sequential, but may run on any thread. Parallel requests each
 * get a {@link #fork}.
 */
public final class Backoff {
  /** A wait for the lock on a user key. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  private record LockWait(String reason, byte[] key) {}

  private static final long BASE_DELAY_MILLIS = 2;
  private static final long MAX_DELAY_MILLIS = 100;

  /** Caps the delay that backoff adds to a leader election. */
  private static final long MAX_LEADER_DELAY_MILLIS = 30;

  /** More redirects than this in a row suggest that two stores point at each other. */
  private static final int MAX_IMMEDIATE_REDIRECTS = 3;

  private final Cluster cluster;
  private final @Nullable Backoff parent;
  private final Duration timeout;
  private final long startNanos;
  private final long deadlineNanos;
  private int pauses;
  private int redirects;
  private volatile boolean undetermined;

  private volatile String lastReason = "";

  private volatile @Nullable Throwable lastCause;

  private volatile @Nullable LockWait lastLockWait;

  public Backoff(Cluster cluster, Duration timeout) {
    this(cluster, timeout, null);
  }

  private Backoff(Cluster cluster, Duration timeout, @Nullable Backoff parent) {
    this.cluster = cluster;
    this.parent = parent;
    this.timeout = timeout;
    this.startNanos = cluster.clock().monotonicNanos();
    this.deadlineNanos = startNanos + timeout.toNanos();
  }

  /**
   * Returns a backoff for a sub-request, with a full timeout. Marking it undetermined also marks
   * this backoff.
   */
  public Backoff fork() {
    return new Backoff(cluster, timeout, this);
  }

  /** Records that a write was sent and not answered: it may have taken effect, or may yet. */
  public void markUndetermined() {
    undetermined = true;
    if (parent != null) {
      parent.markUndetermined();
    }
  }

  public boolean isUndetermined() {
    return undetermined;
  }

  /** Returns whether an attempt has failed. */
  boolean isRetry() {
    return pauses + redirects > 0;
  }

  public Duration elapsed() {
    return Duration.ofNanos(cluster.clock().monotonicNanos() - startNanos);
  }

  long startNanos() {
    return startNanos;
  }

  boolean isPastDeadline(long nowNanos) {
    return nowNanos - deadlineNanos >= 0 || cluster.isClosed();
  }

  public long remainingMillis() {
    return TimeUnit.NANOSECONDS.toMillis(deadlineNanos - cluster.clock().monotonicNanos());
  }

  /** Creates the exception for a request whose last attempt failed with {@code kind}. */
  public RequestException failure(Kind kind, String message, @Nullable Throwable cause) {
    return undetermined
        ? RequestException.undetermined(kind, message, cause)
        : new RequestException(kind, message, cause);
  }

  RequestException closedException() {
    return failure(Kind.CLOSED, "the client is closed", null);
  }

  /** Creates the exception for a request for which {@link #isPastDeadline} is true. */
  RequestException timeoutException() {
    if (cluster.isClosed()) {
      return closedException();
    }
    LockWait lock = lastLockWait;
    String message = "timed out after " + timeout.toMillis() + " ms" + describeDelay(lock);
    return failure(Kind.TIMEOUT, message, lastCause).withKey(lock == null ? null : lock.key());
  }

  /**
   * A lock comes first, because a lock wait keeps sending requests, and the deadline usually cuts
   * the last one short. That failure still follows, since a server may really have stopped.
   */
  private String describeDelay(@Nullable LockWait lock) {
    String last = lastReason;
    if (lock == null) {
      return last.isEmpty() ? "" : ": " + last;
    }
    boolean isLockLast = last.isEmpty() || last.equals(lock.reason());
    return ": " + lock.reason() + (isLockLast ? "" : " (last attempt: " + last + ")");
  }

  /** Returns the result of a request to PD, or fails with a timeout at the deadline. */
  <T> CompletableFuture<T> awaitPd(CompletableFuture<T> future) {
    return await(future, () -> cluster.describePdFailure("no response from PD"));
  }

  /** Waits in the queue for a key's lock, and times out at the deadline. */
  public <T> CompletableFuture<T> awaitLock(
      CompletableFuture<T> future, String reason, byte[] key) {
    lastLockWait = new LockWait(reason, key);
    return await(future, () -> reason);
  }

  private <T> CompletableFuture<T> await(CompletableFuture<T> future, Supplier<String> reason) {
    if (future.isDone()) {
      return future;
    }
    CompletableFuture<T> bounded = future.copy();
    cluster
        .watchdog()
        .watch(now -> {
          if (!bounded.isDone() && isPastDeadline(now)) {
            lastReason = reason.get();
            bounded.completeExceptionally(timeoutException());
          }
          return bounded.isDone();
        });
    return bounded;
  }

  /** Completes when the next attempt is due, or fails if the deadline comes first. */
  public CompletableFuture<Void> pause(String reason) {
    return pause(reason, null, MAX_DELAY_MILLIS);
  }

  public CompletableFuture<Void> pause(String reason, Throwable cause) {
    return pause(reason, cause, MAX_DELAY_MILLIS);
  }

  /** Pauses while a user key is locked. A timeout reports that key. */
  public CompletableFuture<Void> pauseForLock(String reason, byte[] key) {
    lastLockWait = new LockWait(reason, key);
    return pause(reason);
  }

  /** Pauses with a lower maximum delay, because the next attempt may find a new leader. */
  CompletableFuture<Void> pauseForLeader(String reason, @Nullable Throwable cause) {
    return pause(reason, cause, MAX_LEADER_DELAY_MILLIS);
  }

  /** Retries at once, because the store named a new target. Backs off after repeated redirects. */
  CompletableFuture<Void> redirect(String reason) {
    lastReason = reason;
    return ++redirects <= MAX_IMMEDIATE_REDIRECTS
        ? completedFuture(null)
        : pauseForLeader(reason, null);
  }

  private CompletableFuture<Void> pause(String reason, @Nullable Throwable cause, long maxMillis) {
    lastReason = reason;
    lastCause = cause;
    long now = cluster.clock().monotonicNanos();
    if (isPastDeadline(now)) {
      return failedFuture(timeoutException());
    }
    redirects = 0;
    long delayNanos = delay(pauses++, maxMillis, now).toNanos();
    CompletableFuture<Void> due = new CompletableFuture<>();
    if (delayNanos < deadlineNanos - now) {
      cluster.watchdog().schedule(() -> due.complete(null), delayNanos);
    } else {
      cluster
          .watchdog()
          .schedule(() -> due.completeExceptionally(timeoutException()), deadlineNanos - now);
    }
    return due;
  }

  /**
   * Returns the delay after {@code pauses} earlier pauses. The delay doubles up to a bound, and up
   * to half of it is subtracted as jitter so that clients do not retry in lockstep.
   *
   * @param entropy any varying number, such as the time in nanoseconds
   */
  public static Duration delay(int pauses, long maxMillis, long entropy) {
    long millis = Math.min(BASE_DELAY_MILLIS << Math.min(pauses, Integer.SIZE), maxMillis);
    long halfNanos = TimeUnit.MILLISECONDS.toNanos(millis) / 2;
    return Duration.ofNanos(halfNanos + Math.floorMod(entropy * 0x9E3779B97F4A7C15L, halfNanos));
  }
}
