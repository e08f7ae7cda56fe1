package io.rutile.store.region;

import io.rutile.base.bytes.Bytes;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the key that halves a region's read load, from a sample of reads.
 *
 * <p>The candidates are the start keys of the sampled reads. A good key has about as many reads on
 * each side, and few reads that span it, since each of those would become two requests. If no key
 * is good because long scans overlap, the range that those scans read is split in half.
 */
public final class SplitKeyChoice {
  private static final int CANDIDATES = 20;

  /**
   * The minimum length of a scan that is worth halving. Halving a shorter one would add more
   * overhead than it spreads work, and the limit keeps a region from splitting repeatedly.
   */
  private static final int LONG_SCAN_ENTRIES = 512;

  private SplitKeyChoice() {}

  /** Returns the best split key, or null if none is good enough, as when all reads hit one key. */
  public static byte @Nullable [] choose(List<ReadRange> reads, RaftstoreConfig.LoadSplit config) {
    if (reads.size() < config.sampleThreshold()) {
      return null;
    }
    byte @Nullable [] best = null;
    double bestScore = Double.MAX_VALUE;
    for (byte[] candidate : candidates(reads)) {
      double score = score(candidate, reads, config);
      if (score < bestScore) {
        bestScore = score;
        best = candidate;
      }
    }
    return best != null ? best : middleOfLongScans(reads);
  }

  private static byte @Nullable [] middleOfLongScans(List<ReadRange> reads) {
    List<byte[]> middles =
        reads.stream()
            .filter(read -> read.entries() >= LONG_SCAN_ENTRIES)
            .map(ReadRange::middle)
            .sorted(Bytes.ORDER)
            .toList();
    return middles.size() > reads.size() / 2 ? middles.get(middles.size() / 2) : null;
  }

  private static List<byte[]> candidates(List<ReadRange> reads) {
    List<byte[]> sorted = reads.stream().map(ReadRange::from).sorted(Bytes.ORDER).toList();
    List<byte[]> chosen = new ArrayList<>();
    for (int i = 1; i <= CANDIDATES; i++) {
      byte[] key = sorted.get(Math.min(sorted.size() - 1, i * sorted.size() / (CANDIDATES + 1)));
      if (chosen.isEmpty() || Bytes.compare(chosen.getLast(), key) < 0) {
        chosen.add(key);
      }
    }
    return chosen;
  }

  /** Scores a split key. Lower is better, and an unacceptable key scores infinity. */
  private static double score(byte[] key, List<ReadRange> reads, RaftstoreConfig.LoadSplit config) {
    int left = 0;
    int right = 0;
    int spanning = 0;
    for (ReadRange read : reads) {
      if (Bytes.compare(read.from(), key) >= 0) {
        right++;
      } else if (Bytes.compare(read.to(), key) < 0) {
        left++;
      } else {
        spanning++;
      }
    }
    if (left == 0 || right == 0) {
      return Double.POSITIVE_INFINITY;
    }
    double imbalance = Math.abs(left - right) / (double) (left + right);
    double contained = spanning / (double) reads.size();
    return imbalance > config.balanceScore() || contained > config.containedScore()
        ? Double.POSITIVE_INFINITY
        : imbalance + contained;
  }
}
