package io.rutile.cdc;

import io.rutile.region.ValueBefore;
import java.util.Arrays;
import java.util.List;

/**
 * The old values that an applied entry's transactions read while writing. They are mostly in the
 * order of the changes, so each lookup starts after the previous match. Owned by one thread at a
 * time.
 */
final class OldValueHints {
  /**
   * The maximum number of hints to search. Beyond this, reading the value from the engine is
   * cheaper.
   */
  private static final int STEPS_MAX = 64;

  private final List<ValueBefore> known;
  private int next;

  OldValueHints(List<ValueBefore> known) {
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
