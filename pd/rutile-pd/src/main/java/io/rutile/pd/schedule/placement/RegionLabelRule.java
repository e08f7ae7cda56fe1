package io.rutile.pd.schedule.placement;

import io.rutile.base.bytes.KeyRange;
import java.util.List;

/**
 * A rule that labels the regions in some key ranges.
 *
 * @param index the rule's priority; if two rules set the same label, the higher index wins
 */
public record RegionLabelRule(String id, int index, List<Label> labels, List<KeyRange> ranges) {
  /**
   * A region label.
   *
   * @param ttl the label's lifetime as a Go duration; empty if it never expires
   * @param startAt when the TTL started; empty without {@code ttl}
   * @param expiresMillis the expiry in Unix milliseconds; {@link Long#MAX_VALUE} for never
   */
  public record Label(String key, String value, String ttl, String startAt, long expiresMillis) {
    public static Label of(String key, String value) {
      return new Label(key, value, "", "", Long.MAX_VALUE);
    }
  }

  public RegionLabelRule {
    labels = List.copyOf(labels);
    ranges = List.copyOf(ranges);
  }
}
