package io.rutile.cli.move;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.rutile.cli.CommandRun;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the command against canned HTTP responses of PD and TiKV. */
class MoveCommandTest {
  private static final String SETTINGS =
      """
      {"storage": {"engine": "raft-kv", "api-version": 1, "enable-ttl": false},
       "security": {"encryption": {"data-encryption-method": "plaintext"}}}
      """;

  private final Map<String, String> responses = new ConcurrentHashMap<>();
  private HttpServer server;
  private String address = "";

  @BeforeEach
  void start() throws Exception {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String json = responses.get(exchange.getRequestURI().toString());
          byte[] body = (json == null ? "\"not found\"" : json).getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(json == null ? 404 : 200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    address = "127.0.0.1:" + server.getAddress().getPort();
    responses.put("/config", SETTINGS);
    responses.put("/pd/api/v1/config/rules", "[{\"group_id\": \"pd\", \"id\": \"default\"}]");
    stores("8.5.3");
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private void stores(String version) {
    responses.put(
        "/pd/api/v1/stores",
        """
        {"count": 2, "stores": [
          {"store": {"id": 1, "address": "a:20160", "version": "%s", "git_hash": "8e964719",
            "status_address": "%s", "state_name": "Up"},
           "status": {"region_count": 30, "leader_count": 10}},
          {"store": {"id": 4, "address": "b:20160", "version": "8.5.3", "git_hash": "rutile"},
           "status": {"region_count": 10, "leader_count": 2}}]}
        """
            .formatted(version, address));
  }

  @Test
  void compatibleClusterHasNoBlockers() {
    CommandRun run = CommandRun.of("move", "--check", address);
    assertThat(run.err()).isEmpty();
    assertThat(run.out().strip()).isEqualTo("no blockers found");
    assertThat(run.exitCode()).isZero();

    responses.put("/config", SETTINGS.replace("\"api-version\": 1", "\"api-version\": 2"));
    assertThat(CommandRun.of("move", "--check", address).out())
        .contains("new stores need storage.api-version = 2");

    responses.put("/config", "{\"coprocessor\": {\"consistency-check-method\": \"raw\"}}");
    assertThat(CommandRun.of("move", "--check", address).out())
        .contains("new stores need coprocessor.consistency-check-method = raw");
  }

  @Test
  void checkWarnsAboutTheToolsOfAnOlderMajorVersion() {
    stores("7.5.3");
    CommandRun run = CommandRun.of("move", "--check", address);
    assertThat(run.exitCode()).isZero();
    assertThat(run.out()).contains("warning: Rutile has not been tested with TiDB 7.5.3");
  }

  @Test
  void checkListsEveryBlocker() {
    stores("5.4.0");
    responses.put("/config", SETTINGS.replace("plaintext", "aes256-ctr"));
    responses.put(
        "/pd/api/v1/config/rules", "[{\"group_id\": \"g\", \"id\": \"w\", \"is_witness\": true}]");
    CommandRun run = CommandRun.of("move", "--check", address);
    assertThat(run.exitCode()).isOne();
    assertThat(run.out())
        .contains("blocker: store 1 at a:20160, which runs TiKV 5.4.0")
        .contains("blocker: store 1 encrypts its data")
        .contains("blocker: placement rule g/w requires witness replicas");
  }

  @Test
  void progressCountsReplicasAndLeaders() {
    assertThat(CommandRun.of("move", "--progress", address).out().strip())
        .isEqualTo("on Rutile: 10 of 40 replicas, 2 of 12 leaders");
    responses.put(
        "/pd/api/v1/stores/progress?action=removing",
        "{\"action\": \"removing\", \"progress\": 0.25, \"current_speed\": 1, \"left_seconds\":"
            + " 90}");
    assertThat(CommandRun.of("move", "--progress", address).out())
        .contains("removing stores: 25 % done, 90 s left");
  }

  @Test
  void unreachablePdIsReported() throws Exception {
    // Bind without listening: a released port could be taken by another process.
    try (Socket reserved = new Socket()) {
      reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String unreachable = "127.0.0.1:" + reserved.getLocalPort();
      CommandRun check = CommandRun.of("move", "--check", unreachable);
      assertThat(check.exitCode()).isOne();
      assertThat(check.err()).startsWith("rutile: cannot reach PD at");
      assertThat(CommandRun.of("move", "--give-back", "http://" + unreachable).err())
          .contains("is unreachable");
    }
    assertThat(CommandRun.of("move").exitCode()).isEqualTo(2);
  }
}
