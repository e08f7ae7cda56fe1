package io.rutile.store.region;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;

/**
 * Cumulative read and write statistics of one region since its local peer was loaded. Thread-safe.
 *
 * <p>While load-based splitting is looking for a split key, every nth read is sampled. Concurrent
 * readers may shift the sampling by a few reads, which is harmless.
 */
public final class RegionLoad {
  /** No more samples are added beyond this number until {@link #takeSamples} is called. */
  private static final int MAX_SAMPLES = 64;

  private static final int NEVER = Integer.MAX_VALUE;

  /** A snapshot of the counters. */
  public record Totals(
      long gets,
      long scans,
      long readKeys,
      long readBytes,
      long writes,
      long writtenKeys,
      long writtenBytes) {
    public static final Totals ZERO = new Totals(0, 0, 0, 0, 0, 0, 0);

    public Totals since(Totals earlier) {
      return new Totals(
          gets - earlier.gets,
          scans - earlier.scans,
          readKeys - earlier.readKeys,
          readBytes - earlier.readBytes,
          writes - earlier.writes,
          writtenKeys - earlier.writtenKeys,
          writtenBytes - earlier.writtenBytes);
    }

    public long reads() {
      return gets + scans;
    }
  }

  private final LongAdder gets = new LongAdder();
  private final LongAdder scans = new LongAdder();
  private final LongAdder readKeys = new LongAdder();
  private final LongAdder readBytes = new LongAdder();

  /** Requests, keys and bytes written. Adjacent in memory, and updated by a single thread. */
  private final AtomicLongArray written = new AtomicLongArray(3);

  private final List<ReadRange> samples = new ArrayList<>();

  // Updated without a lock: a lost update only shifts the next sample.
  private volatile int sampleEvery = NEVER;
  private int untilSample;

  private Totals reported = Totals.ZERO;

  public void onGets(long count, long keys, long bytes) {
    gets.add(count);
    readKeys.add(keys);
    readBytes.add(bytes);
  }

  public void onScans(long count, long keys, long bytes) {
    scans.add(count);
    readKeys.add(keys);
    readBytes.add(bytes);
  }

  /** Called by the region's apply worker only. */
  public void onWritten(long requests, long keys, long bytes) {
    written.setRelease(0, written.getPlain(0) + requests);
    written.setRelease(1, written.getPlain(1) + keys);
    written.setRelease(2, written.getPlain(2) + bytes);
  }

  public long reads() {
    return gets.sum() + scans.sum();
  }

  public long writtenKeys() {
    return written.get(1);
  }

  public long writtenBytes() {
    return written.get(2);
  }

  /** Whether the next read should be passed to {@link #sample}. */
  public boolean shouldSample() {
    int interval = sampleEvery;
    if (interval == NEVER) {
      return false;
    }
    int remaining = untilSample - 1;
    untilSample = remaining > 0 ? remaining : interval;
    return remaining <= 0;
  }

  /** Counts the remaining keys of a batch get toward the next sample. */
  public void advanceSampling(int reads) {
    if (sampleEvery != NEVER) {
      untilSample -= reads;
    }
  }

  /**
   * Adds a request's ranges to the samples. Keeps all of them or none, since keeping only the first
   * keys of a sorted batch would bias the sample.
   */
  public void sample(List<ReadRange> ranges) {
    synchronized (samples) {
      if (samples.size() < MAX_SAMPLES) {
        samples.addAll(ranges);
      }
    }
  }

  /** Starts sampling every nth read. */
  public void sampleEvery(long reads) {
    sampleEvery = Math.clamp(reads, 1, NEVER - 1);
  }

  public void stopSampling() {
    if (sampleEvery != NEVER) {
      sampleEvery = NEVER;
      takeSamples();
    }
  }

  public List<ReadRange> takeSamples() {
    synchronized (samples) {
      List<ReadRange> taken = List.copyOf(samples);
      samples.clear();
      return taken;
    }
  }

  public Totals totals() {
    return new Totals(
        gets.sum(),
        scans.sum(),
        readKeys.sum(),
        readBytes.sum(),
        written.get(0),
        written.get(1),
        written.get(2));
  }

  /** The load since the last call. Called by the store heartbeat worker only. */
  public Totals takeUnreported() {
    Totals current = totals();
    if (current.equals(reported)) {
      return Totals.ZERO;
    }
    Totals delta = current.since(reported);
    reported = current;
    return delta;
  }
}
