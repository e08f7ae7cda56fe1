package io.rutile.client;

import java.util.Optional;

/**
 * A committed put or delete, as a {@link Watch} delivers it.
 *
 * @param key the key that was written
 * @param value the key's new value; empty if the key was deleted
 * @param commitTimestamp the timestamp at which the change became visible
 * @param lastInCommit whether this is the watch's last change with this timestamp, so that a new
 *     watch from {@code commitTimestamp} would continue with exactly the next one
 */
public record Change(Bytes key, Optional<Bytes> value, long commitTimestamp, boolean lastInCommit) {
  /** Returns whether the key was deleted. */
  public boolean isDelete() {
    return value.isEmpty();
  }
}
