package io.rutile.base.gap;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import java.time.Instant;

/**
 * A gap in the change log: a data change, such as an SST ingest or a range deletion, that neither
 * CDC nor log backup delivers. The change took effect at some time between the two timestamps,
 * regardless of the timestamps in its data, so only a backup taken after {@code endTs} is
 * guaranteed to include it.
 *
 * @param range the affected range, in encoded keys
 */
public record LogGap(Kind kind, long beginTs, long endTs, KeyRange range) {
  public enum Kind {
    INGEST("an SST ingest (ADD INDEX, IMPORT INTO, Lightning or a restore)"),
    LOG_RESTORE("a restore of another log"),
    DELETE_RANGE("a range deletion"),
    UNSAFE_RECOVERY("an unsafe recovery"),
    LATE_COMMIT("a commit below the resolved ts"),
    /** Backups ignore this kind, because no schema refers to the table's rows any more. */
    DROPPED_TABLE("the destruction of a dropped table"),
    UNKNOWN("a change whose record in PD is corrupt");

    private final String description;

    Kind(String description) {
      this.description = description;
    }

    /** Whether the change removes committed versions, so that a later scan cannot find them. */
    public boolean erasesHistory() {
      return this == DELETE_RANGE || this == UNSAFE_RECOVERY || this == UNKNOWN;
    }
  }

  /** Whether a user key belongs to a table of TiDB, with or without a keyspace prefix. */
  public static boolean isTableKey(byte[] key) {
    int offset = key.length > 4 && key[0] == 'x' ? 4 : 0;
    return key.length > offset + 1 && key[offset] == 't' && key[offset + 1] == (byte) 0x80;
  }

  /** Whether the change affected any of the encoded keys in [start, end). */
  public boolean overlaps(byte[] start, byte[] end) {
    return Bytes.overlap(range.start(), range.end(), start, end);
  }

  /** Describes the change and its time range, as a noun phrase for use in messages. */
  public String describe() {
    return kind.description + " between " + time(beginTs) + " and " + time(endTs);
  }

  /** Like {@link #describe}, for a change that may still be in flight. */
  public String describeStart() {
    return kind.description + " at or after " + time(beginTs);
  }

  private static Instant time(long timestamp) {
    return Instant.ofEpochMilli(TimeStamp.physicalMillis(timestamp));
  }
}
