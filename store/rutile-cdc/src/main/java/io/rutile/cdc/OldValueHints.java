package io.rutile.cdc;

import io.rutile.region.OldValue;
import java.util.Arrays;
import java.util.List;

/**
 * The old values that an applied entry's transactions read while writing. They are mostly in the
 * order of the changes, so each lookup starts after the previous match. Owned by one thread at a
 * time.
 */
final class OldValueHints {
  /** Beyond this many hints, reading the value from the engine is cheaper than searching. */
  private static final int MAX_SEARCHED_HINTS = 64;

  private final List<OldValue> hints;
  private int next;

  OldValueHints(List<OldValue> hints) {
    this.hints = hints;
  }

  OldValue find(byte[] encodedKey) {
    int steps = Math.min(hints.size(), MAX_SEARCHED_HINTS);
    for (int step = 0; step < steps; step++) {
      int index = (next + step) % hints.size();
      OldValue hint = hints.get(index);
      if (Arrays.equals(hint.key(), encodedKey)) {
        next = index + 1;
        return hint;
      }
    }
    return new OldValue.Unknown(encodedKey);
  }
}
