package io.rutile.coprocessor.regexp;

import io.rutile.base.text.Texts;
import java.util.Arrays;
import java.util.List;

/** An invalid regular expression. The message points to the error in the same format as TiKV's. */
public final class RegexpException extends Exception {
  private static final long serialVersionUID = 1;
  private static final int DIVIDER_WIDTH = 79;

  RegexpException(String message) {
    super(message);
  }

  /** An error at {@code pattern[from, to)}. */
  static RegexpException forSpan(int[] pattern, int from, int to, String reason) {
    return forSpan(pattern, from, to, -1, -1, reason);
  }

  /** An error that also marks a related span, unless {@code otherFrom} is -1. */
  static RegexpException forSpan(
      int[] pattern, int from, int to, int otherFrom, int otherTo, String reason) {
    String divider = "~".repeat(DIVIDER_WIDTH);
    StringBuilder text = new StringBuilder("Syntax(\n" + divider + "\nregex parse error:\n");
    List<String> lines = lines(pattern);
    boolean multiline = lines.size() > 1;
    if (multiline) {
      text.append(divider).append('\n');
    }
    int width = multiline ? Integer.toString(lines.size()).length() : 0;
    int start = 0;
    for (int i = 0; i < lines.size(); i++) {
      int end = start + lines.get(i).codePointCount(0, lines.get(i).length());
      boolean last = i == lines.size() - 1;
      // Do not print an empty line after a trailing newline.
      if (!last || !multiline || !lines.get(i).isEmpty()) {
        text.append(multiline ? Texts.format("%" + width + "d: ", i + 1) : "    ");
        text.append(last ? lines.get(i) : lines.get(i).replaceFirst("\r$", "")).append('\n');
        String marks = marks(start, end, from, to, otherFrom, otherTo);
        if (!marks.isEmpty()) {
          text.append(" ".repeat(multiline ? width + 2 : 4)).append(marks).append('\n');
        }
      }
      start = end + 1;
    }
    if (multiline) {
      text.append(divider).append('\n');
      appendSpanNote(text, pattern, from, to);
    }
    return new RegexpException(
        text.append("error: ")
            .append(reason)
            .append('\n')
            .append(divider)
            .append("\n)")
            .toString());
  }

  /** Describes the position of an error that spans several lines. */
  private static void appendSpanNote(StringBuilder text, int[] pattern, int from, int to) {
    int firstLine = line(pattern, from);
    int lastLine = line(pattern, to);
    if (firstLine != lastLine) {
      text.append(
          Texts.format(
              "on line %d (column %d) through line %d (column %d)\n",
              firstLine, column(pattern, from), lastLine, column(pattern, to) - 1));
    }
  }

  private static int line(int[] pattern, int pos) {
    return 1 + (int) Arrays.stream(pattern, 0, pos).filter(character -> character == '\n').count();
  }

  private static int column(int[] pattern, int pos) {
    int start = pos;
    while (start > 0 && pattern[start - 1] != '\n') {
      start--;
    }
    return pos - start + 1;
  }

  private static List<String> lines(int[] pattern) {
    return List.of(new String(pattern, 0, pattern.length).split("\n", -1));
  }

  /** Returns carets under the parts of the line {@code [start, end]} that the spans cover. */
  private static String marks(int start, int end, int from, int to, int otherFrom, int otherTo) {
    StringBuilder marks = new StringBuilder();
    boolean otherFirst = otherFrom >= 0 && otherFrom < from;
    mark(marks, start, end, otherFirst ? otherFrom : from, otherFirst ? otherTo : to);
    if (otherFrom >= 0) {
      mark(marks, start, end, otherFirst ? from : otherFrom, otherFirst ? to : otherTo);
    }
    return marks.toString();
  }

  private static void mark(StringBuilder marks, int start, int end, int from, int to) {
    if (from < start || from > end || to > end) {
      return;
    }
    while (marks.length() < from - start) {
      marks.append(' ');
    }
    marks.append("^".repeat(Math.max(1, to - from)));
  }
}
