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
 * The key ranges of a keyspace, as a label rule: its boundaries then are boundaries of regions, for
 * good. Keys of a keyspace begin with {@code r} (raw) or {@code x} (transactional) and the id in
 * three bytes. Stateless.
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
   * Whether a region begins and a region ends at the keyspace's bounds, so that none has keys of
   * this keyspace and of another.
   *
   * @param raw whether its raw keys are meant, or its transactional ones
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

  /** The highest id is reserved, so that the one after always fits. */
  private static byte[] bound(boolean raw, int id) {
    return MemComparable.encode(raw ? KeyspacePrefix.raw(id) : KeyspacePrefix.txn(id));
  }
}
