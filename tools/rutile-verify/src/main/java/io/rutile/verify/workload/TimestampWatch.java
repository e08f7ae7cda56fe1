package io.rutile.verify.workload;

import io.rutile.client.pd.PdClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Checks that the TSO is monotonic: each timestamp must exceed all that were returned before it was
 * requested. Also tracks the longest outage. The test thread starts and stops it; any thread may
 * read its statistics.
 */
public final class TimestampWatch {
  private static final int CLIENTS = 3;

  private final PdClient pd;
  private final long pauseNanos;
  private final AtomicLong maxTimestamp = new AtomicLong();
  private final AtomicLong responseCount = new AtomicLong();
  private final AtomicLong lastResponseNanos = new AtomicLong();
  private final AtomicLong longestGapNanos = new AtomicLong();
  private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean ended;

  /**
   * @param pauseNanos each client's pause between requests, or 0
   */
  public TimestampWatch(PdClient pd, long pauseNanos) {
    this.pd = pd;
    this.pauseNanos = pauseNanos;
  }

  /** Starts the clients. PD must have a leader. */
  public void start() {
    maxTimestamp.set(PdClient.await(pd.tso()));
    lastResponseNanos.set(System.nanoTime());
    for (int i = 0; i < CLIENTS; i++) {
      threads.add(Thread.ofPlatform().daemon().name("timestamps-" + i).start(this::run));
    }
  }

  private void run() {
    while (!ended) {
      long before = maxTimestamp.get();
      long timestamp;
      try {
        timestamp = pd.tso().join();
      } catch (CompletionException e) {
        continue;
      }
      long now = System.nanoTime();
      longestGapNanos.accumulateAndGet(now - lastResponseNanos.getAndSet(now), Math::max);
      if (timestamp <= before) {
        violations.add(timestamp + " after " + before);
      }
      maxTimestamp.accumulateAndGet(timestamp, Math::max);
      responseCount.incrementAndGet();
      if (pauseNanos > 0) {
        LockSupport.parkNanos(pauseNanos);
      }
    }
  }

  public long responseCount() {
    return responseCount.get();
  }

  /** Returns and resets the longest time without a response. */
  public long takeLongestGapMillis() {
    return longestGapNanos.getAndSet(0) / 1_000_000;
  }

  /** Stops the clients, and returns the ordering violations. */
  public List<String> end() throws InterruptedException {
    ended = true;
    for (Thread thread : threads) {
      thread.join();
    }
    return List.copyOf(violations);
  }
}
