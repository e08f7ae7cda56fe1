package io.rutile.client.internal.watch;

import com.google.protobuf.ByteString;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A committed change of one key.
 *
 * @param key the request key
 * @param value null for a delete
 */
public record Version(long commitTs, ByteString key, @Nullable ByteString value) {
  /** The order of delivery. */
  static final Comparator<Version> ORDER =
      Comparator.comparingLong(Version::commitTs)
          .thenComparing(Version::key, ByteString.unsignedLexicographicalComparator());

  /** Returns a marker for a position in the delivery order. */
  static Version position(long commitTs, ByteString key) {
    return new Version(commitTs, key, null);
  }

  boolean isBefore(Version other) {
    return ORDER.compare(this, other) < 0;
  }

  long bytes() {
    return MemoryTracker.OVERHEAD_BYTES + key.size() + (value == null ? 0 : value.size());
  }
}
