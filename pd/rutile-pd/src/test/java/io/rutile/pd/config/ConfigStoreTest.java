package io.rutile.pd.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.ManualClock;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.meta.MetaPaths;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests permanent and temporary (TTL) configuration changes at runtime. */
class ConfigStoreTest {
  private static final String LIMIT = "schedule.region-schedule-limit";

  private final ManualClock clock = new ManualClock(1_700_000_000_000L);
  private final MetaKv meta = new MetaKv(new MemoryMetaStore(clock));
  private final ConfigStore config = open();
  private PdConfig effective = PdConfig.DEFAULT;

  private ConfigStore open() {
    return new ConfigStore(clock, meta, new MetaPaths(7), PdConfig.DEFAULT);
  }

  @Test
  void aTtlOverrideRevertsToThePersistedValue() {
    config.onChange(updated -> effective = updated);
    config.change(Map.of(LIMIT, 5));
    config.changeWithTtl(Map.of(LIMIT, 0, "schedule.enable-location-replacement", "false"), 60);

    assertThat(effective.schedule().regionScheduleLimit()).isZero();
    assertThat(effective.schedule().enableLocationReplacement()).isFalse();
    assertThat(config.current().schedule().regionScheduleLimit()).isEqualTo(5);
    assertThat(open().effective()).as("the next leader's config").isEqualTo(effective);
    assertThatThrownBy(() -> config.change(Map.of("region-schedule-limit", 9)))
        .hasMessage("need to clean up TTL first for " + LIMIT);

    clock.advanceMillis(59_000);
    config.expire();
    assertThat(effective.schedule().regionScheduleLimit()).isZero();
    clock.advanceMillis(1_000);
    config.expire();
    assertThat(effective.schedule().regionScheduleLimit()).isEqualTo(5);
    assertThat(effective.schedule().enableLocationReplacement()).isTrue();
    config.change(Map.of(LIMIT, 9));
    assertThat(open().effective().schedule().regionScheduleLimit()).isEqualTo(9);
  }

  @Test
  void aZeroTtlRemovesTheOverride() {
    config.changeWithTtl(Map.of(LIMIT, 1), 600);
    config.changeWithTtl(Map.of(LIMIT, 1), 0);
    assertThat(config.effective()).isEqualTo(PdConfig.DEFAULT);
  }

  @Test
  void ttlOverridesRejectUnsupportedItemsAndInvalidValues() {
    assertThatThrownBy(() -> config.changeWithTtl(Map.of("replication.max-replicas", 5), 9))
        .hasMessage("unsupported ttl config replication.max-replicas");
    assertThatThrownBy(() -> config.changeWithTtl(Map.of(LIMIT, "many"), 9))
        .isInstanceOf(ConfigException.class);
    assertThat(config.effective()).isEqualTo(PdConfig.DEFAULT);
    assertThat(open().effective()).isEqualTo(PdConfig.DEFAULT);
  }

  /** The keys may be fully qualified, nested in their section, or unqualified. */
  @Test
  void ignoredConfigKeysAreAlsoAcceptedOnline() {
    config.change(Map.of("schedule.enable-witness", "true", "replication.max-replicas", 5));
    config.change(Map.of("pd-server", Map.of("server-memory-limit", 0.5, "key-type", "raw")));
    config.change(Map.of("store-limit-version", "v2", "auto-compaction-mode", "periodic"));
    assertThat(config.current().replication().maxReplicas()).isEqualTo(5);
    assertThat(config.current().pdServer().keyType()).isEqualTo("raw");
    assertThatThrownBy(() -> config.change(Map.of("schedule.enable-witnes", "true")))
        .hasMessageContaining("enable-witnes not found");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "tso-update-physical-interval=0s",
        "tso-update-physical-interval=11s",
        "tso-save-interval=0s",
        "tso-save-interval=50ms"
      })
  void rejectsInvalidTsoIntervals(String item) {
    String[] pair = item.split("=");
    assertThatThrownBy(() -> config.change(Map.of(pair[0], pair[1])))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith(pair[0]);
  }

  @ParameterizedTest
  @ValueSource(strings = {"tso-save-interval", "tso-update-physical-interval"})
  void tsoIntervalsComeOnlyFromTheStartupSettings(String item) {
    assertThatThrownBy(() -> config.change(Map.of(item, "1s")))
        .hasMessageStartingWith(item + " cannot be changed online");
    config.change(Map.of(item, config.current().toMap().get(item), LIMIT, 5));

    PdConfig edited = PdConfig.DEFAULT.with(Map.of(item, "1s"));
    assertThat(new ConfigStore(clock, meta, new MetaPaths(7), edited).current())
        .isEqualTo(edited.with(Map.of(LIMIT, 5)));
  }

  @Test
  void drAutoSyncNeedsLabelsAndReplicaCounts() {
    Map<String, Object> dr = Map.of("label-key", "dc", "primary", "east", "dr", "west");
    Map<String, Object> enableDr = Map.of("replication-mode", "dr-auto-sync");
    assertThatThrownBy(() -> config.change(Map.of("replication-mode", enableDr)))
        .hasMessageContaining("needs label-key, primary and dr");
    config.change(Map.of("replication-mode", Map.of("dr-auto-sync", dr)));
    assertThatThrownBy(() -> config.change(Map.of("replication-mode", enableDr)))
        .hasMessageContaining("at least 1");
    for (String replicas : List.of("primary-replicas", "dr-replicas")) {
      config.change(Map.of("replication-mode", Map.of("dr-auto-sync", Map.of(replicas, 2))));
    }
    config.change(Map.of("replication-mode", enableDr));
    assertThat(config.current().replicationMode().isDrAutoSync()).isTrue();
  }
}
