package io.rutile.pd.heat;

import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * One column of the heat map: the traffic by key range during one interval. Immutable.
 *
 * @param endMillis the end of the interval, in Unix milliseconds
 * @param rates a value for each range of the axis
 */
record HeatColumn(long endMillis, KeyAxis axis, Map<Traffic, double[]> rates) {
  static final int MAX_RANGES = 256;

  /** Builds a column from the regions' latest heartbeats. */
  static HeatColumn of(RegionImage regions, long endMillis) {
    List<byte[]> starts = new ArrayList<>(regions.size());
    List<RegionInfo> sortedRegions = new ArrayList<>(regions.size());
    starts.add(new byte[0]);
    regions
        .tree()
        .forEach(
            new byte[0],
            region -> {
              if (region.startKey().length > 0) {
                starts.add(region.startKey());
              }
              sortedRegions.add(region);
              return true;
            });
    KeyAxis axis = new KeyAxis(starts);
    int shift = axis.size() - sortedRegions.size(); // 1 if the first region is missing
    Map<Traffic, double[]> rates = new EnumMap<>(Traffic.class);
    for (Traffic kind : Traffic.values()) {
      double[] values = new double[axis.size()];
      for (int i = 0; i < sortedRegions.size(); i++) {
        values[i + shift] = kind.perSecond(sortedRegions.get(i).flow());
      }
      rates.put(kind, values);
    }
    return new HeatColumn(endMillis, axis, rates).downsample(MAX_RANGES);
  }

  /** The mean of consecutive columns. */
  static HeatColumn mean(List<HeatColumn> columns) {
    KeyAxis axis = KeyAxis.union(columns.stream().map(HeatColumn::axis).toList());
    Map<Traffic, double[]> rates = new EnumMap<>(Traffic.class);
    for (Traffic kind : Traffic.values()) {
      double[] sum = new double[axis.size()];
      for (HeatColumn column : columns) {
        double[] values = column.ratesOn(axis, kind);
        for (int i = 0; i < sum.length; i++) {
          sum[i] += values[i] / columns.size();
        }
      }
      rates.put(kind, sum);
    }
    return new HeatColumn(columns.getLast().endMillis, axis, rates);
  }

  double[] ratesOn(KeyAxis other, Traffic kind) {
    return axis.project(of(kind), other);
  }

  double[] of(Traffic kind) {
    double[] values = rates.get(kind);
    if (values == null) {
      throw new IllegalArgumentException("no rates for " + kind);
    }
    return values;
  }

  HeatColumn downsample(int maxRanges) {
    double[] traffic = new double[axis.size()];
    for (int i = 0; i < traffic.length; i++) {
      traffic[i] = of(Traffic.WRITTEN_BYTES)[i] + of(Traffic.READ_BYTES)[i];
    }
    KeyAxis coarseAxis = axis.downsample(traffic, maxRanges);
    if (coarseAxis == axis) {
      return this;
    }
    Map<Traffic, double[]> coarseRates = new EnumMap<>(Traffic.class);
    rates.forEach((kind, values) -> coarseRates.put(kind, axis.project(values, coarseAxis)));
    return new HeatColumn(endMillis, coarseAxis, coarseRates);
  }
}
