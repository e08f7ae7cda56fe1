package io.rutile.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class DashboardFilesTest {
  private static final Pattern REFERENCE =
      Pattern.compile("(?:src|href)=\"(/[^\"]*)\"|from '\\./([^']*)'");

  private final Router router = new Router();

  DashboardFilesTest() {
    DashboardFiles.addTo(router, Map.of("/metrics", "Metrics"));
  }

  /** A missing file, or a stale library version in a path, would leave the page blank. */
  @Test
  void everyReferencedFileIsServed() {
    Set<String> seen = new HashSet<>();
    follow("/dashboard", seen);
    assertThat(seen).contains("/dashboard/uplot.js", "/dashboard/app.js", "/dashboard/table.js");
    assertThat(body(get("/dashboard/uplot-licence.txt"))).contains("MIT License");
  }

  private void follow(String path, Set<String> seen) {
    HttpResponse file = get(path);
    assertThat(file.status()).as(path).isEqualTo(200);
    if (path.contains("uplot") || !seen.add(path)) {
      seen.add(path);
      return;
    }
    Matcher references = REFERENCE.matcher(body(file));
    while (references.find()) {
      follow(
          references.group(1) == null ? "/dashboard/" + references.group(2) : references.group(1),
          seen);
    }
  }

  @Test
  void theSecurityPolicyAllowsOnlySameOriginResources() {
    for (String path : List.of("/", "/dashboard", "/dashboard/app.js")) {
      HttpResponse page = get(path);
      assertThat(page.headers().get("content-security-policy"))
          .contains("default-src 'none'", "script-src 'self';", "connect-src 'self'")
          .doesNotContain("unsafe", "http");
      assertThat(body(page)).doesNotContain("://", "innerHTML", "onclick=");
    }
  }

  @Test
  void theRootLinksToThePage() {
    assertThat(body(get("/"))).contains("href=\"/dashboard\"", "href=\"/metrics\"");
  }

  @Test
  void nothingElseIsServed() {
    for (String name :
        List.of("package-info.class", "nothing.js", "..%2Fdashboard%2Fapp.js", "app", "")) {
      assertThat(get("/dashboard/x/" + name).status()).as(name).isEqualTo(404);
    }
    assertThat(get("/dashboard/DashboardFiles.class").status()).isEqualTo(404);
    assertThat(get("/dashboard/nothing.js").status()).isEqualTo(404);
  }

  private HttpResponse get(String path) {
    return router.handle(new HttpRequest("GET", path, Map.of(), Map.of(), Map.of(), new byte[0]));
  }

  private static String body(HttpResponse response) {
    return new String(response.body(), StandardCharsets.UTF_8);
  }
}
