package io.rutile.pd.schedule.schedulers;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.pd.core.RegionInfo;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The key ranges that a scheduler applies to. In PD's JSON, the keys are hexadecimal. Immutable.
 *
 * @param ranges the ranges, or an empty list for all keys
 */
public record KeyRanges(List<KeyRange> ranges) {
  public static final KeyRanges ALL = new KeyRanges(List.of());

  private static final String START = "start-key";
  private static final String END = "end-key";

  public KeyRanges {
    ranges = List.copyOf(ranges);
  }

  /** A single range. Two empty bounds mean all keys. */
  public static KeyRanges of(byte[] start, byte[] end) {
    return start.length == 0 && end.length == 0
        ? ALL
        : new KeyRanges(List.of(new KeyRange(start, end)));
  }

  boolean isAll() {
    return ranges.isEmpty();
  }

  /** The ranges, with all keys represented as one unbounded range. */
  List<KeyRange> bounds() {
    return isAll() ? List.of(new KeyRange(Bytes.EMPTY, Bytes.EMPTY)) : ranges;
  }

  /** Whether the whole region is within one of the ranges. */
  boolean covers(RegionInfo region) {
    if (isAll()) {
      return true;
    }
    for (KeyRange range : ranges) {
      boolean startsWithin = Bytes.compare(region.startKey(), range.start()) >= 0;
      boolean endsWithin =
          range.end().length == 0
              || (region.endKey().length > 0 && Bytes.compare(region.endKey(), range.end()) <= 0);
      if (startsWithin && endsWithin) {
        return true;
      }
    }
    return false;
  }

  /**
   * @param json a list of objects, or null for all keys
   * @throws SchedulerException if it is malformed
   */
  static KeyRanges parse(@Nullable Object json) {
    if (json == null) {
      return ALL;
    }
    if (!(json instanceof List<?> list)) {
      throw new SchedulerException("ranges is not a list: " + json);
    }
    List<KeyRange> ranges = new ArrayList<>();
    for (Object entry : list) {
      if (!(entry instanceof Map<?, ?> range)) {
        throw new SchedulerException("not a key range: " + entry);
      }
      byte[] start = key(range.get(START));
      byte[] end = key(range.get(END));
      if (start.length == 0 && end.length == 0) {
        return ALL;
      }
      if (end.length > 0 && Bytes.compare(start, end) >= 0) {
        throw new SchedulerException("the start key of a range must be less than its end key");
      }
      ranges.add(new KeyRange(start, end));
    }
    return new KeyRanges(ranges);
  }

  private static byte[] key(@Nullable Object hex) {
    try {
      return hex == null ? Bytes.EMPTY : HexFormat.of().parseHex(hex.toString());
    } catch (IllegalArgumentException e) {
      throw new SchedulerException("key is not hexadecimal: " + hex);
    }
  }

  public List<Map<String, String>> toJson() {
    List<Map<String, String>> json = new ArrayList<>();
    for (KeyRange range : bounds()) {
      Map<String, String> entry = new LinkedHashMap<>();
      entry.put(START, Bytes.hex(range.start()));
      entry.put(END, Bytes.hex(range.end()));
      json.add(entry);
    }
    return json;
  }
}
