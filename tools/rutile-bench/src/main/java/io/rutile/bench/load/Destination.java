package io.rutile.bench.load;

import io.rutile.client.internal.route.Route;
import java.util.Arrays;

/** A region, and the address of the store that is believed to lead it. */
record Destination(Route route, String address) {
  /** Returns the prefix of the sorted keys that is in the region, which must hold the first key. */
  byte[][] keysWithin(byte[][] keys) {
    int count = 1;
    while (count < keys.length && route.contains(keys[count])) {
      count++;
    }
    return count == keys.length ? keys : Arrays.copyOf(keys, count);
  }
}
