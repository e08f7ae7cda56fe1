package io.rutile.verify.dashboard;

import static io.rutile.pd.PdHarness.healthy;
import static io.rutile.pd.PdHarness.region;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.pd.PdGroup;
import io.rutile.pd.PdHarness;
import io.rutile.pd.PdServer;
import io.rutile.proto.pdpb.UpdateServiceGCSafePointRequest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the dashboard against real PD members, without store processes. */
@Tag("night")
class DashboardBrowserTest {
  private static final String MARKUP = "<b>`x`</b>";

  @TempDir Path directory;
  @AutoClose private Browser browser;

  @BeforeEach
  void startBrowser() {
    browser = new Browser(directory.resolve("profile"));
  }

  @AfterEach
  void assertNoScriptErrors() {
    if (browser != null) {
      assertThat(browser.scriptErrors()).isEmpty();
    }
  }

  @Test
  void everySectionOpensAndEscapesUserText() {
    try (PdHarness pd = new PdHarness(directory.resolve("pd"))) {
      browser.open(pd.pd().clientUrl());
      browser.awaitText("#alerts", "The cluster has no stores yet");
      pd.bootstrap(3);
      pd.report(
          healthy(region(2, "", MARKUP, 2, 1, 2, 3)).build(),
          healthy(region(5, MARKUP, "", 2, 1, 2)).build());
      pd.stub()
          .updateServiceGCSafePoint(
              UpdateServiceGCSafePointRequest.newBuilder()
                  .setHeader(pd.header())
                  .setServiceId(ByteString.copyFromUtf8(MARKUP))
                  .setSafePoint(TimeStamp.compose(1_000, 0))
                  .setTTL(3_600)
                  .build());

      browser.awaitText("[data-kind^=regions-]", MARKUP);
      browser.awaitText("[data-kind=gc-stalled]", "GC is held back", "Held by " + MARKUP);
      browser.awaitText("main", "127.0.0.1:20163");
      visit("Regions", "main", MARKUP);
      visit("Hotspots", ".keys", "start", MARKUP);
      visit("Backups", "main", "No log backup task", MARKUP);
      visit("Events", "main", "became the leader", "GC is held back");
      visit("Operators", "main", "Recently finished");
      visit("Slow requests", "main", "No slow requests");
      visit("Changefeeds", "main", "No client is subscribed");
      visit("Settings", "main", "replication.max-replicas");
    }
  }

  private void visit(String section, String selector, String... expected) {
    browser.click(section);
    browser.awaitText(selector, expected);
    assertThat(browser.text("#notice")).isEmpty();
    assertThat(browser.text("b")).isEmpty();
  }

  @Test
  void reportsLeaderlessAndUnreachablePd() {
    try (PdGroup group = PdGroup.start(directory.resolve("pd"), 3)) {
      PdServer survivor = group.follower();
      List<String> others =
          group.members().stream()
              .map(PdServer::name)
              .filter(name -> !name.equals(survivor.name()))
              .toList();
      browser.open(survivor.clientUrl());
      browser.awaitText("#alerts", "The cluster has no stores yet");

      group.stop(others.getFirst());
      browser.awaitText("#alerts", "PD member " + others.getFirst() + " is down");
      group.stop(others.getLast());
      browser.awaitText("[data-kind=pd-no-leader]", "PD has no leader", "--force-new-cluster");
      group.stop(survivor.name());
      browser.awaitText("[data-kind=pd-unreachable]", "This page cannot reach PD");
      assertThat(browser.text("#status")).isEqualTo("No connection");
    }
  }
}
