package io.rutile.pd.keyspace;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.KeyspacePrefix;
import io.rutile.base.codec.MemComparable;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.schedule.placement.RegionLabelRule;
import io.rutile.pd.schedule.placement.RegionLabelRule.Label;
import java.util.List;

/**
 * Expresses a keyspace's key ranges as a label rule, which makes its bounds permanent region
 * boundaries. Keys of a keyspace begin with {@code r} (raw) or {@code x} (transactional) and the
 * three-byte ID. Stateless.
 */
public final class KeyspaceBoundaries {
  private static final String ID_PREFIX = "keyspaces/";

  private KeyspaceBoundaries() {}

  public static String ruleId(int keyspaceId) {
    return ID_PREFIX + keyspaceId;
  }

  public static RegionLabelRule rule(int keyspaceId) {
    return new RegionLabelRule(
        ruleId(keyspaceId),
        0,
        List.of(Label.of("id", String.valueOf(keyspaceId))),
        List.of(range(true, keyspaceId), range(false, keyspaceId)));
  }

  /**
   * Whether regions are split at both of the keyspace's bounds, so that it shares no region with
   * another keyspace.
   *
   * @param raw whether to check the raw or the transactional range
   */
  public static boolean exist(int keyspaceId, boolean raw, RegionTree regions) {
    KeyRange range = range(raw, keyspaceId);
    return isBoundary(range.start(), regions) && isBoundary(range.end(), regions);
  }

  private static boolean isBoundary(byte[] key, RegionTree regions) {
    RegionInfo region = regions.find(key);
    return region != null && Bytes.compare(region.startKey(), key) == 0;
  }

  private static KeyRange range(boolean raw, int id) {
    return new KeyRange(bound(raw, id), bound(raw, id + 1));
  }

  /** A keyspace's encoded start key. The highest ID is reserved, so {@code id + 1} always fits. */
  private static byte[] bound(boolean raw, int id) {
    return MemComparable.encode(raw ? KeyspacePrefix.raw(id) : KeyspacePrefix.txn(id));
  }
}
