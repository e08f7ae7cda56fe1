package io.rutile.pd.core;

import org.jspecify.annotations.Nullable;

/**
 * An administrator's settings for one store.
 *
 * @param leaderWeight the store's share of leaders, relative to other stores
 * @param regionWeight the store's share of data, relative to other stores
 * @param addPeerPerMinute the add-peer store limit, or null for an automatic limit
 * @param removePeerPerMinute the remove-peer store limit, or null for an automatic limit
 */
public record StoreSettings(
    double leaderWeight,
    double regionWeight,
    @Nullable Double addPeerPerMinute,
    @Nullable Double removePeerPerMinute) {
  public static final StoreSettings DEFAULT = new StoreSettings(1, 1, null, null);

  /** TiKV's default store limit. */
  public static final int TIKV_LIMIT = 15;

  /**
   * The stored form of an unset limit. Earlier releases read it as their default. It cannot be
   * confused with an explicit limit, which always has a decimal point.
   */
  private static final String UNSET = String.valueOf(TIKV_LIMIT);

  public @Nullable Double limit(boolean isAddPeer) {
    return isAddPeer ? addPeerPerMinute : removePeerPerMinute;
  }

  public StoreSettings withWeights(double leader, double region) {
    return new StoreSettings(leader, region, addPeerPerMinute, removePeerPerMinute);
  }

  public StoreSettings withLimits(@Nullable Double addPerMinute, @Nullable Double removePerMinute) {
    return new StoreSettings(leaderWeight, regionWeight, addPerMinute, removePerMinute);
  }

  public String storedLimits() {
    return format(addPeerPerMinute) + " " + format(removePeerPerMinute);
  }

  public StoreSettings withStoredLimits(String stored) {
    String[] pair = stored.split(" ", -1);
    return pair.length == 2 ? withLimits(parse(pair[0]), parse(pair[1])) : this;
  }

  private static String format(@Nullable Double limit) {
    return limit == null ? UNSET : limit.toString();
  }

  private static @Nullable Double parse(String stored) {
    return stored.equals(UNSET) ? null : Double.valueOf(stored);
  }
}
