package io.rutile.profiler;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Renders collapsed stacks as an SVG flame graph. Callers are above their callees, so that a viewer
 * opens at the root, and each frame's width is proportional to its share. Stateless.
 */
final class SvgFlameGraph {
  private static final int WIDTH = 1200;
  private static final int MARGIN = 10;
  private static final int TITLE_HEIGHT = 40;
  private static final int ROW_HEIGHT = 18;
  private static final double CHAR_WIDTH = 6.6;

  /** Narrower frames would be invisible. */
  private static final double MIN_WIDTH = 0.4;

  private final StringBuilder frames = new StringBuilder();
  private final double scale;
  private final long total;
  private int maxDepth;

  private SvgFlameGraph(long total) {
    this.total = total;
    this.scale = (double) (WIDTH - 2 * MARGIN) / Math.max(1, total);
  }

  private static final class Frame {
    private final Map<String, Frame> callees = new TreeMap<>();
    private long count;
  }

  /**
   * @param collapsed a line per stack, with semicolon-separated frames and a count
   */
  static String of(String title, String collapsed) {
    Frame all = new Frame();
    for (String line : collapsed.split("\n")) {
      int end = line.lastIndexOf(' ');
      if (end > 0) {
        add(all, line.substring(0, end), Long.parseLong(line.substring(end + 1).trim()));
      }
    }
    SvgFlameGraph graph = new SvgFlameGraph(all.count);
    graph.draw("all", all, 0, 0);
    return graph.document(title);
  }

  private static void add(Frame root, String stack, long count) {
    root.count += count;
    Frame frame = root;
    for (String name : stack.split(";")) {
      frame = frame.callees.computeIfAbsent(name, ignored -> new Frame());
      frame.count += count;
    }
  }

  private void draw(String name, Frame frame, long offset, int depth) {
    double width = frame.count * scale;
    if (width < MIN_WIDTH) {
      return;
    }
    maxDepth = Math.max(maxDepth, depth);
    double x = MARGIN + offset * scale;
    int y = TITLE_HEIGHT + depth * ROW_HEIGHT;
    String label = name.replaceFirst("_\\[[0-9a-z]]$", "");
    frames
        .append("<g><title>")
        .append(escape(label))
        .append(format(" (%.2f%%)", 100.0 * frame.count / Math.max(1, total)))
        .append("</title>")
        .append(
            format(
                "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\"",
                x, y, width, ROW_HEIGHT - 1))
        .append(" fill=\"")
        .append(color(name))
        .append("\" rx=\"2\"/>");
    int maxChars = (int) ((width - 6) / CHAR_WIDTH);
    if (maxChars >= 3) {
      String shortLabel = label.length() <= maxChars ? label : label.replaceFirst("^(\\w+/)+", "");
      String text =
          shortLabel.length() <= maxChars
              ? shortLabel
              : shortLabel.substring(0, maxChars - 1) + "…";
      frames
          .append(format("<text x=\"%.1f\" y=\"%d\">", x + 3, y + 13))
          .append(escape(text))
          .append("</text>");
    }
    frames.append("</g>\n");
    long childOffset = offset;
    for (Map.Entry<String, Frame> next : frame.callees.entrySet()) {
      draw(next.getKey(), next.getValue(), childOffset, depth + 1);
      childOffset += next.getValue().count;
    }
  }

  /** Java in green, the kernel in orange, other native code in yellow. */
  private static String color(String name) {
    if (name.endsWith("_[k]")) {
      return "#f0a35c";
    }
    boolean isJava = name.endsWith("_[j]") || name.endsWith("_[0]") || name.endsWith("_[1]");
    return isJava || name.endsWith("_[i]") ? "#9ad08f" : "#ecd27a";
  }

  private String document(String title) {
    int height = TITLE_HEIGHT + (maxDepth + 1) * ROW_HEIGHT + MARGIN;
    return format(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" width=\"%d\""
                + " height=\"%d\" font-family=\"monospace\" font-size=\"11\">\n",
            WIDTH, height, WIDTH, height)
        + "<rect width=\"100%\" height=\"100%\" fill=\"#ffffff\"/>\n"
        + "<text x=\"10\" y=\"25\" font-size=\"16\" font-family=\"sans-serif\">"
        + escape(title)
        + "</text>\n"
        + frames
        + "</svg>\n";
  }

  private static String format(String pattern, Object... values) {
    return String.format(Locale.ROOT, pattern, values);
  }

  static String escape(String text) {
    return text.replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&quot;");
  }
}
