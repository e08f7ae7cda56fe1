package io.rutile.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.clock.Clock;
import io.rutile.cli.CommandRun;
import io.rutile.cli.Main;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Transaction;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.importsstpb.GetModeRequest;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.SuspendImportRPCRequest;
import io.rutile.proto.importsstpb.SuspendImportRPCResponse;
import io.rutile.proto.importsstpb.SwitchMode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that backups and restores clean up the cluster state that they set while running. */
class BackupCleanupTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** The maximum lifetime of cluster state that a killed tool leaves behind. */
  private static final Duration MAX_TTL = Duration.ofMinutes(5);

  private static final byte[] ROW = "a".getBytes(StandardCharsets.UTF_8);
  private static final byte[] LOCKED = "z".getBytes(StandardCharsets.UTF_8);

  @TempDir Path directory;

  private static void put(OneNode cluster) {
    long unused =
        OneNode.withRetries(() -> {
          Transaction transaction = cluster.db().begin();
          transaction.put(Bytes.of(ROW), Bytes.of(ROW));
          return transaction.commit();
        });
  }

  /** Starts the tool in a child process, so that it can be killed. */
  private Process start(OneNode cluster, String command, Path location) throws Exception {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName(),
            command,
            location.toString(),
            "--pd",
            cluster.endpoint())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve(command + ".out").toFile())
        .start();
  }

  private static void kill(Process process) throws Exception {
    assertThat(process.destroyForcibly().waitFor()).isNotZero();
  }

  private static List<JsonNode> list(OneNode cluster, String path, String field) {
    try (PdHttp http = new PdHttp(cluster.endpoint(), null)) {
      JsonNode response = http.getJson("/pd/api/v1/" + path);
      List<JsonNode> items = new ArrayList<>();
      (field.isEmpty() ? response : response.path(field)).forEach(items::add);
      return items;
    }
  }

  private static List<JsonNode> serviceSafePoints(OneNode cluster) {
    return list(cluster, "gc/safepoint", "service_gc_safe_points").stream()
        .filter(safePoint -> safePoint.path("service_id").asString().startsWith("rutile-backup-"))
        .toList();
  }

  private static List<JsonNode> labels(OneNode cluster) {
    return list(cluster, "config/region-label/rules", "").stream()
        .filter(rule -> rule.path("id").asString().startsWith("rutile-restore-"))
        .toList();
  }

  private static SwitchMode mode(OneNode cluster) {
    return ImportSSTGrpc.newBlockingStub(cluster.channel())
        .getMode(GetModeRequest.getDefaultInstance())
        .getMode();
  }

  /** Suspends or resumes imports. A restore blocks while they are suspended. */
  private static void suspendImports(OneNode cluster, boolean suspend) {
    SuspendImportRPCResponse unused =
        ImportSSTGrpc.newBlockingStub(cluster.channel())
            .suspendImportRPC(
                SuspendImportRPCRequest.newBuilder()
                    .setShouldSuspendImports(suspend)
                    .setDurationInSecs(suspend ? Duration.ofHours(1).toSeconds() : 0)
                    .build());
  }

  private static void assertSucceeds(OneNode cluster, String command, Path location) {
    CommandRun run = CommandRun.of(command, location.toString(), "--pd", cluster.endpoint());
    assertThat(run.err()).isEmpty();
    assertThat(run.exitCode()).isZero();
  }

  /** Starts a backup that blocks on a lock, and kills it. */
  private long killBackup(OneNode source, Path location) throws Exception {
    put(source);
    long lock = source.lock(LOCKED);
    Process backup = start(source, "backup", location);
    try {
      await().atMost(TIMEOUT).until(() -> Files.exists(location.resolve("backup.lock")));
      assertThat(serviceSafePoints(source)).hasSize(1);
    } finally {
      kill(backup);
    }
    return lock;
  }

  private void killRestore(OneNode target, Path location) throws Exception {
    suspendImports(target, true);
    Process restore = start(target, "restore", location);
    try {
      await()
          .atMost(TIMEOUT)
          .until(() -> !labels(target).isEmpty() && mode(target) == SwitchMode.Import);
    } finally {
      kill(restore);
    }
    suspendImports(target, false);
  }

  @Test
  void toolsLeaveTheClusterAsItWas() throws Exception {
    Path location = directory.resolve("backup");
    try (OneNode source = OneNode.start(directory.resolve("source"), Map.of())) {
      long lock = killBackup(source, location);
      JsonNode safePoint = serviceSafePoints(source).getFirst();
      long endsInSeconds =
          safePoint.path("expired_at").asLong() - Clock.system().wallMillis() / 1000;
      assertThat(endsInSeconds).isBetween(1L, MAX_TTL.toSeconds());
      source.rollBack(LOCKED, lock);
      assertSucceeds(source, "backup", location);
      BackupMeta meta = BackupMeta.parseFrom(Files.readAllBytes(location.resolve("backupmeta")));
      assertThat(safePoint.path("safe_point").asLong()).isEqualTo(meta.getEndVersion() - 1);
      assertThat(serviceSafePoints(source)).isEmpty();
    }
    try (OneNode target = OneNode.start(directory.resolve("target"), Map.of())) {
      killRestore(target, location);
      JsonNode label = labels(target).getFirst().path("labels").path(0);
      assertThat(label.path("key").asString()).isEqualTo("schedule");
      assertThat(label.path("value").asString()).isEqualTo("deny");
      assertThat(label.path("ttl").asString()).isEqualTo("5m0s");
      assertSucceeds(target, "restore", location);
      assertThat(labels(target)).isEmpty();
      assertThat(mode(target)).isEqualTo(SwitchMode.Normal);
    }
  }
}
