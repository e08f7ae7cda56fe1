package io.rutile.cli.tikvctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.Seeds;
import io.rutile.cli.CommandRun;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.StoreIdent;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalKeys;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs tikv-ctl on a data directory with one region that has lost two of its three peers. */
class TikvCtlTest {
  private static final byte[] VALUE = "value".getBytes(StandardCharsets.UTF_8);
  private static final String KEY = KeyText.escape(KeyCodec.dataKey(KeyCodec.encode(VALUE)));

  @TempDir Path directory;
  private Path data;

  @BeforeEach
  void createStore() {
    data = directory.resolve("store");
    createStoreIn(data);
  }

  private void createStoreIn(Path directory) {
    data = directory;
    try (KvEngine engine = RocksKvEngine.open(config().engineDir(), config().rocks());
        RaftLog log = SegmentRaftLog.open(config().raftLogDir(), config().raftLog());
        WriteBatch batch = engine.newWriteBatch()) {
      Region region =
          InitialStates.firstRegion(2, 3, 1).toBuilder()
              .addPeers(Peer.newBuilder().setId(4).setStoreId(5))
              .addPeers(Peer.newBuilder().setId(6).setStoreId(7))
              .build();
      StoreIdent ident = StoreIdent.newBuilder().setClusterId(77).setStoreId(1).build();
      batch.put(Cf.RAFT, LocalKeys.storeIdent(), ident.toByteArray());
      batch.put(Cf.RAFT, LocalKeys.regionState(2), InitialStates.regionState(region).toByteArray());
      batch.put(Cf.RAFT, LocalKeys.applyState(2), InitialStates.applyState().toByteArray());
      byte[] key = KeyCodec.dataKey(KeyCodec.encode(VALUE));
      batch.put(
          Cf.WRITE,
          KeyCodec.appendTimestamp(key, 20),
          new Write(WriteType.PUT, 10, VALUE).encode());
      batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(key, 10), new byte[] {0, 'x', '\n'});
      engine.write(batch, true);
      RaftLogBatch entries = log.newBatch();
      RaftCmdRequest command =
          RaftCmdRequest.newBuilder()
              .setHeader(RaftRequestHeader.newBuilder().setRegionId(2))
              .build();
      Entry entry =
          Entry.newBuilder()
              .setIndex(6)
              .setTerm(6)
              .setData(ByteString.copyFrom(command.toByteArray()))
              .build();
      entries.append(2, 6, List.of(entry.toByteArray()));
      entries.putState(
          2,
          RaftLocalState.newBuilder()
              .setHardState(HardState.newBuilder().setTerm(6).setCommit(6))
              .build()
              .toByteArray());
      log.write(entries, true);
    }
  }

  private TikvConfig config() {
    return TikvConfig.load(null, Map.of("storage.data-dir", data.toString()), Machine.current());
  }

  private CommandRun run(String... words) {
    String[] all = new String[words.length + 3];
    all[0] = "tikv-ctl";
    all[1] = "--data-dir";
    all[2] = data.toString();
    System.arraycopy(words, 0, all, 3, words.length);
    return CommandRun.of(all);
  }

  private String runSuccessfully(String... words) {
    CommandRun run = run(words);
    assertThat(run.err()).isEmpty();
    assertThat(run.exitCode()).isZero();
    return run.out().replace(System.lineSeparator(), "\n");
  }

  @Test
  void recordsAndLogsArePrinted() {
    assertThat(runSuccessfully("show-cluster-id")).isEqualTo("cluster-id: 77\n");
    assertThat(runSuccessfully("store")).startsWith("store id: 1\n");
    assertThat(runSuccessfully("bad-regions")).isEqualTo("all regions are healthy\n");
    assertThat(runSuccessfully("raft", "region", "-r", "2"))
        .contains("\"applied_index\": 5", "\"last_index\": 6", "\"store_id\": 7")
        .isEqualTo(runSuccessfully("raft", "region", "--all-regions"));
    assertThat(runSuccessfully("raft", "log", "-r", "2", "-i", "6"))
        .isEqualTo(
            "region id: 2\nlog index: 6\nterm: 6\ntype: EntryNormal\nmsg len: 4\n"
                + "header {\n  region_id: 2\n}\n");
    assertThat(runSuccessfully("raft", "log", "-r", "2", "-i", "6", "--binary"))
        .endsWith("data: \\n\\002\\010\\002\n");
    assertThat(run("raft", "log", "-r", "2", "-i", "7").err())
        .isEqualTo("rutile: region 2 has no Raft log entry 7\n");
    assertThat(run("raft", "region", "-r", "9").err())
        .isEqualTo("rutile: region 9 not found on this store\n");
  }

  @Test
  void dataIsPrinted() {
    String writes = "\twrite cf value: type: Put start_ts: 10 commit_ts: 20 short_value: value\n";
    String values = "\tdefault cf value: start_ts: 10 value: \\000x\\n\n";
    assertThat(runSuccessfully("mvcc", "-k", KEY))
        .isEqualTo("key: " + KEY + "\n" + writes + values);
    assertThat(runSuccessfully("scan", "-f", "z", "--limit", "5", "--show-cf", "write"))
        .isEqualTo("key: " + KEY + "\n" + writes);
    assertThat(runSuccessfully("scan", "-f", "z", "--limit", "5", "--commit-ts", "21")).isEmpty();
    String version = KEY + KeyText.escape(KeyCodec.appendTimestamp(new byte[0], 10));
    assertThat(runSuccessfully("print", "-c", "default", "-k", version))
        .isEqualTo("value: \\000x\\n\n");
    assertThat(runSuccessfully("raw-scan", "--limit", "5"))
        .isEqualTo("key: \"" + version + "\", value: \"\\000x\\n\"\nTotal scanned keys: 1\n");
    assertThat(runSuccessfully("size", "-r", "2", "-c", "write"))
        .matches("region id: 2\ncf write region size: \\d+ B\n");
    assertThat(run("mvcc", "-k", "abc").err())
        .isEqualTo("rutile: --key must start with the data key prefix \"z\"\n");
    assertThat(run("print", "-c", "none", "-k", "z").err())
        .isEqualTo("rutile: unknown column family none\n");
  }

  @Test
  void startTsFilterAppliesToLocks() {
    try (KvEngine engine = RocksKvEngine.open(config().engineDir(), config().rocks());
        WriteBatch batch = engine.newWriteBatch()) {
      byte[] lock = Lock.builder(LockType.DELETE, VALUE, 55).build().encode();
      batch.put(Cf.LOCK, KeyText.unescape(KEY), lock);
      engine.write(batch, true);
    }
    assertThat(runSuccessfully("mvcc", "-k", KEY, "--start-ts", "10"))
        .contains("write cf value")
        .doesNotContain("lock cf value");
    assertThat(runSuccessfully("mvcc", "-k", KEY, "--start-ts", "55"))
        .contains("lock cf value")
        .doesNotContain("write cf value");
  }

  @Test
  void recoverMvccRemovesRecordsWithMissingValues() {
    byte[] key = KeyCodec.dataKey(KeyCodec.encode(VALUE));
    try (KvEngine engine = RocksKvEngine.open(config().engineDir(), config().rocks());
        WriteBatch batch = engine.newWriteBatch()) {
      put(
          batch,
          key,
          30,
          new Write(WriteType.PUT, 25, null)); // The value is missing from the default CF.
      put(
          batch,
          key,
          50,
          new Write(WriteType.PUT, 45, new byte[0])); // An empty short value is valid.
      put(batch, key, 60, new Write(WriteType.DELETE, 55, null));
      batch.put(Cf.LOCK, key, Lock.builder(LockType.DELETE, VALUE, 55).build().encode());
      engine.write(batch, true);
    }
    String missingValue = "write cf " + KeyText.escape(KeyCodec.appendTimestamp(key, 30));
    String staleLock =
        "lock cf " + KeyText.escape(key) + ": stale lock of a finished transaction\n";
    assertThat(runSuccessfully("recover-mvcc", "--all-regions", "--read-only"))
        .isEqualTo(
            missingValue
                + ": value is missing from the default CF\n"
                + staleLock
                + "records to remove: 2\n");
    assertThat(runSuccessfully("recover-mvcc", "-r", "2")).endsWith("records removed: 2\n");
    assertThat(runSuccessfully("recover-mvcc", "-r", "2")).isEqualTo("records removed: 0\n");
    assertThat(runSuccessfully("region-properties", "-r", "2"))
        .startsWith(
            "mvcc.min_ts: 20\nmvcc.max_ts: 60\nmvcc.num_rows: 1\nmvcc.num_puts: 2\n"
                + "mvcc.num_deletes: 1\nmvcc.num_versions: 3\nmvcc.max_row_versions: 3\n");
  }

  private static void put(WriteBatch batch, byte[] key, long timestamp, Write write) {
    batch.put(Cf.WRITE, KeyCodec.appendTimestamp(key, timestamp), write.encode());
  }

  @Test
  void replicasAreCompared() {
    Path firstStore = data;
    data = directory.resolve("other");
    createStoreIn(data);
    try (KvEngine engine = RocksKvEngine.open(config().engineDir(), config().rocks());
        WriteBatch batch = engine.newWriteBatch()) {
      byte[] key = KeyCodec.dataKey(KeyCodec.encode(new byte[] {'x'}));
      put(batch, key, 30, new Write(WriteType.DELETE, 25, null));
      engine.write(batch, true);
    }
    CommandRun run = run("diff", "-r", "2", "--to-data-dir", firstStore.toString());
    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.out())
        .contains(" only in this store")
        .contains("1 keys differ")
        .doesNotContain("other store");
  }

  @Test
  void badSstsListsACorruptFile() throws IOException {
    try (KvEngine engine = RocksKvEngine.open(config().engineDir(), config().rocks())) {
      engine.flush();
    }
    assertThat(runSuccessfully("bad-ssts")).isEqualTo("no corrupt SST files found\n");
    try (DirectoryStream<Path> files = Files.newDirectoryStream(config().engineDir(), "*.sst")) {
      Path file = files.iterator().next();
      byte[] bytes = Files.readAllBytes(file);
      bytes[3] ^= 1;
      Files.write(file, bytes);
      CommandRun run = run("bad-ssts");
      assertThat(run.exitCode()).isEqualTo(1);
      assertThat(run.out()).startsWith(file + ": ").contains("corrupt files: 1");
    }
  }

  @Test
  void unsafeRecoverRemovesFailedStoresAndUnappliedEntries() {
    assertThat(run("unsafe-recover", "remove-fail-stores", "-s", "5,7").exitCode())
        .as("the regions must be specified")
        .isEqualTo(2);
    assertThat(
            runSuccessfully("unsafe-recover", "remove-fail-stores", "-s", "5,7", "--all-regions"))
        .isEqualTo(
            "region 2: [3@1 Voter, 4@5 Voter, 6@7 Voter] -> [3@1 Voter]\n"
                + "removed the failed stores from 1 regions\n");
    assertThat(runSuccessfully("raft", "region", "-r", "2")).doesNotContain("\"store_id\": 7");
    assertThat(runSuccessfully("unsafe-recover", "drop-unapplied-raftlog", "-r", "2"))
        .isEqualTo(
            "region 2: no unapplied Raft log entries\n"
                + "dropped the unapplied Raft log entries of 1 regions\n");
    assertThat(runSuccessfully("raft", "region", "-r", "2"))
        .contains("\"last_index\": 5", "\"commit\": 5");
    assertThat(run("unsafe-recover", "remove-fail-stores", "-s", "1", "--all-regions").err())
        .isEqualTo("rutile: store 1 is the local store and cannot be listed as failed\n");
    assertThat(runSuccessfully("tombstone", "-r", "2", "--force"))
        .isEqualTo("set 1 regions to tombstone\n");
    assertThat(runSuccessfully("raft", "region", "--all-regions"))
        .contains("\"state\": \"Tombstone\"");
    assertThat(runSuccessfully("raft", "region", "--all-regions", "--skip-tombstone"))
        .doesNotContain("Tombstone");
    assertThat(runSuccessfully("raw-scan")).isEqualTo("Total scanned keys: 0\n");
  }

  @Test
  void aRunningStoreAndAWrongDirectoryAreRejected() {
    try (KvEngine openEngine = RocksKvEngine.open(config().engineDir(), config().rocks())) {
      assertThat(run("bad-regions").err())
          .isEqualTo("rutile: " + data + " is open in another process: stop the store first\n");
      assertThat(openEngine.get(Cf.RAFT, LocalKeys.storeIdent())).isNotNull();
    }
    Path nowhere = directory.resolve("nowhere");
    CommandRun run = CommandRun.of("tikv-ctl", "--data-dir", nowhere.toString(), "bad-regions");
    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.err()).startsWith("rutile: " + nowhere + " is not a store's data directory");
    assertThat(Files.exists(nowhere)).isFalse();
    assertThat(CommandRun.of("tikv-ctl", "bad-regions").exitCode()).isEqualTo(2);
  }

  @Test
  void keysAreConverted() {
    assertThat(CommandRun.of("tikv-ctl", "--to-hex", "a\\377\\n").out().strip())
        .isEqualTo("61FF0A");
    assertThat(CommandRun.of("tikv-ctl", "--to-escaped", "61FF0a22").out().strip())
        .isEqualTo("a\\377\\n\\\"");
    assertThat(CommandRun.of("tikv-ctl", "--decode", KEY).out().strip()).isEqualTo("value");
    assertThat("z" + CommandRun.of("tikv-ctl", "--encode", "value").out().strip()).isEqualTo(KEY);
    assertThat(CommandRun.of("tikv-ctl", "--decode", "abc").exitCode()).isEqualTo(1);
    assertThat(CommandRun.of("tikv-ctl").exitCode()).isEqualTo(2);
    for (String wrong : List.of("\\", "\\9", "\\x1", "\\777")) {
      assertThatThrownBy(() -> KeyText.unescape(wrong)).isInstanceOf(TikvCtlException.class);
    }
    byte[] all = new byte[256];
    for (int i = 0; i < all.length; i++) {
      all[i] = (byte) i;
    }
    assertThat(KeyText.unescape(KeyText.escape(all))).isEqualTo(all);
    assertThat(KeyText.unescape("\\x41\\'")).isEqualTo(new byte[] {'A', '\''});
  }

  @Seeds(3)
  void keysOfArbitraryBytesAreFoundAndConverted(long seed) {
    Random random = new Random(seed);
    byte[] userKey = new byte[1 + random.nextInt(20)];
    random.nextBytes(userKey);
    userKey[0] = 'z'; // The user key starts with the data key prefix.
    byte[] encoded = KeyCodec.encode(userKey);
    byte[] key = KeyCodec.dataKey(encoded);
    try (KvEngine engine = RocksKvEngine.open(config().engineDir(), config().rocks());
        WriteBatch batch = engine.newWriteBatch()) {
      put(batch, key, 30, new Write(WriteType.PUT, 25, VALUE));
      engine.write(batch, true);
    }
    String text = KeyText.escape(key);
    String version = KeyText.escape(KeyCodec.appendTimestamp(key, 30));
    assertThat(runSuccessfully("mvcc", "-k", text)).contains("commit_ts: 30");
    assertThat(runSuccessfully("scan", "-f", text, "--limit", "1"))
        .startsWith("key: " + text + "\n");
    assertThat(runSuccessfully("print", "-c", "write", "-k", version)).contains("value");
    assertThat(runSuccessfully("raw-scan", "--cf", "write", "--from", text, "--limit", "1"))
        .contains(version);
    assertThat(runSuccessfully("range-properties", "--start", HexFormat.of().formatHex(encoded)))
        .contains("mvcc.num_rows: 1\n");
    assertThat(runSuccessfully("--encode", KeyText.escape(userKey)))
        .isEqualTo(KeyText.escape(encoded) + "\n");
    for (String form : List.of(KeyText.escape(encoded), text, version)) {
      assertThat(runSuccessfully("--decode", form)).isEqualTo(KeyText.escape(userKey) + "\n");
    }
  }
}
