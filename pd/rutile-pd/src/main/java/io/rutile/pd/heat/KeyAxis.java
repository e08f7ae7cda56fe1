package io.rutile.pd.heat;

import io.rutile.base.bytes.Bytes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/** A heat map's key axis, which divides the whole key space into contiguous ranges. Immutable. */
final class KeyAxis {
  private final byte[][] starts;

  /** The start keys must be in ascending order, beginning with the empty key. */
  KeyAxis(List<byte[]> starts) {
    this.starts = starts.toArray(byte[][]::new);
  }

  int size() {
    return starts.length;
  }

  byte[] start(int range) {
    return starts[range];
  }

  /** An axis with the boundaries of all these axes. */
  static KeyAxis union(Collection<KeyAxis> axes) {
    TreeSet<byte[]> all = new TreeSet<>(Bytes::compare);
    all.add(new byte[0]);
    for (KeyAxis axis : axes) {
      all.addAll(List.of(axis.starts));
    }
    return new KeyAxis(List.copyOf(all));
  }

  /**
   * Projects per-range values onto another axis. If a range spans several ranges of that axis, its
   * value is divided evenly among them.
   */
  double[] project(double[] values, KeyAxis target) {
    double[] result = new double[target.size()];
    int first = 0;
    for (int range = 0; range < starts.length; range++) {
      while (first + 1 < target.size()
          && Bytes.compare(target.starts[first + 1], starts[range]) <= 0) {
        first++;
      }
      int last = first;
      boolean isLast = range == starts.length - 1;
      while (last + 1 < target.size()
          && (isLast || Bytes.compare(target.starts[last + 1], starts[range + 1]) < 0)) {
        last++;
      }
      for (int other = first; other <= last; other++) {
        result[other] += values[range] / (last - first + 1);
      }
      first = last;
    }
    return result;
  }

  /**
   * Returns an axis of at most {@code maxRanges} ranges. Adjacent ranges with little traffic are
   * merged, and a busy range stays separate.
   */
  KeyAxis downsample(double[] traffic, int maxRanges) {
    if (size() <= maxRanges) {
      return this;
    }
    double sum = 0;
    for (double value : traffic) {
      sum += value;
    }
    // Half of the weight comes from traffic, and half from the number of ranges. Any two adjacent
    // output ranges together weigh more than one step, which bounds their number.
    double step = 2.0 * 2 / (maxRanges - 1);
    List<byte[]> kept = new ArrayList<>();
    double weight = 0;
    for (int range = 0; range < size(); range++) {
      double rangeWeight = 1.0 / size() + (sum > 0 ? traffic[range] / sum : 0);
      if (range == 0 || weight + rangeWeight > step) {
        kept.add(starts[range]);
        weight = 0;
      }
      weight += rangeWeight;
    }
    return new KeyAxis(kept);
  }
}
