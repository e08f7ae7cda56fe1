package io.rutile.pd.heat;

import io.rutile.base.bytes.Bytes;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Traffic by key and time, ready to render. Immutable.
 *
 * @param kind the metric, as a rate per second
 * @param endMillis the end time of each column
 * @param startKeys the start key of each row
 * @param values the traffic, indexed by column and then by row
 */
public record HeatMap(
    Traffic kind, List<Long> endMillis, List<byte[]> startKeys, List<long[]> values) {
  /** More rows would be indistinguishable on a screen. */
  private static final int MAX_ROWS = 192;

  static HeatMap of(Traffic kind, List<HeatColumn> columns) {
    HeatColumn mean = HeatColumn.mean(columns);
    KeyAxis rows = mean.axis().downsample(mean.of(kind), MAX_ROWS);
    return new HeatMap(
        kind,
        columns.stream().map(HeatColumn::endMillis).toList(),
        IntStream.range(0, rows.size()).mapToObj(rows::start).toList(),
        columns.stream()
            .map(column ->
                Arrays.stream(column.ratesOn(rows, kind)).mapToLong(Math::round).toArray())
            .toList());
  }

  public Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("kind", kind.label());
    json.put("end_millis", endMillis);
    json.put("start_keys", startKeys.stream().map(Bytes::hex).toList());
    json.put("values", values);
    return json;
  }
}
