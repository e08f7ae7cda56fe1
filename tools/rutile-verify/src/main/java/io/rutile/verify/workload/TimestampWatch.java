package io.rutile.verify.workload;

import io.rutile.client.pd.PdClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Clients that take one timestamp after the other: each must be greater than all that were answered
 * before it was asked for. Notes for how long nobody got one. Started and ended by a test thread;
 * what it has seen is for any thread.
 */
public final class TimestampWatch {
  private static final int CLIENTS = 3;

  private final PdClient pd;
  private final long pauseNanos;
  private final AtomicLong greatest = new AtomicLong();
  private final AtomicLong answered = new AtomicLong();
  private final AtomicLong lastAnswerNanos = new AtomicLong();
  private final AtomicLong longestGapNanos = new AtomicLong();
  private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean ended;

  /**
   * @param pauseNanos what each client waits between two timestamps, 0 for nothing
   */
  public TimestampWatch(PdClient pd, long pauseNanos) {
    this.pd = pd;
    this.pauseNanos = pauseNanos;
  }

  /** Starts the clients. PD must have a leader. */
  public void start() {
    greatest.set(PdClient.await(pd.tso()));
    lastAnswerNanos.set(System.nanoTime());
    for (int i = 0; i < CLIENTS; i++) {
      threads.add(Thread.ofPlatform().daemon().name("timestamps-" + i).start(this::run));
    }
  }

  private void run() {
    while (!ended) {
      long before = greatest.get();
      long timestamp;
      try {
        timestamp = pd.tso().join();
      } catch (CompletionException noLeader) {
        continue;
      }
      long now = System.nanoTime();
      longestGapNanos.accumulateAndGet(now - lastAnswerNanos.getAndSet(now), Math::max);
      if (timestamp <= before) {
        violations.add(timestamp + " after " + before);
      }
      greatest.accumulateAndGet(timestamp, Math::max);
      answered.incrementAndGet();
      if (pauseNanos > 0) {
        LockSupport.parkNanos(pauseNanos);
      }
    }
  }

  /** Timestamps that were answered so far. */
  public long answered() {
    return answered.get();
  }

  /** The longest time without an answer since this was asked last, in milliseconds. */
  public long takeLongestGapMillis() {
    return longestGapNanos.getAndSet(0) / 1_000_000;
  }

  /** Ends the clients. Timestamps that were out of order, in words. */
  public List<String> end() throws InterruptedException {
    ended = true;
    for (Thread thread : threads) {
      thread.join();
    }
    return List.copyOf(violations);
  }
}
