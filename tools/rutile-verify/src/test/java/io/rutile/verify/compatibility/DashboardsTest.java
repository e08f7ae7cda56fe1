package io.rutile.verify.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the metrics of a store and its PD against the queries of TiKV's dashboards and alerts. The
 * table in {@code docs/monitoring.md} gives a lower bound on each dashboard's coverage, since some
 * metrics appear only after an event. {@code -Drewrite=true} updates it.
 */
class DashboardsTest {
  private static final Path PAGE = Path.of("../../docs/monitoring.md");
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  /** Alerts that have no series on a healthy store, with the reason. */
  private static final Map<String, String> ALERTS_WITHOUT_SERIES =
      Map.of(
          "TiDB_tikvclient_gc_action_fail", "TiDB has this metric",
          "TiKV_thread_apply_worker_cpu_seconds",
              "uses a pattern as a literal name, and fails on TiKV too",
          "TiKV_server_report_failure_msg_total", "appears with the first message that is lost",
          "PD_tidb_handle_requests_duration", "TiDB has this metric",
          "PD_etcd_network_peer_latency", "needs several PD members, as in EtcdClientTest");

  /** The directory of the dashboard and alerts that ship with Rutile. */
  private static final Path BUNDLED_DIRECTORY = Path.of("../../metrics");

  private static final Pattern SELECTOR = Pattern.compile("\\b[a-z]+_[a-z0-9_]+\\{[^{}]*}");

  /**
   * Series that the bundled dashboard and alerts query, but that a healthy cluster does not export.
   */
  private static final Set<String> RARE_SERIES =
      Set.of(
          "pd_schedule_operators_count{}",
          "tikv_scheduler_too_busy_total{}",
          "tikv_log_backup_task_status{}");

  private static final Pattern SAMPLE = Pattern.compile("([a-zA-Z0-9_:]+)(?:\\{(.*)})? \\S+");
  private static final Pattern LABEL = Pattern.compile("([a-z_]+)(=~|=)\"([^\"]*)\"");

  private record Series(String name, Map<String, String> labels) {}

  /** Some series appear only after the first flush, background round or report. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir static Path directory;

  private static OneNode node;
  private static List<Series> series = List.of();

  @BeforeAll
  static void startAndRunRequests() throws Exception {
    node = OneNode.start(directory, Map.of());
    try (OneNode.Client client = node.client()) {
      Context context = client.context(KEY.toByteArray());
      Mutation put = Mutation.newBuilder().setOp(Op.Put).setKey(KEY).setValue(KEY).build();
      client
          .tikv()
          .kvPrewrite(
              PrewriteRequest.newBuilder()
                  .setContext(context)
                  .setStartVersion(2)
                  .setPrimaryLock(KEY)
                  .addMutations(put)
                  .build());
      client
          .tikv()
          .kvGet(GetRequest.newBuilder().setContext(context).setKey(KEY).setVersion(1).build());
    }
  }

  @AfterAll
  static void stop() throws Exception {
    assertThat(node.fatalErrors).isEmpty();
    node.close();
  }

  /** Scrapes both the store and PD, as Prometheus would. */
  private static void scrape() throws IOException {
    series =
        Stream.of("http://" + node.store.statusAddress(), node.pd.clientUrl())
            .flatMap(server -> fetch(server + "/metrics").lines())
            .filter(line -> !line.startsWith("#"))
            .map(line -> parse(line))
            .toList();
  }

