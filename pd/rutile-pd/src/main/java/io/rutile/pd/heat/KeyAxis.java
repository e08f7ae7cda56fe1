package io.rutile.pd.heat;

import io.rutile.base.bytes.Bytes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/**
 * Key ranges side by side that cover all keys: a range ends where the next one begins. Immutable.
 */
final class KeyAxis {
  private final byte[][] starts;

  /**
   * @param starts rising, the first one empty
   */
  KeyAxis(List<byte[]> starts) {
    this.starts = starts.toArray(byte[][]::new);
  }

  int size() {
    return starts.length;
  }

  byte[] start(int range) {
    return starts[range];
  }

  /** An axis with every bound of the others. */
  static KeyAxis union(Collection<KeyAxis> axes) {
    TreeSet<byte[]> all = new TreeSet<>(Bytes::compare);
    all.add(new byte[0]);
    for (KeyAxis axis : axes) {
      all.addAll(List.of(axis.starts));
    }
    return new KeyAxis(List.copyOf(all));
  }

  /**
   * The values of these ranges on another axis. A range that lies over several there is shared out
   * evenly, since nobody knows better.
   */
  double[] spread(double[] values, KeyAxis onto) {
    double[] result = new double[onto.size()];
    int first = 0;
    for (int range = 0; range < starts.length; range++) {
      while (first + 1 < onto.size() && Bytes.compare(onto.starts[first + 1], starts[range]) <= 0) {
        first++;
      }
      int last = first;
      boolean open = range == starts.length - 1;
      while (last + 1 < onto.size()
          && (open || Bytes.compare(onto.starts[last + 1], starts[range + 1]) < 0)) {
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
   * An axis of at most so many ranges, with bounds of this one: neighbours with little traffic are
   * taken together, a busy range stays alone.
   */
  KeyAxis reduced(double[] traffic, int most) {
    if (size() <= most) {
      return this;
    }
    double sum = 0;
    for (double value : traffic) {
      sum += value;
    }
    // Half of the weight is the traffic's, half the ranges' own. Two neighbours of the result weigh
    // more than a step together, so that there are not more than are wanted.
    double step = 2.0 * 2 / (most - 1);
    List<byte[]> kept = new ArrayList<>();
    double weight = 0;
    for (int range = 0; range < size(); range++) {
      double own = 1.0 / size() + (sum > 0 ? traffic[range] / sum : 0);
      if (range == 0 || weight + own > step) {
        kept.add(starts[range]);
        weight = 0;
      }
      weight += own;
    }
    return new KeyAxis(kept);
  }
}
