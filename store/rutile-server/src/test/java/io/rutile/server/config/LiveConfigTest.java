package io.rutile.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.config.ConfigException;
import io.rutile.base.log.Redaction;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LiveConfigTest {
  private static final Machine MACHINE = new Machine(2, 8L << 30, 2L << 30);

  private final List<String> logLevels = new ArrayList<>();

  @TempDir Path dir;

  @AfterEach
  void resetRedaction() {
    Redaction.set(Redaction.Mode.OFF);
  }

  @Test
  void transactionAndGcSettingsChangeOnline() {
    LiveConfig live =
        new LiveConfig(TikvConfig.load(null, Map.of(), Machine.current()), null, l -> {});
    List<TikvConfig> seen = new ArrayList<>();
    live.onChange(seen::add);
    live.change(
        Map.of(
            "gc.max-write-bytes-per-sec", "1MB",
            "gc.enable-compaction-filter", "false",
            "gc.auto-compaction.redundant-rows-threshold", "7",
            "resolved-ts.advance-ts-interval", "1s",
            "pessimistic-txn.wait-for-lock-timeout", "7s",
            "pessimistic-txn.pipelined", "false",
            "storage.flow-control.l0-files-threshold", "30",
            "storage.scheduler-pending-write-threshold", "5MB"),
        false);
    TikvConfig changed = seen.getLast();
    assertThat(changed.gc().maxWriteBytesPerSecond()).isEqualTo(1 << 20);
    assertThat(changed.gc().compactionFilter()).isFalse();
    assertThat(changed.gc().compactAt().rows()).isEqualTo(7);
    assertThat(changed.resolvedTs().advanceInterval()).hasSeconds(1);
    assertThat(changed.storageSettings().locks().waitTimeout()).hasSeconds(7);
    assertThat(changed.storageSettings().locks().pipelined()).isFalse();
    assertThat(changed.flowControl().level0Files()).isEqualTo(30);
    assertThat(changed.storageSettings().writes().pendingWriteThreshold()).isEqualTo(5 << 20);
    String soft = "storage.flow-control.soft-pending-compaction-bytes-limit";
    assertThatThrownBy(() -> live.change(Map.of(soft, "2048GB"), false))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("must be greater than soft-pending-compaction-bytes-limit");
  }

  /**
   * Each setting that TiKV 8.5's manual lists as online either changes here too, in memory and in
   * the file, or is rejected with a reason. {@code docs/compatibility.md} has the counts.
   */
  @Test
  void tikvOnlineSettingsChangeOrAreRejectedWithAReason() throws Exception {
    Path file = Files.writeString(dir.resolve("tikv.toml"), "");
    LiveConfig live = newLiveConfig(file);
    int changed = 0;
    List<String> lines;
    try (InputStream in = LiveConfigTest.class.getResourceAsStream("online-items.txt")) {
      lines =
          new String(in.readAllBytes(), StandardCharsets.UTF_8)
              .lines()
              .filter(line -> !line.startsWith("#"))
              .toList();
    }
    for (String line : lines) {
      String[] parts = line.split(" \\| ");
      String key = parts[0];
      if (parts[1].equals("changes")) {
        String value = String.valueOf(live.values().get(key));
        live.change(Map.of(key, value), true);
        assertThat(file).content().contains(key.substring(key.lastIndexOf('.') + 1) + " = ");
        changed++;
      } else {
        assertThatThrownBy(() -> live.change(Map.of(key, "1"), true))
            .isInstanceOf(ConfigException.class)
            .hasMessage(key + " " + parts[1].strip());
      }
    }
    assertThat(TikvConfig.load(file, Map.of(), MACHINE)).isEqualTo(live.current());
    assertThat(Files.readString(Path.of("../../docs/compatibility.md")).replace('\n', ' '))
        .contains("Of the " + lines.size() + " items", changed + " change here");
  }

  @Test
  void aChangeThatAListenerRejectsIsRolledBack() throws Exception {
    Path file = Files.writeString(dir.resolve("tikv.toml"), "");
    LiveConfig live = newLiveConfig(file);
    List<String> notifiedLevels = new ArrayList<>();
    live.onChange(config -> notifiedLevels.add(config.log().level()));
    live.onChange(config -> {
      if (config.log().level().equals("debug")) {
        throw new ConfigException("no");
      }
    });
    assertThatThrownBy(() -> live.change(Map.of("log.level", "debug"), true)).hasMessage("no");
    assertThat(live.current().log().level()).isEqualTo("info");
    assertThat(notifiedLevels).containsExactly("debug", "info");
    assertThat(file).isEmptyFile();
  }

  @Test
  void aChangeThatCannotBeSavedLastsUntilTheRestart() throws Exception {
    Path file = Files.writeString(dir.resolve("tikv.toml"), "log = {level = \"info\"}\n");
    LiveConfig live = newLiveConfig(file);
    Files.writeString(file, "gc.batch-keys = 'many'\n");
    assertThatThrownBy(() -> live.change(Map.of("log.level", "debug"), true))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("gc.batch-keys", "until the next restart");
    assertThat(live.current().log().level()).isEqualTo("debug");
    assertThat(file).hasContent("gc.batch-keys = 'many'");

    // Use a directory, because root could still write to a read-only file.
    Files.delete(file);
    Files.createDirectory(file);
    assertThatThrownBy(() -> live.change(Map.of("log.level", "warn"), true))
        .hasMessageContainingAll("cannot be written", "until the next restart");
    assertThat(live.current().log().level()).isEqualTo("warn");
  }

  @Test
  void changesAndPersistsTheLogLevel() throws Exception {
    Path file = Files.writeString(dir.resolve("tikv.toml"), "# mine\n[log]\nlevel = \"info\"\n");
    LiveConfig live = newLiveConfig(file);
    List<String> levels = new ArrayList<>();
    live.onChange(config -> levels.add(config.log().level()));

    live.change(Map.of("log.level", "debug"), true);

    assertThat(logLevels).containsExactly("debug");
    assertThat(levels).containsExactly("debug");
    assertThat(live.current().log().level()).isEqualTo("debug");
    assertThat(Files.readString(file)).isEqualTo("# mine\n[log]\nlevel = \"debug\"\n");

    live.change(Map.of("log.level", "warn"), false);
    assertThat(live.current().log().level()).isEqualTo("warn");
    assertThat(Files.readString(file)).contains("level = \"debug\"");

    live.reload();
    assertThat(live.current().log().level()).isEqualTo("debug");
  }

  @Test
  void rejectsAllChangesIfOneIsInvalid() throws Exception {
    Path file = Files.writeString(dir.resolve("tikv.toml"), "");
    LiveConfig live = newLiveConfig(file);
    assertThatThrownBy(
            () -> live.change(Map.of("log.level", "debug", "storage.data-dir", "/x"), true))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith("storage.data-dir cannot be changed online");
    assertThatThrownBy(() -> live.change(Map.of("log.levle", "debug"), true))
        .hasMessage("unknown setting log.levle; did you mean log.level?");
    assertThat(live.current().log().level()).isEqualTo("info");
    assertThat(file).isEmptyFile();
  }

  @Test
  void reloadIgnoresSettingsThatAreNotOnline() throws Exception {
    Path file = Files.writeString(dir.resolve("tikv.toml"), "");
    LiveConfig live = newLiveConfig(file);
    Files.writeString(file, "log.level = \"error\"\nstorage.data-dir = \"/elsewhere\"\n");
    live.reload();
    assertThat(live.current().log().level()).isEqualTo("error");
    assertThat(live.current().storage().dataDir()).isEqualTo("./");
    Files.writeString(file, "log.level = 1\n");
    assertThatThrownBy(live::reload).hasMessageStartingWith(file + ":1: log.level = 1: expected");
  }

  @Test
  void redactionChangesAtOnce() throws Exception {
    Path file = Files.writeString(dir.resolve("tikv.toml"), "");
    newLiveConfig(file).change(Map.of("security.redact-info-log", "true"), true);
    assertThat(Redaction.key(new byte[] {1})).isEqualTo("?");
    assertThat(TikvConfig.load(file, Map.of(), MACHINE).security().redactInfoLog())
        .isEqualTo("true");
  }

  @Test
  void showsValuesInTheUnitsOfTheFile() {
    LiveConfig live =
        new LiveConfig(TikvConfig.load(null, Map.of(), MACHINE), null, logLevels::add);
    assertThat(live.tree().toString())
        .contains("raft-entry-max-size=8MiB", "snap-gc-timeout=4h", "max-background-jobs=2");
    assertThatThrownBy(live::reload).hasMessageContaining("without a configuration file");
  }

  private LiveConfig newLiveConfig(Path file) {
    return new LiveConfig(TikvConfig.load(file, Map.of(), MACHINE), file, logLevels::add);
  }
}
