package io.rutile.rpc.diagnostics;

import io.rutile.proto.diagnosticspb.LogLevel;
import io.rutile.proto.diagnosticspb.LogMessage;
import io.rutile.proto.diagnosticspb.SearchLogRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/**
 * A search of a log file and its rotated files. A line without a time and a level inherits those of
 * the previous line. Every pattern must match, and an empty set of levels matches all levels.
 */
final class LogSearch {
  private final long from;
  private final long to;
  private final Set<LogLevel> levels;
  private final List<Pattern> patterns;

  /**
   * @throws PatternSyntaxException if a pattern is invalid
   */
  LogSearch(SearchLogRequest request) {
    this.from = request.getStartTime();
    this.to = request.getEndTime() == 0 ? Long.MAX_VALUE : request.getEndTime();
    this.levels = Set.copyOf(request.getLevelsList());
    List<Pattern> compiled = new ArrayList<>();
    request.getPatternsList().forEach(pattern -> compiled.add(Pattern.compile(pattern)));
    this.patterns = compiled;
  }

  /** Returns the rotated files, oldest first, followed by the active file. */
  static List<Path> files(Path active) throws IOException {
    String name = active.getFileName().toString();
    int dot = name.lastIndexOf('.');
    String stem = dot > 0 ? name.substring(0, dot) : name;
    String extension = dot > 0 ? name.substring(dot) : "";
    List<Path> files = new ArrayList<>();
    Path directory = active.toAbsolutePath().getParent();
    try (Stream<Path> all = Files.list(directory)) {
      all.filter(file -> isRotated(file.getFileName().toString(), stem, extension))
          .sorted(Comparator.comparing(Path::getFileName))
          .forEach(files::add);
    }
    files.add(active);
    return files;
  }

  private static boolean isRotated(String name, String stem, String extension) {
    return name.startsWith(stem + "-")
        && name.endsWith(extension)
        && name.length() > stem.length() + 1 + extension.length()
        && Character.isDigit(name.charAt(stem.length() + 1));
  }

  /** Whether the file was modified at or after the start of the searched period. */
  boolean mayMatch(Path file) throws IOException {
    return Files.getLastModifiedTime(file).toMillis() >= from;
  }

  /**
   * Passes the matching lines of a file to {@code consumer}, in order. Stops and returns false as
   * soon as the consumer returns false.
   */
  boolean run(Path file, Predicate<LogMessage> consumer) throws IOException {
    LogLine last = new LogLine(0, LogLevel.UNKNOWN, "");
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        LogLine parsed = LogLine.parse(line);
        LogLine current = parsed == null ? new LogLine(last.millis(), last.level(), line) : parsed;
        last = current;
        if (current.millis() > to) {
          return true;
        }
        if (matches(current) && !consumer.test(message(current))) {
          return false;
        }
      }
    }
    return true;
  }

  private boolean matches(LogLine line) {
    if (line.millis() < from || (!levels.isEmpty() && !levels.contains(line.level()))) {
      return false;
    }
    for (Pattern pattern : patterns) {
      if (!pattern.matcher(line.text()).find()) {
        return false;
      }
    }
    return true;
  }

  private static LogMessage message(LogLine line) {
    return LogMessage.newBuilder()
        .setTime(line.millis())
        .setLevel(line.level())
        .setMessage(line.text())
        .build();
  }
}
