package io.rutile.store.settings;

import io.rutile.base.config.ConfigException;
import io.rutile.base.config.ReadableSize;
import io.rutile.store.settings.RaftstoreConfig.Split;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** How the limits above which a region splits follow from the size of its parts. */
public final class RegionLimits {
  static final String MAX_SIZE = "coprocessor.region-max-size";
  static final String MAX_KEYS = "coprocessor.region-max-keys";
  static final String SPLIT_KEYS = "coprocessor.region-split-keys";

  private static final double KEYS_A_BYTE = 10_000.0 / (1 << 20);

  private RegionLimits() {}

  /**
   * The limits by key, as TiKV derives them.
   *
   * @param open items that nobody has set
   */
  public static Map<String, String> derived(Split split, Set<String> open) {
    long byBytes = Math.max(1, (long) (split.regionSplitBytes() * KEYS_A_BYTE));
    long fitting = open.contains(MAX_KEYS) ? byBytes : Math.min(byBytes, split.regionMaxKeys());
    long splitKeys = open.contains(SPLIT_KEYS) ? fitting : split.regionSplitKeys();
    return Map.of(
        MAX_SIZE, andAHalf(split.regionSplitBytes()) + "",
        SPLIT_KEYS, splitKeys + "",
        MAX_KEYS, andAHalf(splitKeys) + "");
  }

  /**
   * New maxima, by key, for parts that a change lets outgrow theirs. Only a maximum of one and a
   * half parts follows; any other is an operator's choice.
   */
  public static Map<String, String> grown(Split before, Split after) {
    Map<String, String> maxima = new LinkedHashMap<>();
    if (follows(before.regionMaxBytes(), before.regionSplitBytes(), after.regionSplitBytes())) {
      maxima.put(MAX_SIZE, andAHalf(after.regionSplitBytes()) + "");
    }
    if (follows(before.regionMaxKeys(), before.regionSplitKeys(), after.regionSplitKeys())) {
      maxima.put(MAX_KEYS, andAHalf(after.regionSplitKeys()) + "");
    }
    return maxima;
  }

  private static boolean follows(long maximum, long partBefore, long partAfter) {
    return maximum == andAHalf(partBefore) && partAfter > maximum;
  }

  private static long andAHalf(long amount) {
    return amount + Math.min(amount / 2, Long.MAX_VALUE - amount);
  }

  /**
   * Not the record's own check, since the defaults stand in until the limits are derived.
   *
   * @throws ConfigException when a part would be greater than the region that splits
   */
  public static void requirePartsFit(Split split) {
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
