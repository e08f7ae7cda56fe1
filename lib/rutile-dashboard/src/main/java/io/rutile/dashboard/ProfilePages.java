package io.rutile.dashboard;

import io.rutile.base.text.Texts;
import io.rutile.profiler.ProfileEvent;
import io.rutile.profiler.ProfileReport;
import io.rutile.profiler.ProfileTaker;
import io.rutile.profiler.ProfilerException;
import io.rutile.profiler.ProfilerGuard;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Serves profiles of this process over HTTP: {@code
 * ?seconds=10&frequency=99&event=cpu|alloc|lock&format=html|svg|pprof|collapsed}. A handler blocks
 * its virtual thread for the duration of the profile.
 */
public final class ProfilePages implements AutoCloseable {
  /** Output formats. */
  public enum Format {
    HTML,
    SVG,
    PPROF,
    COLLAPSED
  }

  private static final String PROTOBUF = "application/protobuf";
  private static final long MAX_SECONDS = 600;

  /** Sandboxes a flame graph, so that its scripts cannot access the server. */
  private static final String GRAPH_POLICY =
      "sandbox allow-scripts allow-modals; default-src 'none'; script-src 'unsafe-inline'; "
          + "style-src 'unsafe-inline'; img-src data:";

  private final ProfileTaker profiles = new ProfileTaker();
  private final Supplier<String> serverName;

  /**
   * @param serverName supplies the name of this process for the titles of profiles
   */
  public ProfilePages(Supplier<String> serverName) {
    this.serverName = serverName;
  }

  /**
   * Takes a profile and renders it.
   *
   * @param event the default event
   * @param seconds the default duration
   * @param format the default format
   */
  public HttpResponse serve(HttpRequest request, ProfileEvent event, long seconds, Format format)
      throws InterruptedException {
    ProfileEvent requestedEvent = event(request, event);
    Format requestedFormat = format(request, format);
    long durationSeconds = request.longQueryParameter("seconds", seconds);
    ProfileReport report = take(request, requestedEvent, durationSeconds);
    String title =
        Texts.format("%s: %s, %d s", requestedEvent.title(), serverName.get(), durationSeconds);
    return switch (requestedFormat) {
      case HTML ->
          HttpResponse.bytes(200, "text/html; charset=utf-8", report.flameGraph(title))
              .withHeader("content-security-policy", GRAPH_POLICY);
      case SVG -> HttpResponse.bytes(200, "image/svg+xml", report.svg(title));
      case PPROF -> HttpResponse.bytes(200, pprofType(request), report.pprof());
      case COLLAPSED -> HttpResponse.bytes(200, "text/plain; charset=utf-8", report.collapsed());
    };
  }

  /** Takes a profile at the request's sampling frequency. */
  public ProfileReport take(HttpRequest request, ProfileEvent event, long seconds)
      throws InterruptedException {
    if (seconds < 1 || seconds > MAX_SECONDS) {
      throw new HttpException(400, "seconds must be in the range 1.." + MAX_SECONDS);
    }
    long frequency = request.longQueryParameter("frequency", ProfilerGuard.DEFAULT_FREQUENCY);
    try {
      ProfileReport report = profiles.take(event, seconds, Math.toIntExact(frequency));
      if (report == null) {
        throw new HttpException(503, "the server is shutting down");
      }
      return report;
    } catch (ProfilerException | ArithmeticException e) {
      throw new HttpException(400, String.valueOf(e.getMessage()));
    }
  }

  private static ProfileEvent event(HttpRequest request, ProfileEvent fallback) {
    String name = request.queryParameter("event", "");
    return switch (name) {
      case "" -> fallback;
      case "cpu" -> ProfileEvent.CPU;
      case "alloc" -> ProfileEvent.ALLOCATION;
      case "lock" -> ProfileEvent.LOCK;
      default ->
          throw new HttpException(400, "event: " + name + " must be one of cpu, alloc, lock");
    };
  }

  /**
   * Chooses the format from the {@code format} parameter, or else from Content-Type (TiKV's
   * clients) or Accept (browsers).
   */
  private static Format format(HttpRequest request, Format fallback) {
    String name = request.queryParameter("format", "");
    String accepted = Objects.requireNonNullElse(request.header("accept"), "");
    return switch (name) {
      case "html" -> Format.HTML;
      case "svg" -> Format.SVG;
      case "pprof" -> Format.PPROF;
      case "collapsed" -> Format.COLLAPSED;
      case "" -> {
        if (PROTOBUF.equals(request.header("content-type")) || isGoTool(request)) {
          yield Format.PPROF;
        }
        if (accepted.contains("text/html")) {
          yield Format.HTML;
        }
        yield accepted.contains("image/svg+xml") ? Format.SVG : fallback;
      }
      default ->
          throw new HttpException(
              400, "format: " + name + " must be one of html, svg, pprof, collapsed");
    };
  }

  /** Detects {@code go tool pprof}, which reads only its own format but sends no Accept header. */
  public static boolean isGoTool(HttpRequest request) {
    String userAgent = request.header("user-agent");
    return userAgent != null
        && userAgent.startsWith("Go-http-client")
        && request.header("accept") == null;
  }

  private static String pprofType(HttpRequest request) {
    return PROTOBUF.equals(request.header("content-type")) ? PROTOBUF : "application/octet-stream";
  }

  /** Ends a running profile early, so that it does not delay shutdown. */
  @Override
  public void close() {
    profiles.close();
  }
}
