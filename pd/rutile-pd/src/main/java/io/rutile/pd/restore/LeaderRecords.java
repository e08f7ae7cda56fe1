package io.rutile.pd.restore;

import io.rutile.meta.MetaKv;
import io.rutile.pd.tso.TimestampWindow;
import io.rutile.rpc.metadata.LeaderHistory;
import io.rutile.rpc.metadata.MetadataKeys;

/** What a leader publishes under {@link MetadataKeys#LEADER_PREFIX}. Stateless; blocks. */
public final class LeaderRecords {
  private static final long SKEW_STEP_MILLIS = 2_000;

  private LeaderRecords() {}

  /**
   * Adds a leadership to the history. Call it before the oracle starts, which moves the window.
   *
   * @param random makes the leadership's ID
   */
  public static void begin(MetaKv meta, TimestampWindow window, long random) {
    LeaderHistory history = LeaderHistory.parse(meta.text(MetadataKeys.HISTORY));
    meta.exempt().put(MetadataKeys.HISTORY, history.succeededBy(random | 1, window.load()).text());
  }

  /** Lets stores tell PD's clock from timestamps that are ahead of it. */
  public static void publishSkew(MetaKv meta, long skewMillis) {
    String published = meta.text(MetadataKeys.TSO_AHEAD);
    String rounded = Long.toString(skewMillis / SKEW_STEP_MILLIS * SKEW_STEP_MILLIS);
    if (skewMillis == 0 && published != null) {
      meta.delete(MetadataKeys.TSO_AHEAD);
    } else if (skewMillis != 0 && !rounded.equals(published)) {
      meta.exempt().put(MetadataKeys.TSO_AHEAD, rounded);
    }
  }
}
