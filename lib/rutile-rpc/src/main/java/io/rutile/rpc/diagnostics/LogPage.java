package io.rutile.rpc.diagnostics;

import io.rutile.proto.diagnosticspb.LogLevel;
import io.rutile.proto.diagnosticspb.LogMessage;
import io.rutile.proto.diagnosticspb.SearchLogRequest;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpHandler;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Serves the newest lines of this process's log that contain all the given words: {@code
 * ?from=MILLIS&to=MILLIS&level=warn&text=...}, where {@code level} is the minimum level.
 */
public final class LogPage implements HttpHandler {
  private static final int MAX_LINES = 500;
  private static final List<LogLevel> LEVELS =
      List.of(
          LogLevel.Trace,
          LogLevel.Debug,
          LogLevel.Info,
          LogLevel.Warn,
          LogLevel.Error,
          LogLevel.Critical);

  private final Supplier<Optional<Path>> logFile;

  public LogPage(Supplier<Optional<Path>> logFile) {
    this.logFile = logFile;
  }

  @Override
  public HttpResponse handle(HttpRequest request) throws IOException {
    Path file =
        logFile
            .get()
            .orElseThrow(() ->
                new HttpException(
                    404, "this process does not log to a file: set log.file.filename"));
    LogSearch search = new LogSearch(toSearchRequest(request));
    Deque<LogMessage> newest = new ArrayDeque<>();
    for (Path path : LogSearch.files(file)) {
      if (search.mayMatch(path)) {
        search.run(
            path,
            line -> {
              newest.add(line);
              if (newest.size() > MAX_LINES) {
                newest.remove();
              }
              return true;
            });
      }
    }
    return HttpResponse.json(newest.reversed().stream().map(LogPage::json).toList());
  }

  private static SearchLogRequest toSearchRequest(HttpRequest request) {
    SearchLogRequest.Builder search =
        SearchLogRequest.newBuilder()
            .setStartTime(request.longQueryParameter("from", 0))
            .setEndTime(request.longQueryParameter("to", 0));
    String level = request.queryParameter("level", "trace").toLowerCase(Locale.ROOT);
    int lowest = 0;
    while (!LEVELS.get(lowest).name().toLowerCase(Locale.ROOT).equals(level)) {
      if (++lowest == LEVELS.size()) {
        throw new HttpException(400, "level: unknown log level " + level);
      }
    }
    search.addAllLevels(LEVELS.subList(lowest, LEVELS.size()));
    if (lowest == 0) {
      search.clearLevels();
    }
    for (String word : request.queryParameter("text", "").strip().split("\\s+")) {
      search.addPatterns("(?i)" + Pattern.quote(word));
    }
    return search.build();
  }

  private static Map<String, Object> json(LogMessage line) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("time", line.getTime());
    json.put("level", line.getLevel().name().toLowerCase(Locale.ROOT));
    json.put("message", line.getMessage());
    return json;
  }
}
