package io.rutile.store.peer.admin;

import io.rutile.proto.pdpb.SplitReason;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.ReadRange;
import io.rutile.store.region.RegionLoad;
import io.rutile.store.region.SplitKeyChoice;
import io.rutile.store.region.SplitScan;
import io.rutile.store.settings.LoopMetrics;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.ArrayList;
import java.util.List;

/**
 * Load-based splitting of a read hotspot. Owned by: store loop.
 *
 * <p>The leader checks the region's read load once a second, and samples reads while it is above a
 * threshold. After {@code split.detect-times} such seconds in a row, it splits at the key that best
 * balances the samples, if there is one. PD can then move one of the halves.
 */
public final class LoadSplitter {
  private static final long INTERVAL_NANOS = 1_000_000_000L;
  private static final long SAMPLES_PER_SECOND = 20;

  private final Replica replica;
  private final Leadership leadership;
  private final Splits splits;
  private final RegionLoad load;
  private final List<ReadRange> samples = new ArrayList<>();
  private RegionLoad.Totals lastTotals = RegionLoad.Totals.ZERO;
  private long lastCheckNanos;
  private int rounds;

  LoadSplitter(Replica replica, Leadership leadership, Splits splits) {
    this.leadership = leadership;
    this.splits = splits;
    this.replica = replica;
    this.load = replica.handle().load();
    this.lastCheckNanos = replica.host().iterationNanos();
  }

  private RaftstoreConfig.LoadSplit config() {
    return replica.store().config().split().load();
  }

  /**
   * Whether reads are being sampled. Sampling needs ticks, even if lease reads leave the region
   * hibernated.
   */
  public boolean isSampling() {
    return rounds > 0;
  }

  public void tick() {
    long now = replica.host().iterationNanos();
    long elapsed = now - lastCheckNanos;
    if (config().qpsThreshold() == 0) {
      reset();
      return;
    }
    if (elapsed < INTERVAL_NANOS) {
      return;
    }
    if (rounds == 0 && load.reads() == lastTotals.reads()) {
      lastCheckNanos = now;
      return;
    }
    RegionLoad.Totals totals = load.totals();
    RegionLoad.Totals delta = totals.since(lastTotals);
    lastTotals = totals;
    lastCheckNanos = now;
    double seconds = elapsed / (double) INTERVAL_NANOS;
    if (leadership.isLeading() && delta.reads() > 0) {
      replica
          .store()
          .metrics()
          .recordRegionLoad(delta.reads() / seconds, delta.readBytes() / seconds);
    }
    boolean overloaded =
        leadership.isLeading()
            && (delta.reads() >= config().qpsThreshold() * seconds
                || delta.readBytes() >= config().byteThreshold() * seconds);
    if (!overloaded) {
      reset();
      return;
    }
    LoopMetrics metrics = replica.store().metrics().loops();
    if (rounds == 0) {
      metrics.recordLoadSplitEvent(LoopMetrics.LoadEvent.OVERLOADED);
    }
    samples.addAll(load.takeSamples());
    load.sampleEvery((long) (delta.reads() / seconds / SAMPLES_PER_SECOND));
    if (++rounds >= config().detectTimes()) {
      byte[] key = SplitKeyChoice.choose(samples, config());
      reset();
      metrics.recordLoadSplitEvent(
          key == null ? LoopMetrics.LoadEvent.NO_KEY : LoopMetrics.LoadEvent.SPLITS);
      if (key != null) {
        byte[] splitKey = SplitScan.userKey(key);
        splits.splitAt(List.of(splitKey), SplitReason.LOAD);
      }
    }
  }

  private void reset() {
    rounds = 0;
    samples.clear();
    load.stopSampling();
  }
}
