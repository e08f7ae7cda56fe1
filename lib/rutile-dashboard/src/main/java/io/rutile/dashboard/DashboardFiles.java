package io.rutile.dashboard;

import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;

/**
 * Serves the dashboard's static files at {@code /dashboard}, and an index page at {@code /}.
 *
 * <p>The content security policy lets the browser load and run only these files. So a key, label or
 * log line that contains HTML is harmless even if the page fails to escape it.
 *
 * <p>Stateless and thread-safe. Files are read on each request.
 */
public final class DashboardFiles {
  /** The path prefix of the dashboard and its JSON API. */
  public static final String ROOT = "/dashboard";

  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
          + "connect-src 'self'; frame-src 'self'; base-uri 'none'; form-action 'none'; "
          + "frame-ancestors 'none'";

  private static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/";

  /** Third-party files, by the name under which they are served. */
  private static final Map<String, String> LIBRARIES =
      Map.of(
          "uplot.js", UPLOT + "dist/uPlot.iife.min.js",
          "uplot.css", UPLOT + "dist/uPlot.min.css",
          "uplot-licence.txt", UPLOT + "LICENSE");

  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml",
          "txt", "text/plain; charset=utf-8");

  private DashboardFiles() {}

  /**
   * Adds the dashboard's routes.
   *
   * @param links additional links for the index page, as a map from path to title
   */
  public static void addTo(Router router, Map<String, String> links) {
    router
        .get("/", request -> withSecurityHeaders(home(links)))
        .get(ROOT, request -> withSecurityHeaders(file("index.html")))
        .get(ROOT + "/{file}", DashboardFiles::serveFile);
  }

  private static HttpResponse serveFile(HttpRequest request) {
    return withSecurityHeaders(file(request.pathParameter("file")));
  }

  private static HttpResponse withSecurityHeaders(HttpResponse response) {
    return response
        .withHeader("content-security-policy", CONTENT_SECURITY_POLICY)
        .withHeader("x-content-type-options", "nosniff")
        .withHeader("referrer-policy", "no-referrer")
        .withHeader("cache-control", "no-cache");
  }

  private static HttpResponse home(Map<String, String> links) {
    StringBuilder items = new StringBuilder();
    links.forEach((path, title) ->
        items
            .append("<li><a href=\"")
            .append(path)
            .append("\">")
            .append(title)
            .append("</a></li>"));
    String page = new String(read("home.html"), StandardCharsets.UTF_8);
    return HttpResponse.html(200, page.replace("<!-- links -->", items));
  }

  private static HttpResponse file(String name) {
    String type = CONTENT_TYPES.get(name.substring(name.lastIndexOf('.') + 1));
    if (type == null || name.contains("/")) {
      throw notFound();
    }
    return HttpResponse.bytes(200, type, read(name));
  }

  private static byte[] read(String name) {
    String resource = Objects.requireNonNullElse(LIBRARIES.get(name), name);
    try (InputStream file = DashboardFiles.class.getResourceAsStream(resource)) {
      if (file == null) {
        throw notFound();
      }
      return file.readAllBytes();
    } catch (IOException e) {
      throw new HttpException(500, "cannot read " + name + ": " + e.getMessage());
    }
  }

  private static HttpException notFound() {
    return new HttpException(404, "404 page not found");
  }
}
