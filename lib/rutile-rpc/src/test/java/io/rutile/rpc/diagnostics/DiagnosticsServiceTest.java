package io.rutile.rpc.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.proto.diagnosticspb.DiagnosticsGrpc;
import io.rutile.proto.diagnosticspb.LogLevel;
import io.rutile.proto.diagnosticspb.LogMessage;
import io.rutile.proto.diagnosticspb.SearchLogRequest;
import io.rutile.proto.diagnosticspb.ServerInfoItem;
import io.rutile.proto.diagnosticspb.ServerInfoRequest;
import io.rutile.proto.diagnosticspb.ServerInfoType;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.server.OnePortServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests log search and server information over a socket. */
class DiagnosticsServiceTest {
  @TempDir Path directory;
  private Path log;
  private OnePortServer server;
  private ChannelPool channels;
  private DiagnosticsGrpc.DiagnosticsBlockingStub stub;

  @BeforeEach
  void start() throws Exception {
    log = directory.resolve("pd.log");
    Files.writeString(
        directory.resolve("pd-2024-01-01T00-00-00.000.log"),
        "[2024/01/01 00:00:01.000 +00:00] [INFO] [A.java:1] [\"an old message\"]\n");
    Files.writeString(
        directory.resolve("pd-other.log"), "[2024/01/01 00:00:01.000 +00:00] [INFO] [x]\n");
    Files.writeString(
        log,
        """
        [2024/01/02 00:00:01.000 +00:00] [INFO] [A.java:1] ["region 7 split"]
        [2024/01/02 00:00:02.500 +00:00] [WARN] [A.java:2] ["region 7 is slow"]
        \tat a line that belongs to the warning
        [2024/01/02 00:00:03.000 +00:00] [ERROR] [A.java:3] ["region 8 failed"]
        """);
    server =
        OnePortServer.builder()
            .address("127.0.0.1", 0)
            .service(new DiagnosticsService(() -> Optional.of(log), directory, Runnable::run))
            .start();
    channels = new ChannelPool(ChannelOptions.DEFAULT);
    stub = DiagnosticsGrpc.newBlockingStub(channels.channel("127.0.0.1:" + server.port()));
  }

  @AfterEach
  void stop() {
    channels.close();
    server.shutdown(100);
  }

  private List<String> search(SearchLogRequest.Builder request) {
    List<String> found = new ArrayList<>();
    stub.searchLog(request.build())
        .forEachRemaining(response ->
            response.getMessagesList().stream().map(LogMessage::getMessage).forEach(found::add));
    return found;
  }

  private static long millis(String time) {
    return OffsetDateTime.parse(time).toInstant().toEpochMilli();
  }

  @Test
  void findsByTimeLevelAndPattern() {
    assertThat(search(SearchLogRequest.newBuilder()))
        .as("rotated files come first, and unrelated files are skipped")
        .hasSize(5)
        .startsWith("[A.java:1] [\"an old message\"]");
    assertThat(search(SearchLogRequest.newBuilder().addLevels(LogLevel.Warn)))
        .containsExactly(
            "[A.java:2] [\"region 7 is slow\"]", "\tat a line that belongs to the warning");
    assertThat(search(SearchLogRequest.newBuilder().addPatterns("region \\d").addPatterns("fail")))
        .containsExactly("[A.java:3] [\"region 8 failed\"]");
    assertThat(
            search(
                SearchLogRequest.newBuilder()
                    .setStartTime(millis("2024-01-02T00:00:00Z"))
                    .setEndTime(millis("2024-01-02T00:00:01Z"))))
        .containsExactly("[A.java:1] [\"region 7 split\"]");
    assertThat(search(SearchLogRequest.newBuilder().setTarget(SearchLogRequest.Target.Slow)))
        .isEmpty();
    assertThatThrownBy(() -> search(SearchLogRequest.newBuilder().addPatterns("(")))
        .hasMessageContaining("INVALID_ARGUMENT");
  }

  @Test
  void streamsALargeResultInBatches() throws Exception {
    StringBuilder lines = new StringBuilder();
    for (int i = 0; i < 5000; i++) {
      lines.append("[2024/01/03 00:00:00.000 +00:00] [DEBUG] [\"").append(i).append("\"]\n");
    }
    Files.writeString(log, lines);
    assertThat(search(SearchLogRequest.newBuilder().addLevels(LogLevel.Debug)))
        .hasSize(5000)
        .endsWith("[\"4999\"]");
  }

  @Test
  void reportsHardwareInfo() {
    List<ServerInfoItem> items =
        stub.serverInfo(ServerInfoRequest.newBuilder().setTp(ServerInfoType.HardwareInfo).build())
            .getItemsList();
    assertThat(items).extracting(ServerInfoItem::getTp).contains("cpu", "disk");
    assertThat(items)
        .flatExtracting(ServerInfoItem::getPairsList)
        .anySatisfy(pair -> {
          assertThat(pair.getKey()).isEqualTo("cpu-logical-cores");
          assertThat(Integer.parseInt(pair.getValue())).isPositive();
        });
  }

  @Test
  void readsProcFiles() throws Exception {
    Path proc = Files.createDirectories(directory.resolve("proc/sys/vm"));
    Files.writeString(proc.resolve("swappiness"), "60\n");
    Files.writeString(directory.resolve("proc/loadavg"), "0.5 0.25 0.1 1/100 7\n");
    Files.writeString(
        directory.resolve("proc/meminfo"),
        "MemTotal:       1000 kB\nMemFree:        250 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n");
    var all = new MachineInfo(directory.resolve("proc"), directory).of(ServerInfoType.All);
    assertThat(all.toString())
        .contains("vm.swappiness", "load15", "1024000", "used-percent", "0.75");
  }
}
