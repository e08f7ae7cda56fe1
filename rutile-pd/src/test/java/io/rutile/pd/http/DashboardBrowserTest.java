package io.rutile.pd.http;

import static io.rutile.pd.PdHarness.healthy;
import static io.rutile.pd.PdHarness.region;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.rutile.pd.PdHarness;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page as a browser shows it. Needs Chromium on the path, and is passed over without. */
@Tag("night")
class DashboardBrowserTest {
  private static final String KEY = "k<script>document.title='gone'</script>";

  @TempDir Path directory;

  @Test
  void keysAreShownAsTextAndEverySectionOpens() throws Exception {
    try (PdHarness pd = new PdHarness(directory.resolve("pd"))) {
      assertThat(open(pd, "")).contains("The cluster has no stores yet.");
      pd.bootstrap(3);
      pd.report(
          healthy(region(2, "", KEY, 2, 1, 2, 3)).build(),
          healthy(region(5, KEY, "", 2, 1, 2, 3)).build());
      assertThat(open(pd, ""))
          .contains("Every region has a leader and all its replicas.", "127.0.0.1:20163");
      assertThat(open(pd, "regions"))
          .contains("<title>Regions · Rutile</title>")
          .contains("k&lt;script&gt;document.title='gone'&lt;/script&gt;")
          .doesNotContain(KEY);
      assertThat(open(pd, "hot")).contains("Heat map: 2 key ranges");
      assertThat(open(pd, "settings")).contains("replication.max-replicas");
      assertThat(open(pd, "operators")).contains("Recently finished");
    }
  }

  /** The document after the scripts have run; the browser's own clock runs ahead meanwhile. */
  private String open(PdHarness pd, String section) throws IOException, InterruptedException {
    Path page = directory.resolve("page.html");
    Process browser =
        new ProcessBuilder(
                chromium().toString(),
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-quic",
                "--disable-sync",
                "--disable-background-networking",
                "--disable-component-update",
                "--no-first-run",
                "--user-data-dir=" + directory.resolve("profile"),
                "--virtual-time-budget=20000",
                "--dump-dom",
                pd.pd().clientUrl() + "/dashboard#/" + section)
            .redirectOutput(page.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    assertThat(browser.waitFor()).isZero();
    String shown = Files.readString(page, StandardCharsets.UTF_8);
    assertThat(shown).contains("id=\"notice\" role=\"status\" hidden=\"\"");
    return shown;
  }

  private static Path chromium() {
    Optional<Path> found =
        Arrays.stream(
                Objects.requireNonNullElse(System.getenv("PATH"), "").split(File.pathSeparator))
            .map(folder -> Path.of(folder, "chromium"))
            .filter(Files::isExecutable)
            .findFirst();
    assumeThat(found).as("Chromium on the path").isPresent();
    return found.orElseThrow();
  }
}
