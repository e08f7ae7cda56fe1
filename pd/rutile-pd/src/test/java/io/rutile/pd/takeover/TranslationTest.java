package io.rutile.pd.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualClock;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.ConfigStore;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.schedule.SchedulerTable;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how the new PD reads the old PD's keys after translation. */
class TranslationTest {
  private static final long CLUSTER_ID = 7;

  private final MetaPaths paths = new MetaPaths(CLUSTER_ID);
  private List<String> warnings = List.of();

  private MetaKv translated(Map<String, String> old) {
    List<KeyValue> pairs =
        old.entrySet().stream()
            .map(pair ->
                KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8("/pd/7/" + pair.getKey()))
                    .setValue(ByteString.copyFromUtf8(pair.getValue()))
                    .build())
            .toList();
    Translation translation = new Translation(new OldState(CLUSTER_ID, pairs, List.of()));
    warnings = translation.warnings();
    MetaKv meta = new MetaKv(new MemoryMetaStore(new ManualClock(0)));
    translation.pairs().forEach(meta::put);
    return meta;
  }

  private PdConfig settings(String old) {
    return new ConfigStore(
            new ManualClock(0), translated(Map.of("config", old)), paths, PdConfig.DEFAULT)
        .current();
  }

  @Test
  void settingsThatAreValidOnlyTogetherAreTakenOver() {
    PdConfig config =
        settings(
            """
            {"schedule": {"low-space-ratio": 0.6, "high-space-ratio": 0.5},
             "replication-mode": {"replication-mode": "dr-auto-sync", "dr-auto-sync":
               {"label-key": "zone", "primary": "z1", "dr": "z2", "primary-replicas": 2,
                "dr-replicas": 1, "wait-store-timeout": "1m0s", "pause-region-split": "false"}}}\
            """);
    assertThat(config.replicationMode().isDrAutoSync()).isTrue();
    assertThat(config.replicationMode().drAutoSync().dr()).isEqualTo("z2");
    assertThat(config.schedule().lowSpaceRatio()).isEqualTo(0.6);
    assertThat(config.schedule().highSpaceRatio()).isEqualTo(0.5);
    assertThat(warnings).isEmpty();
  }

  @Test
  void unsupportedSettingsAreReported() {
    PdConfig config =
        settings("{\"schedule\": {\"low-space-ratio\": 7, \"max-snapshot-count\": 3, \"x\": 1}}");
    assertThat(config.schedule().maxSnapshotCount()).isEqualTo(3);
    assertThat(warnings)
        .containsExactly(
            "the setting schedule.low-space-ratio = 7 has no effect in Rutile",
            "the setting schedule.x = 1 has no effect in Rutile");
  }

  @Test
  void removedSchedulersStayRemoved() {
    MetaKv meta =
        translated(
            Map.of(
                "config",
                """
                {"schedule": {"schedulers-v2": [
                   {"type": "balance-region", "args": null, "disable": true, "args-payload": ""},
                   {"type": "balance-leader", "args": null, "disable": false, "args-payload": ""},
                   {"type": "hot-region", "args": null, "disable": true, "args-payload": ""},
                   {"type": "evict-leader", "args": ["1"], "disable": false, "args-payload": ""}]},
                 "label-property": {"reject-leader": [{"key": "zone", "value": "z9"}]}}\
                """,
                "scheduler_config/balance-leader-scheduler",
                "{\"ranges\":[{\"start-key\":\"\",\"end-key\":\"\"}],\"batch\":4}",
                "scheduler_config/balance-region-scheduler",
                "{\"name\":\"balance-region-scheduler\",\"ranges\":[{\"start-key\":\"\",\"end-key\":\"\"}]}",
                "scheduler_config/evict-leader-scheduler",
                "{\"store-id-ranges\":{\"1\":[{\"start-key\":\"\",\"end-key\":\"\"}]}}"));
    SchedulerTable table = new SchedulerTable(meta, paths, work -> {});
    assertThat(table.names())
        .contains("balance-leader-scheduler", "evict-leader-scheduler", "label-scheduler")
        .doesNotContain("balance-region-scheduler", "balance-hot-region-scheduler");
    assertThat(table.rejectLeaderLabels()).containsExactly(Map.of("key", "zone", "value", "z9"));
  }

  @Test
  void schedulerKeepsOnlySupportedSettings() {
    String name = "balance-hot-region-scheduler";
    MetaKv meta =
        translated(
            Map.of(
                "scheduler_config/" + name,
                "{\"min-hot-byte-rate\": 200, \"read-priorities\": [\"cpu\", \"byte\"]}"));
    Map<String, Object> settings = new SchedulerTable(meta, paths, work -> {}).settings(name);
    assertThat(settings).extractingByKey("min-hot-byte-rate").hasToString("200.0");
    assertThat(settings).extractingByKey("read-priorities").hasToString("[query, byte]");
    assertThat(warnings).singleElement().asString().contains("read-priorities", "cpu");
  }
}
