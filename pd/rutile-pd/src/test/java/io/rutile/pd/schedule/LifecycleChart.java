package io.rutile.pd.schedule;

import static io.rutile.base.text.Texts.format;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Draws a {@link ClusterLifecycleSim} as SVG: a panel for each measure, with a point for each
 * simulated minute.
 */
final class LifecycleChart {
  private static final int WIDTH = 1400;
  private static final int PANEL = 130;
  private static final int MARGIN = 25;

  private final Map<String, List<Double>> panels = new LinkedHashMap<>();
  private final Map<Integer, String> eventsByMinute = new TreeMap<>();
  private int minutes;

  void add(String panel, double value) {
    List<Double> values = panels.computeIfAbsent(panel, _ -> new ArrayList<>());
    values.add(value);
    minutes = values.size();
  }

  void mark(String event) {
    eventsByMinute.put(minutes, event);
  }

  String svg() {
    int height = (panels.size() + 1) * PANEL + MARGIN;
    StringBuilder svg = new StringBuilder();
    svg.append(
        format(
            "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='12'>",
            WIDTH, height));
    svg.append("<rect width='100%' height='100%' fill='white'/>\n");
    eventsByMinute.forEach((minute, event) -> {
      svg.append(format("<path d='M%d 0V%d' stroke='silver'/>", x(minute), height));
      svg.append(
          format("<text transform='translate(%d 4) rotate(90)'>%s</text>%n", x(minute) + 3, event));
    });
    for (int hour = 0; hour * 60 < minutes; hour++) {
      svg.append(format("<text x='%d' y='%d'>%d h</text>%n", x(hour * 60), height - 6, hour));
    }
    int top = PANEL;
    for (Map.Entry<String, List<Double>> panel : panels.entrySet()) {
      List<Double> values = panel.getValue();
      double low = Collections.min(values);
      double high = Collections.max(values);
      svg.append(
          format(
              "<text y='%d'>%s: %.2f to %.2f</text>", top + MARGIN - 8, panel.getKey(), low, high));
      svg.append("<polyline fill='none' stroke='steelblue' points='");
      for (int minute = 0; minute < values.size(); minute++) {
        double fraction = high == low ? 0 : (values.get(minute) - low) / (high - low);
        svg.append(format("%d,%.1f ", x(minute), top + PANEL - 2 - fraction * (PANEL - MARGIN)));
      }
      svg.append("'/>\n");
      top += PANEL;
    }
    return svg.append("</svg>\n").toString();
  }

  private int x(int minute) {
    return minute * WIDTH / minutes;
  }
}
