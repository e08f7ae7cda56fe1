package io.rutile.verify.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code tikv-ctl} against a running store. */
class TikvCtlOnlineTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("bank");

  @TempDir static Path directory;

  private static OneNode node;
  private static long region;

  /**
   * Writes a raw key, and a key that transaction 10 has committed at 20 and transaction 30 has
   * locked.
   */
  @BeforeAll
  static void start() {
    node = OneNode.start(directory, Map.of());
    try (OneNode.Client client = node.client()) {
      client.put("k".getBytes(UTF_8), "v".getBytes(UTF_8));
      Context context = client.context(new byte[] {'k'});
      region = context.getRegionId();
      client.tikv().kvPrewrite(prewrite(context, 10));
      client
          .tikv()
          .kvCommit(
              CommitRequest.newBuilder()
                  .setContext(context)
                  .setStartVersion(10)
                  .setCommitVersion(20)
                  .addKeys(KEY)
                  .build());
      client.tikv().kvPrewrite(prewrite(context, 30));
    }
  }

  private static PrewriteRequest prewrite(Context context, long startTs) {
    return PrewriteRequest.newBuilder()
        .setContext(context)
        .addMutations(
            Mutation.newBuilder()
                .setOp(Op.Put)
                .setKey(KEY)
                .setValue(ByteString.copyFromUtf8("value")))
        .setPrimaryLock(KEY)
        .setStartVersion(startTs)
        .setLockTtl(3000)
        .build();
  }

  @AfterAll
  static void stop() {
    node.close();
    assertThat(node.fatalErrors).isEmpty();
  }

  private static String[] withHost(String... arguments) {
    return withFlag("--host", node.store.address(), arguments);
  }

  private static String[] withFlag(String flag, String value, String... arguments) {
    String[] all = new String[arguments.length + 2];
    all[0] = flag;
    all[1] = value;
    System.arraycopy(arguments, 0, all, 2, arguments.length);
    return all;
  }

  @Test
  void recordsAndDataArePrinted() {
    String id = Long.toString(region);
    assertThat(Ctl.runOk(withHost("store")))
        .isEqualTo("store id: " + node.store.storeId() + "\napi version: V1\n");
    assertThat(Ctl.runOk(withHost("cluster")))
        .isEqualTo("cluster-id: " + Long.toUnsignedString(node.pd.clusterId()) + "\n");
    assertThat(Ctl.runOk(withHost("raft", "region", "-r", id)))
        .contains("\"region_id\": " + id, "\"applied_index\"", "\"term\"", "\"state\": \"Normal\"");
    assertThat(Ctl.runOk(withHost("size", "-r", id, "-c", "write")))
        .matches("region id: " + id + "\ncf write region size: \\d+ B\n");
    assertThat(Ctl.runOk(withHost("print", "-k", "zk"))).isEqualTo("value: v\n");
    assertThat(Ctl.run(withHost("print", "-k", "zx")).err())
        .isEqualTo("rutile: key not found in column family default\n");
    assertThat(Ctl.run(withHost("size", "-r", "99")).err())
        .isEqualTo("rutile: region 99 not found on this store\n");
  }

  @Test
  void theLastRegionCanBeCompared() {
    try (OneNode.Client client = node.client()) {
      String last = Long.toString(client.context(new byte[] {(byte) 0xFF}).getRegionId());
      assertThat(Ctl.runOk(withHost("diff", "-r", last, "--to-host", node.store.address())))
          .isEqualTo("no difference\n");
    }
  }

  @Test
  void entriesAndPropertiesOfARegionArePrinted() {
    String id = Long.toString(region);
    Matcher last =
        Pattern.compile("\"last_index\": (\\d+)")
            .matcher(Ctl.runOk(withHost("raft", "region", "-r", id)));
    assertThat(last.find()).isTrue();
    assertThat(Ctl.runOk(withHost("raft", "log", "-r", id, "-i", last.group(1))))
        .startsWith("region id: " + id + "\nlog index: " + last.group(1) + "\nterm: ");
    assertThat(Ctl.run(withHost("raft", "log", "-r", id, "-i", "99999")).err())
        .isEqualTo("rutile: region " + id + " has no Raft log entry 99999\n");
    assertThat(Ctl.runOk(withHost("region-properties", "-r", id)))
        .contains("mvcc.num_rows: ", "mvcc.num_puts: ", "region.start_key: ");
    assertThat(Ctl.runOk(withHost("range-properties", "--start", "", "--end", "")))
        .contains("mvcc.min_ts: 20\n", "mvcc.num_versions: ");
    assertThat(Ctl.run(withHost("range-properties", "--start", "x")).err())
        .contains("x is not valid hexadecimal");
    assertThat(Ctl.runOk(withHost("get-region-read-progress", "-r", id)))
        .startsWith("Region read progress:\n    safe_ts: ");
    assertThat(Ctl.run(withHost("get-region-read-progress", "-r", "99")).err())
        .isEqualTo("rutile: region 99 not found on this store\n");
  }

  @Test
  void mvccRecordsArePrinted() {
    String key = "z" + Ctl.runOk("--encode", "bank").strip();
    String expected =
        "key: "
            + key
            + "\n\tlock cf value: type: Put start_ts: 30 primary: bank ttl: 3000 short_value:"
            + " value\n"
            + "\twrite cf value: type: Put start_ts: 10 commit_ts: 20 short_value: value\n";
    assertThat(Ctl.runOk(withHost("mvcc", "-k", key))).isEqualTo(expected);
    assertThat(Ctl.runOk(withHost("scan", "-f", "zb", "-t", "zc"))).isEqualTo(expected);
    assertThat(
            Ctl.runOk(
                withHost("scan", "-f", "zb", "-t", "zc", "--limit", "1", "--commit-ts", "20")))
        .isEqualTo(
            "key: "
                + key
                + "\n\twrite cf value: type: Put start_ts: 10 commit_ts: 20 short_value: value\n");
  }

  @Test
  void maintenanceCommandsSucceed() {
    assertThat(Ctl.runOk(withHost("compact", "-c", "write", "--bottommost", "force")))
        .isEqualTo(
            "store:\"%s\" compact db:Kv cf:write range:[\"\", \"\") success!\n"
                .formatted(node.store.address()));
    assertThat(Ctl.runOk(withFlag("--pd", node.pd.clientUrl(), "compact-cluster")))
        .contains("store:\"" + node.store.address() + "\"", "success!");
    assertThat(Ctl.runOk(withHost("metrics"))).startsWith("tag:prometheus\n").contains("tikv_");
    assertThat(Ctl.runOk(withHost("modify-tikv-config", "-n", "gc.batch-keys", "-v", "77")))
        .isEqualTo("success\n");
    assertThat(node.config.current().gc().batchKeys()).isEqualTo(77);
    Ctl rejected = Ctl.run(withHost("modify-tikv-config", "-n", "gc.batch-keys", "-v", "none"));
    assertThat(rejected.code()).isEqualTo(1);
    assertThat(rejected.err())
        .startsWith("rutile: " + node.store.address())
        .contains("gc.batch-keys");
  }

  @Test
  void consistencyCheckFailsIfNothingWasCompared() {
    Ctl check = Ctl.run(withHost("consistency-check", "-r", Long.toString(region)));
    assertThat(check.code()).isEqualTo(1);
    assertThat(check.err()).contains("nothing was compared: the region has only one replica");
  }

  @Test
  void splitRegionFindsTheLeaderThroughPd() {
    String[] split = {"split-region", "-r", Long.toString(region), "-k", "m"};
    assertThat(Ctl.runOk(withFlag("--pd", node.pd.clientUrl(), split)))
        .matches("split region " + region + " success, regions: \\d+, \\d+\n");
    assertThat(Ctl.run(split).code()).as("--pd is needed").isEqualTo(2);
  }

  @Test
  void errorNamesAnUnreachableStore() {
    Ctl run = Ctl.run("--host", "127.0.0.1:1", "store");
    assertThat(run.code()).isEqualTo(1);
    assertThat(run.err()).startsWith("rutile: 127.0.0.1:1: connection refused");
    assertThat(Ctl.run("metrics").code()).as("--host is needed").isEqualTo(2);
    assertThat(Ctl.run("--host", "a:1", "--ca-path", "ca", "store").err()).contains("--cert-path");
  }
}
