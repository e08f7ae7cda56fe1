package io.rutile.base.gap;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import java.time.Instant;
import java.util.Arrays;

/**
 * A gap in the change log: a data change, such as an SST ingest or a range deletion, that neither
 * CDC nor log backup delivers. The change took effect at some time between the two timestamps,
 * regardless of the timestamps in its data, so only a backup taken after {@code endTs} is
 * guaranteed to include it.
 *
 * @param range the affected range, in encoded keys
 */
public record LogGap(Kind kind, long beginTs, long endTs, KeyRange range) {
  /** The length of {@code t}, a table ID and {@code _i}. */
  private static final int INDEX_PREFIX_LENGTH = 11;

  public enum Kind {
    INGEST("an SST ingest (ADD INDEX, IMPORT INTO, Lightning or a restore)"),
    LOG_RESTORE("a restore of another log"),
    DELETE_RANGE("a range deletion"),
    UNSAFE_RECOVERY("an unsafe recovery"),
    LATE_COMMIT("a commit below the resolved ts"),
    /** Does not invalidate a backup, because no schema refers to the table's rows any more. */
    DROPPED_TABLE("the destruction of a dropped table"),
    UNKNOWN("a change whose record in PD is corrupt");

    private final String description;

    Kind(String description) {
      this.description = description;
    }

    /**
     * Whether the change removes committed versions, so that a later scan cannot find them. The
     * destruction of a dropped table does not count.
     */
    public boolean erasesHistory() {
      return this == DELETE_RANGE || this == UNSAFE_RECOVERY || this == UNKNOWN;
    }

    /** Whether this kind of change adds versions that are older than the change itself. */
    public boolean isImport() {
      return this == INGEST || this == LOG_RESTORE;
    }
  }

  /** Whether a user key belongs to a table of TiDB, with or without a keyspace prefix. */
  public static boolean isTableKey(byte[] key) {
    int offset = keyspacePrefixLength(key);
    return key.length > offset + 1 && key[offset] == 't' && key[offset + 1] == (byte) 0x80;
  }

  private static int keyspacePrefixLength(byte[] key) {
    return key.length > 4 && key[0] == 'x' ? 4 : 0;
  }

  /** Whether the change affected only the indexes of one TiDB table, as ADD INDEX does. */
  public boolean isWithinIndexes() {
    byte[] start = KeyCodec.decodeBound(range.start());
    byte[] end = KeyCodec.decodeBound(range.end());
    int length = keyspacePrefixLength(start) + INDEX_PREFIX_LENGTH;
    return isTableKey(start)
        && Math.min(start.length, end.length) >= length
        && start[length - 1] == 'i'
        && Arrays.equals(start, 0, length, end, 0, length);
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
