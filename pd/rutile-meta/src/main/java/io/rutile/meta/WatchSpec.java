package io.rutile.meta;

import com.google.protobuf.ByteString;

/**
 * What to watch.
 *
 * @param key the first key
 * @param rangeEnd the exclusive end, in the notation of {@link KeyRanges}
 * @param startRevision the first revision to report, or 0 to start after the current one
 * @param previousValues whether events carry the previous value
 */
public record WatchSpec(
    ByteString key, ByteString rangeEnd, long startRevision, boolean previousValues) {
  public static WatchSpec prefix(ByteString prefix, long startRevision) {
    return new WatchSpec(prefix, KeyRanges.prefixEnd(prefix), startRevision, false);
  }
}
