package io.rutile.verify.pairs;

import java.util.Optional;

/**
 * A change as a feed or a watch delivered it.
 *
 * @param value empty for a delete
 */
public record Delivery(String key, long commitTs, Optional<String> value) {
  @Override
  public String toString() {
    return Version.format(key) + "@" + commitTs + " = " + Version.format(value);
  }
}
