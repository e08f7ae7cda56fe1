package io.rutile.cdc;

import io.rutile.region.ValueBefore;
import java.util.Arrays;
import java.util.List;

/**
 * What the writers of an entry knew of its keys. They stand in the order of the changes, mostly: so
 * each look begins behind the last one. Owned by one thread.
 */
final class KnownBefore {
  /** To look the value up costs less than more steps. */
  private static final int STEPS_MAX = 64;

  private final List<ValueBefore> known;
  private int next;

  KnownBefore(List<ValueBefore> known) {
    this.known = known;
  }

  ValueBefore of(byte[] encodedKey) {
    int steps = Math.min(known.size(), STEPS_MAX);
    for (int step = 0; step < steps; step++) {
      int at = (next + step) % known.size();
      ValueBefore found = known.get(at);
      if (Arrays.equals(found.key(), encodedKey)) {
        next = at + 1;
        return found;
      }
    }
    return new ValueBefore.Unknown(encodedKey);
  }
}