  private static String fetch(String url) {
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest request = HttpRequest.newBuilder(URI.create(url)).build();
      return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Series parse(String line) {
    Matcher sample = SAMPLE.matcher(line);
    assertThat(sample.matches()).as(line).isTrue();
    Map<String, String> labels = new HashMap<>();
    if (sample.group(2) != null) {
      LABEL.matcher(sample.group(2)).results().forEach(l -> labels.put(l.group(1), l.group(3)));
    }
    return new Series(sample.group(1), labels);
  }

  @Test
  void alertsQueryExportedSeries() {
    await().atMost(TIMEOUT).untilAsserted(DashboardsTest::checkAlerts);
  }

  private static void checkAlerts() throws IOException {
    scrape();
    List<String> missing = new ArrayList<>();
    for (String line : lines("alerts.txt")) {
      String[] parts = line.split(" ");
      for (int i = 1; i < parts.length; i++) {
        if (!isExported(parts[i])) {
          missing.add(parts[0]);
        }
      }
    }
    assertThat(missing).containsExactlyInAnyOrderElementsOf(ALERTS_WITHOUT_SERIES.keySet());
  }

  private static boolean isExported(String selector) {
    String name = selector.replaceFirst("\\{.*", "");
    return series.stream()
        .filter(candidate -> candidate.name().equals(name))
        .anyMatch(candidate ->
            LABEL
                .matcher(selector)
                .results()
                .allMatch(label -> {
                  String value = candidate.labels().getOrDefault(label.group(1), "");
                  return label.group(2).equals("=~")
                      ? value.matches(label.group(3))
                      : value.equals(label.group(3));
                }));
  }

  @Test
  void bundledDashboardAndAlertsQueryExportedSeries() {
    await().atMost(TIMEOUT).untilAsserted(DashboardsTest::checkBundled);
  }

  private static void checkBundled() throws IOException {
    scrape();
    Set<String> missing = new TreeSet<>();
    for (String file : List.of("rutile.json", "rutile.rules.yml")) {
      String text = Files.readString(BUNDLED_DIRECTORY.resolve(file)).replace("\\\"", "\"");
      List<String> selectors =
          SELECTOR
              .matcher(text.replaceAll("(, )?(instance|job)=~?\"[^\"]*\"", ""))
              .results()
              .map(found -> found.group())
              .toList();
      assertThat(selectors).as(file).hasSizeGreaterThan(10);
      selectors.stream().filter(selector -> !isExported(selector)).forEach(missing::add);
    }
    assertThat(missing).isSubsetOf(RARE_SERIES);
  }

  @Test
  void releasedMetricsAreStillExported() {
    await().atMost(TIMEOUT).untilAsserted(DashboardsTest::checkReleased);
  }

  private static void checkReleased() throws IOException {
    scrape();
    List<String> names = series.stream().map(Series::name).toList();
    assertThat(ReleasedNames.missing("metrics", names)).as("metrics no longer exported").isEmpty();
  }

  @Test
  void theManualStatesEachDashboardsCoverage() {
    await().atMost(TIMEOUT).untilAsserted(DashboardsTest::checkDashboards);
  }

  private static void checkDashboards() throws IOException {
    scrape();
    Set<String> names = new TreeSet<>();
    series.forEach(candidate -> names.add(candidate.name()));
    List<String> dashboards =
        List.of(
            "tikv_details",
            "tikv_summary",
            "tikv_trouble_shooting",
            "tikv_fast_tune",
            "tikv_raw",
            "performance_read",
            "performance_write",
            "pd");
    int[] queried = new int[dashboards.size()];
    int[] exported = new int[dashboards.size()];
    for (String line : lines("dashboards.txt")) {
      String[] parts = line.split(" ");
      for (String number : parts[1].split(",")) {
        int dashboard = Integer.parseInt(number) - 1;
        queried[dashboard]++;
        exported[dashboard] += names.contains(parts[0]) ? 1 : 0;
      }
    }
    StringBuilder table = new StringBuilder("| dashboard | exported | total |\n|---|---|---|\n");
    for (int i = 0; i < queried.length; i++) {
      table.append("| ").append(dashboards.get(i)).append(" | ").append(exported[i]);
      table.append(" | ").append(queried[i]).append(" |\n");
    }
    checkTable(table.toString());
  }

  private static void checkTable(String table) throws IOException {
    String page = Files.readString(PAGE);
    int from = page.indexOf("| dashboard |");
    int to = page.indexOf("\n\n", from) + 1;
    if (Boolean.getBoolean("rewrite")) {
      Files.writeString(PAGE, page.substring(0, from) + table + page.substring(to));
      return;
    }
    List<String> listed = page.substring(from, to).lines().toList();
    List<String> found = table.lines().toList();
    assertThat(listed).hasSameSizeAs(found);
    for (int i = 2; i < found.size(); i++) {
      String[] documented = listed.get(i).split(" \\| ");
      String[] actual = found.get(i).split(" \\| ");
      assertThat(actual[0]).isEqualTo(documented[0]);
      assertThat(actual[2]).isEqualTo(documented[2]);
      assertThat(Integer.parseInt(actual[1]))
          .isGreaterThanOrEqualTo(Integer.parseInt(documented[1]));
    }
  }

  private static List<String> lines(String resource) throws IOException {
    try (InputStream in = DashboardsTest.class.getResourceAsStream(resource)) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .toList();
    }
  }
}
