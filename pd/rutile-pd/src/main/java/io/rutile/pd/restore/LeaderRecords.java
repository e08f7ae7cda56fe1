package io.rutile.pd.restore;

import io.rutile.meta.MetaKv;
import io.rutile.pd.tso.TimestampWindow;
import io.rutile.rpc.metadata.LeaderHistory;
import io.rutile.rpc.metadata.MetadataKeys;

/**
 * Writes the records that the PD leader publishes for stores under {@link
 * MetadataKeys#LEADER_PREFIX}: the history of leader terms, and the TSO's clock skew. Stateless;
 * blocks.
 */
public final class LeaderRecords {
  private static final long SKEW_STEP_MILLIS = 2_000;

  private LeaderRecords() {}

  /**
   * Adds a leader term to the history. Call it before starting the timestamp oracle, which moves
   * the TSO window.
   *
   * @param random the source of the term's ID
   */
  public static void begin(MetaKv meta, TimestampWindow window, long random) {
    LeaderHistory history = LeaderHistory.parse(meta.getString(MetadataKeys.HISTORY));
    meta.exempt()
        .put(MetadataKeys.HISTORY, history.withNewLeader(random | 1, window.load()).text());
  }

  /** Publishes how far the TSO is ahead of PD's clock, so that stores can correct for it. */
  public static void publishSkew(MetaKv meta, long skewMillis) {
    String published = meta.getString(MetadataKeys.TSO_AHEAD);
    String rounded = Long.toString(skewMillis / SKEW_STEP_MILLIS * SKEW_STEP_MILLIS);
    if (skewMillis == 0 && published != null) {
      meta.delete(MetadataKeys.TSO_AHEAD);
    } else if (skewMillis != 0 && !rounded.equals(published)) {
      meta.exempt().put(MetadataKeys.TSO_AHEAD, rounded);
    }
  }
}
