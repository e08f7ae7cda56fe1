package io.rutile.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.config.ConfigException;
import io.rutile.base.config.ConfigItem;
import io.rutile.base.config.ConfigMapper;
import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import io.rutile.engine.api.Cf;
import io.rutile.engine.raftlog.RaftLogConfig;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.txn.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TikvConfigTest {
  private static final Machine MACHINE = new Machine(8, 64L << 30, 16L << 30);

  private final ConfigMapper<TikvConfig> mapper = TikvConfig.mapper();

  @TempDir Path dir;

  @Test
  void defaultsMatchTheModuleDefaults() {
    TikvConfig config = TikvConfig.load(null, Map.of(), MACHINE);
    assertThat(config.raftstore())
        .isEqualTo(RaftstoreConfig.defaults().with("raftstore.store-liveness-timeout", "1s"));
    assertThat(config.raftLog()).isEqualTo(RaftLogConfig.defaults());
    assertThat(config.storageSettings())
        .isEqualTo(StorageOptions.Settings.defaults(APIVersion.V1, 8));
    RocksConfig rocks = config.rocks();
    RocksConfig engineDefaults = RocksConfig.defaults(0).with(Map.of("rocksdb.flow-control", true));
    for (Cf cf : Cf.values()) {
      assertThat(rocks.of(cf)).isEqualTo(engineDefaults.of(cf));
    }
    assertThat(rocks.blockCacheBytes()).isEqualTo((64L << 30) / 100 * 45);
    assertThat(rocks.maxBackgroundJobs()).isEqualTo(7);
    assertThat(rocks.maxSubCompactions()).isEqualTo(2);
    assertThat(config.grpc().memoryQuotaBytes()).isEqualTo(4L << 30);
    assertThat(config.security().tls()).isEmpty();
  }

  /** A RocksDB write stall stops the writes of all regions at once, including followers. */
  @Test
  void flowControlStartsLongBeforeAWriteStall() {
    TikvConfig config = TikvConfig.load(null, Map.of(), MACHINE);
    for (Cf cf : Cf.values()) {
      assertThat(config.rocks().of(cf).level0SlowdownTrigger())
          .isGreaterThanOrEqualTo(10 * config.flowControl().level0Files());
    }
    TikvConfig noFlowControl =
        TikvConfig.load(null, Map.of("storage.flow-control.enable", "false"), MACHINE);
    assertThat(noFlowControl.rocks().of(Cf.WRITE).level0StopTrigger()).isLessThan(100);
  }

  @Test
  void loadedConfigHasNoNullValues() {
    TikvConfig config = TikvConfig.load(null, Map.of(), Machine.current());
    assertThat(mapper.values(config)).doesNotContainValue(null);
  }

  @Test
  void hasTheSettingsThatBrReads() {
    TikvConfig config = TikvConfig.load(null, Map.of(), MACHINE);
    assertThat(mapper.values(config))
        .containsKeys(
            "import.num-threads",
            "log-backup.enable",
            "coprocessor.region-split-size",
            "coprocessor.region-split-keys");
  }

  @Test
  void aSharedMachineGetsTheEnginesSmallSettings() {
    TikvConfig config = TikvConfig.load(null, TikvConfig.sharedMachine(), MACHINE);
    assertThat(config.rocks())
        .isEqualTo(RocksConfig.small().with(Map.of("rocksdb.flow-control", true)));
    assertThat(config.raftLog()).isEqualTo(RaftLogConfig.small());
  }

  @Test
  void regionLimitsDeriveFromTheSplitSize() {
    RaftstoreConfig.Split split = load("coprocessor.region-split-size", "1GB").raftstore().split();

    assertThat(split.regionMaxBytes()).isEqualTo(1536L << 20);
    assertThat(split.regionSplitKeys()).isEqualTo(10_240_000);
    assertThat(split.regionMaxKeys()).isEqualTo(15_360_000);
    assertThat(TikvConfig.load(null, Map.of(), MACHINE).raftstore().split())
        .isEqualTo(RaftstoreConfig.defaults().split());
  }

  @Test
  void reloadDerivesRegionLimitsLikeStartup() throws IOException {
    Path file = dir.resolve("tikv.toml");
    Files.writeString(file, "[coprocessor]\nregion-split-size = \"96MB\"\n");
    LiveConfig live = new LiveConfig(TikvConfig.load(file, Map.of(), MACHINE), file, level -> {});

    Files.writeString(file, "[coprocessor]\nregion-split-size = \"200MB\"\n");
    live.reload();

    RaftstoreConfig.Split split = live.current().raftstore().split();
    assertThat(split.regionMaxBytes()).isEqualTo(300L << 20);
    assertThat(split.regionSplitKeys()).isEqualTo(2_000_000);
    assertThat(split.regionMaxKeys()).isEqualTo(3_000_000);
  }

  @Test
  void derivedMaximaGrowWithAnOnlineSplitSizeChange() throws IOException {
    Path file = dir.resolve("tikv.toml");
    Files.writeString(file, "[coprocessor]\nregion-split-size = \"96MB\"\n");
    LiveConfig live = new LiveConfig(TikvConfig.load(file, Map.of(), MACHINE), file, level -> {});

    live.change(
        Map.of(
            "coprocessor.region-split-size", "200MB", "coprocessor.region-split-keys", "2000000"),
        true);

    RaftstoreConfig.Split split = live.current().raftstore().split();
    assertThat(split.regionMaxBytes()).isEqualTo(300L << 20);
    assertThat(split.regionMaxKeys()).isEqualTo(3_000_000);
    RaftstoreConfig.Split restarted = TikvConfig.load(file, Map.of(), MACHINE).raftstore().split();
    assertThat(restarted.regionMaxBytes()).isEqualTo(300L << 20);
    assertThat(restarted.regionMaxKeys()).isEqualTo(3_000_000);
  }

  @Test
  void anExplicitMaximumDoesNotGrow() {
    LiveConfig live =
        new LiveConfig(load("coprocessor.region-max-size", "300MB"), null, level -> {});

    assertThatThrownBy(() -> live.change(Map.of("coprocessor.region-split-size", "301MB"), false))
        .hasMessageContaining("region-max-size = \"300MiB\" must be at least");
  }

  @Test
  void theSampleShowsTheUsualValuesOfDerivedLimits() {
    assertThat(TikvConfig.mapper().sample())
        .contains(
            "# region-max-size = \"384MiB\"\n",
            "# region-max-keys = 3840000\n",
            "# region-split-keys = 2560000\n");
  }

  @Test
  void otherLimitsDeriveFromAnExplicitOne() {
    assertThat(load("coprocessor.region-split-keys", "5000000").raftstore().split().regionMaxKeys())
        .isEqualTo(7_500_000);
    assertThat(load("coprocessor.region-max-keys", "1000").raftstore().split().regionSplitKeys())
        .isEqualTo(1000);
  }

  @Test
  void aSplitLimitAboveTheMaximumIsRejectedAtStartupAndOnline() {
    assertThatThrownBy(() -> load("coprocessor.region-max-size", "100MB"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("must be at least coprocessor.region-split-size");

    TikvConfig started = load("coprocessor.region-split-size", "96MB");
    LiveConfig live = new LiveConfig(started, null, level -> {});
    assertThatThrownBy(() -> live.change(Map.of("coprocessor.region-max-keys", "10"), false))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("must be at least coprocessor.region-split-keys = 960000");
    assertThat(live.current()).isEqualTo(started);
  }

  @Test
  void aWildcardAddressCannotBeAdvertised() {
    assertThatThrownBy(() -> load("server.addr", "0.0.0.0:20160"))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith("server.addr = \"0.0.0.0:20160\": ")
        .hasMessageContaining("set server.advertise-addr");
    assertThatThrownBy(() -> load("server.advertise-addr", "[::]:20160"))
        .hasMessageStartingWith("server.advertise-addr = ");
    assertThatThrownBy(() -> load("server.advertise-status-addr", "0.0.0.0:20180"))
        .hasMessageStartingWith("server.advertise-status-addr = ");
    load("server.status-addr", "0.0.0.0:20180");
  }

  @Test
  void underscoresInTheAdvertisedHostAreRejectedOnlyWithTls() {
    load("server.advertise-addr", "db_tikv:20160");
    Map<String, String> items =
        Map.of(
            "server.advertise-addr",
            "db_tikv:20160",
            "security.ca-path",
            "ca",
            "security.cert-path",
            "cert",
            "security.key-path",
            "key");
    assertThatThrownBy(() -> TikvConfig.load(null, items, new Machine(2, 4L << 30, 1L << 30)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("underscore");
  }

  private static TikvConfig load(String item, String value) {
    return TikvConfig.load(null, Map.of(item, value), new Machine(2, 4L << 30, 1L << 30));
  }

  @Test
  void theCommandLineOverridesTheFile() throws Exception {
    Path file =
        Files.writeString(
            dir.resolve("tikv.toml"),
            """
            [server]
            addr = "0.0.0.0:20160"
            advertise-addr = "store-1:20160"
            labels = { zone = "z1", host = "h1" }
            snap-io-max-bytes-per-sec = "10MB"
            [storage]
            data-dir = "/data"
            api-version = 2
            [storage.block-cache]
            capacity = "1GB"
            [pd]
            endpoints = ["pd-1:2379", "http://pd-2:2379"]
            [raftstore]
            raft-base-tick-interval = "500ms"
            raft-store-max-leader-lease = "4s"
            store-pool-size = 3
            [coprocessor]
            region-split-size = "96MB"
            region-max-size = "144MB"
            [rocksdb]
            max-background-jobs = 6
            [rocksdb.titan]
            enabled = true
            [rocksdb.defaultcf]
            compression-per-level = ["no", "no", "no", "no", "lz4", "lz4", "zstd"]
            [raft-engine]
            dir = "/log"
            enable-log-recycle = false
            [pessimistic-txn]
            wait-for-lock-timeout = "2s"
            [security]
            ca-path = "/ca"
            cert-path = "/cert"
            key-path = "/key"
            cert-allowed-cn = ["tidb"]
            redact-info-log = true
            """);
    TikvConfig config = TikvConfig.load(file, Map.of("server.addr", "127.0.0.1:1"), MACHINE);

    assertThat(config.server().addr()).isEqualTo("127.0.0.1:1");
    assertThat(config.server().advertiseAddr()).isEqualTo("store-1:20160");
    assertThat(config.server().labels()).isEqualTo(Map.of("zone", "z1", "host", "h1"));
    assertThat(config.storage().api()).isEqualTo(APIVersion.V2);
    assertThat(config.engineDir()).isEqualTo(Path.of("/data/db"));
    assertThat(config.raftLogDir()).isEqualTo(Path.of("/log"));
    assertThat(config.rocks().blockCacheBytes()).isEqualTo(1L << 30);
    assertThat(config.rocks().maxBackgroundJobs()).isEqualTo(6);
    assertThat(config.rocks().of(Cf.DEFAULT).titan().blobRunMode()).isEqualTo("normal");
    assertThat(config.rocks().of(Cf.WRITE).titan().blobRunMode()).isEqualTo("fallback");
    assertThat(config.rocks().defaultCf().compressionPerLevel().get(4)).isEqualTo("lz4");
    assertThat(config.raftLog().recycle()).isFalse();
    RaftstoreConfig store = config.raftstore();
    assertThat(store.election().baseTick()).isEqualTo(Duration.ofMillis(500));
    assertThat(store.snapshots().ioMaxBytesPerSecond()).isEqualTo(10L << 20);
    assertThat(store.pools().storeLoops()).isEqualTo(3);
    assertThat(store.split().checkDiffBytes()).isEqualTo(6L << 20);
    assertThat(store.log().gcSizeLimitBytes()).isEqualTo(72L << 20);
    assertThat(store.log().gcCountLimit()).isEqualTo(72L << 10);
    assertThat(config.storageSettings().locks().waitTimeout()).isEqualTo(Duration.ofSeconds(2));
    assertThat(config.security().redactInfoLog()).isEqualTo("true");
    assertThat(config.security().tls())
        .contains(
            new TlsFiles(
                Path.of("/ca"),
                Path.of("/cert"),
                Path.of("/key"),
                new AllowedNames(Set.of("tidb"), Set.of(), AllowedNames.Match.PART)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "server.addr = 'here' | t.toml: [server]: server.addr = \"here\": expected host:port, for"
            + " example \"127.0.0.1:20160\"",
        "server.grpc-concurency = 4 | t.toml:1: server.grpc-concurency = 4: unknown setting; did"
            + " you mean"
            + " server.grpc-concurrency?",
        "storage.engine = 'partitioned-raft-kv' | t.toml:1: storage.engine ="
            + " \"partitioned-raft-kv\": expected one of raft-kv",
        "storage.api-version = 3 | t.toml:1: storage.api-version = 3: expected one of 1, 2",
        "security.encryption.data-encryption-method = 'aes256-ctr' | t.toml:"
            + " [security.encryption]: data-encryption-method = \"aes256-ctr\" needs a master key:"
            + " set master-key.type to \"file\" or \"kms\"",
        "security.encryption.data-encryption-method = 'sm4-ctr' | t.toml:1:"
            + " security.encryption.data-encryption-method = \"sm4-ctr\": expected one of"
            + " plaintext, aes128-ctr, aes192-ctr, aes256-ctr",
        "security.encryption.master-key = 'c0ffee' | t.toml:1: security.encryption.master-key ="
            + " xxxxxx: expected a section, [security.encryption.master-key]",
        "security.encryption.master-key = {type = 'kms'} | t.toml:"
            + " [security.encryption.master-key]: a KMS master key needs key-id",
        "security.encryption.master-key = {type = 'kms', vendor = 'ibm', key-id = 'k'} | t.toml:"
            + " [security.encryption.master-key]: vendor must be aws, gcp or azure",
        "security.ca-path = '/ca' | t.toml: [security]: ca-path, cert-path and key-path must be set"
            + " together",
        "raftstore.raft-heartbeat-ticks = 10 | t.toml: [raftstore]: raft-election-timeout-ticks ="
            + " 10 must be greater than raft-heartbeat-ticks = 10",
        "raftstore.hibernate-regions = 1 | t.toml:1: raftstore.hibernate-regions = 1: expected true"
            + " or false",
        "raftstore.region-compact-check-step = 'x' | t.toml:1: raftstore.region-compact-check-step"
            + " = \"x\": expected an integer",
        "pd.endpoints = [] | t.toml: [pd]: endpoints is empty: at least one PD address is required"
      })
  void rejectsInvalidSettings(String toml, String message) {
    assertThatThrownBy(() -> mapper.parse("t.toml", toml))
        .isInstanceOf(ConfigException.class)
        .satisfies(e ->
            assertThat(e.getMessage().replaceFirst("t\\.toml:1: \\[", "t.toml: ["))
                .isEqualTo(message));
  }

  @Test
  void acceptsTikvSettingsThatHaveNoEffect() {
    TikvConfig config =
        mapper.parse(
            "t.toml",
            """
            [server]
            raft-client-queue-size = 2
            [storage.flow-control]
            enable = true
            [backup.hadoop]
            home = "/opt"
            [security.encryption.master-key]
            type = "plaintext"
            [rocksdb.writecf]
            optimize-filters-for-hits = false
            """);
    assertThat(config).isEqualTo(mapper.defaults());
  }

  @ParameterizedTest
  @CsvSource({"server.grpc-raft-conn-num", "gc.num-threads"})
  void outOfRangeValueOfAFormerlyIgnoredKeyOnlyWarnsInAFile(String key) {
    String expected = "expected an integer from 1 to 64";
    for (String value : List.of("-1", "0", "65", "5000000000")) {
      List<String> warnings = new ArrayList<>();
      String line = key + " = " + value;
      assertThat(mapper.parse("t.toml", line, warnings::add).pendingKeys()).contains(key);
      assertThat(warnings).singleElement().asString().contains("ignored", line, expected);
      assertThatThrownBy(() -> mapper.with(mapper.defaults(), Map.of(key, value)))
          .hasMessageContaining(expected);
    }
    assertThatThrownBy(() -> mapper.parse("t.toml", key + " = 'two'"))
        .hasMessageContaining(expected);
    assertThat(mapper.values(mapper.parse("t.toml", key + " = 64"))).containsEntry(key, 64);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"server.enable-context-cache = true", "rocksdb.wal-bypass-bytes-per-sec = 0"})
  void anObsoleteSettingIsReported(String line) {
    List<String> warnings = new ArrayList<>();
    var _ = mapper.parse("t.toml", line, warnings::add);
    assertThat(warnings).singleElement().asString().contains("ignored", line.split(" ")[0]);
  }

  @Test
  void kmsCredentialsAreReadButNeverShown() {
    TikvConfig config =
        mapper.parse(
            "t.toml",
            """
            [security.encryption.master-key]
            type = "kms"
            vendor = "azure"
            key-id = "tikv"
            [security.encryption.master-key.azure]
            keyvault-url = "https://vault.example"
            hsm-name = "hsm"
            hsm-url = "https://hsm.example"
            tenant-id = "tenant"
            client-id = "client"
            client-secret = "hidden-1"
            client-certificate = "hidden-2"
            client-certificate-password = "hidden-3"
            [security.encryption.previous-master-key]
            type = "kms"
            key-id = "alias/tikv"
            aws = {access-key = "hidden-4", secret-access-key = "hidden-5"}
            """);
    LiveConfig live = new LiveConfig(config, null, _ -> {});

    assertThat(config.encryption().masterKey().azure().clientSecret()).isEqualTo("hidden-1");
    for (Object shown :
        new Object[] {config, live.tree(), live.values(), live.nonDefaultValues()}) {
      assertThat(shown).asString().contains("alias/tikv").doesNotContain("hidden");
    }
  }

  @Test
  void everyItemIsDescribed() {
    assertThat(mapper.items()).extracting(ConfigItem::about).doesNotContain("");
    assertThat(mapper.items()).extracting(ConfigItem::key).doesNotHaveDuplicates();
  }

  @Test
  void theSampleFileIsReadAsTheDefaults() {
    assertThat(mapper.parse("sample", mapper.sample())).isEqualTo(mapper.defaults());
    String active = mapper.sample().replaceAll("(?m)^(## Derived.*\n)# .*", "$1");
    active = active.replaceAll("(?m)^# ", "");
    assertThat(mapper.parse("sample", active)).isEqualTo(mapper.defaults());
  }

  @ParameterizedTest
  @CsvSource({"2, 2, 1, 2, 1, 2, 256", "8, 32, 2, 2, 1, 2, 512", "32, 128, 8, 8, 4, 8, 2048"})
  void defaultsGrowWithTheMachine(
      int cores, long gib, int loops, int applies, int connections, int gcThreads, long walMib) {
    Machine machine = new Machine(cores, gib << 30, gib << 28);
    TikvConfig config = TikvConfig.load(null, Map.of(), machine);
    assertThat(config.raftstore().pools().storeLoops()).isEqualTo(loops);
    assertThat(config.raftstore().pools().applyWorkers()).isEqualTo(applies);
    assertThat(config.raftstore().pools().raftConnections()).isEqualTo(connections);
    assertThat(config.gc().threads()).isEqualTo(gcThreads);
    assertThat(config.rocksdb().maxTotalWalBytes()).isEqualTo(walMib << 20);
    assertThat(config.memory(machine).fits()).isTrue();
  }
}
