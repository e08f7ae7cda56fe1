package io.rutile.store.settings;

import io.rutile.base.config.ConfigException;
import io.rutile.base.config.ReadableSize;
import io.rutile.store.settings.RaftstoreConfig.Split;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Derives the limits above which a region splits from the target size of a split. */
public final class RegionLimits {
  static final String MAX_SIZE = "coprocessor.region-max-size";
  static final String MAX_KEYS = "coprocessor.region-max-keys";
  static final String SPLIT_KEYS = "coprocessor.region-split-keys";

  private static final double KEYS_PER_BYTE = 10_000.0 / (1 << 20);

  private RegionLimits() {}

  /**
   * Returns the limits by setting key, derived as in TiKV.
   *
   * @param unset the keys of the settings that are not set explicitly
   */
  public static Map<String, String> derived(Split split, Set<String> unset) {
    long keysFromSize = Math.max(1, (long) (split.regionSplitBytes() * KEYS_PER_BYTE));
    long defaultSplitKeys =
        unset.contains(MAX_KEYS) ? keysFromSize : Math.min(keysFromSize, split.regionMaxKeys());
    long splitKeys = unset.contains(SPLIT_KEYS) ? defaultSplitKeys : split.regionSplitKeys();
    return Map.of(
        MAX_SIZE, plusHalf(split.regionSplitBytes()) + "",
        SPLIT_KEYS, splitKeys + "",
        MAX_KEYS, plusHalf(splitKeys) + "");
  }

  /**
   * Returns the new maxima, by setting key, when a change raises the split size above its maximum.
   * A maximum is adjusted only if it is 1.5 times the old split size; any other value was set by
   * the administrator.
   */
  public static Map<String, String> adjustedMaxima(Split before, Split after) {
    Map<String, String> maxima = new LinkedHashMap<>();
    if (shouldAdjust(
        before.regionMaxBytes(), before.regionSplitBytes(), after.regionSplitBytes())) {
      maxima.put(MAX_SIZE, plusHalf(after.regionSplitBytes()) + "");
    }
    if (shouldAdjust(before.regionMaxKeys(), before.regionSplitKeys(), after.regionSplitKeys())) {
      maxima.put(MAX_KEYS, plusHalf(after.regionSplitKeys()) + "");
    }
    return maxima;
  }

  private static boolean shouldAdjust(long maximum, long splitBefore, long splitAfter) {
    return maximum == plusHalf(splitBefore) && splitAfter > maximum;
  }

  private static long plusHalf(long amount) {
    return amount + Math.min(amount / 2, Long.MAX_VALUE - amount);
  }

  /**
   * Checks that the split sizes do not exceed their maxima. The record cannot check this itself,
   * because it holds defaults until the limits are derived.
   *
   * @throws ConfigException if a split size exceeds its maximum
   */
  public static void checkSplitWithinMax(Split split) {
    if (split.regionMaxBytes() < split.regionSplitBytes()) {
      throw new ConfigException(
          "coprocessor.region-max-size = \""
              + ReadableSize.bytes(split.regionMaxBytes())
              + "\" must be at least coprocessor.region-split-size = \""
              + ReadableSize.bytes(split.regionSplitBytes())
              + "\"");
    }
    if (split.regionMaxKeys() < split.regionSplitKeys()) {
      throw new ConfigException(
          "coprocessor.region-max-keys = "
              + split.regionMaxKeys()
              + " must be at least coprocessor.region-split-keys = "
              + split.regionSplitKeys());
    }
  }
}
