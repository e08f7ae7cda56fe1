package io.rutile.verify.server;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.testing.OneNode;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code tikv-ctl flashback}. Keys that start with a, t and z are in different regions. */
class FlashbackCommandTest {
  @TempDir static Path directory;
  private static OneNode node;
  private static OneNode.Client client;

  @BeforeAll
  static void start() {
    node = OneNode.start(directory, Map.of());
    client = node.client();
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
    assertThat(node.fatalErrors).isEmpty();
  }

  @Test
  void onlyTheListedRegionsAreFlashedBack() {
    List<String> keys = List.of("a1", "t1", "z1");
    keys.forEach(key -> put(key, "old"));
    long version = now();
    keys.forEach(key -> put(key, "new"));
    long first = context("a1").getRegionId();
    long last = context("z1").getRegionId();
    assertThat(flashback(version, "-r", last + "," + first).out().lines())
        .containsExactly(
            "region " + first + " flashed back to " + version,
            "region " + last + " flashed back to " + version);
    assertThat(keys).map(FlashbackCommandTest::get).containsExactly("old", "new", "old");
  }

  @Test
  void flashbackKeepsLockedSecondariesOfACommittedTransaction() {
    long startTs = now();
    prewrite("a2", "kept", "a2", startTs);
    prewrite("z2", "kept", "a2", startTs);
    commit("a2", startTs);
    prewrite("t2", "running", "t2", now());
    assertThat(flashback(now()).err()).isEmpty();
    assertThat(List.of("a2", "t2", "z2"))
        .map(FlashbackCommandTest::get)
        .containsExactly("kept", "", "kept");
  }

  @Test
  void resumedRunKeepsItsRangesAndWorksWithThePrimaryInFlashback() {
    List<String> keys = List.of("a3", "t3", "z3");
    keys.forEach(key -> put(key, "old"));
    long version = now();
    put("z3", "new");
    long startTs = now();
    prewrite("a3", "new", "a3", startTs);
    prewrite("t3", "new", "a3", startTs);
    commit("a3", startTs);
    // Region 999 had the keys below z, and has since been merged.
    simulateInterruptedRun(version, "-r 999", false, "-7A00000000000000F8", "a3");
    assertThat(flashback(version).err())
        .contains("resume it with: flashback -v " + version + " -r 999");
    assertThat(flashback(now(), "-r", "999").err()).contains("another flashback is unfinished");
    assertThat(flashback(version, "-r", "999").err()).isEmpty();
    assertThat(keys).map(FlashbackCommandTest::get).containsExactly("old", "old", "new");
  }

  @Test
  void resumedRunSkipsRegionsThatAlreadyFinished() {
    long version = now();
    put("z5", "bad");
    simulateInterruptedRun(version, "", true, "-", "z5");
    put("a5", "since");
    long duringFlashbackTs = now();
    assertThat(flashback(version).err()).isEmpty();
    assertThat(get("z5", duringFlashbackTs)).as("it keeps its commit ts").isEmpty();
    assertThat(List.of("a5", "z5")).map(FlashbackCommandTest::get).containsExactly("since", "");
  }

  @Test
  void interruptedRunIsAbandonedOnceGcPassesItsVersion() {
    long version = now();
    put("z6", "kept");
    simulateInterruptedRun(version, "", true, "-", "z6");
    client.pdClient.updateGcSafePoint(now()).join();
    assertThat(flashback(version).err()).contains("GC has overtaken");
    assertThat(flashback(now()).err()).isEmpty();
    assertThat(get("z6")).isEqualTo("kept");
  }

  @Test
  void aRunThatDiedInItsLastRegionDoesNotAffectLaterOnes() {
    long first = now();
    simulateInterruptedRun(first, "", true, "-");
    put("a8", "since");
    assertThat(flashback(first).err()).contains("has already finished");
    simulateInterruptedRun(first, "", true, "-");
    long second = now();
    put("a8", "bad");
    assertThat(flashback(second).err()).isEmpty();
    assertThat(get("a8")).isEqualTo("since");
  }

  @Test
  void twoRangesThatNowShareARegionAreBothFlashedBack() {
    List<String> keys = List.of("b7", "c7", "d7");
    long version = now();
    keys.forEach(key -> put(key, "new"));
    simulateInterruptedRun(version, "-r 998,999", false, "62-63\n64-65\n7A-", "z7");
    assertThat(flashback(version, "-r", "998,999").err()).isEmpty();
    assertThat(keys).map(FlashbackCommandTest::get).containsExactly("", "new", "");
  }

  /**
   * Leaves the state that an interrupted run would: its record in PD, and the regions of the given
   * keys in the flashback state.
   */
  private static void simulateInterruptedRun(
      long version, String flags, boolean prepared, String ranges, String... preparedKeys) {
    long startTs = now();
    for (String key : preparedKeys) {
      var prepare =
          PrepareFlashbackToVersionRequest.newBuilder()
              .setContext(context(key))
              .setStartKey(copyFromUtf8(key.substring(0, 1)))
              .setStartTs(startTs)
              .setVersion(version);
      assertThat(client.tikv().kvPrepareFlashbackToVersion(prepare.build()).toString()).isEmpty();
    }
    String job =
        String.join("\n", "" + version, flags, "" + startTs, prepared ? "" + now() : "0", ranges);
    client.pdClient.metaPut("/rutile/flashback/v1".getBytes(UTF_8), job.getBytes(UTF_8)).join();
  }

  @Test
  void aTimestampThatGcHasPassedIsRejected() {
    put("a4", "old");
    long version = now();
    put("a4", "new");
    client.pdClient.updateGcSafePoint(now()).join();
    assertThat(flashback(version).err()).contains("GC safe point", "has passed");
    assertThat(get("a4")).isEqualTo("new");
    assertThat(client.pdClient.gcStates().join().toString()).doesNotContain("rutile-flashback");
  }

  @Test
  void aFutureTimestampIsRejected() {
    assertThat(
            Ctl.run("--pd", node.pd.clientUrl(), "reset-to-version", "-v", "" + Long.MAX_VALUE)
                .err())
        .contains("is in the future");
  }

  private static Ctl flashback(long version, String... flags) {
    Stream<String> command =
        Stream.of("--pd", node.pd.clientUrl(), "flashback", "-v", "" + version);
    return Ctl.run(Stream.concat(command, Stream.of(flags)).toArray(String[]::new));
  }

  private static long now() {
    return client.pdClient.tso().join();
  }

  private static Context context(String key) {
    return client.context(key.getBytes(UTF_8));
  }

  private static String get(String key) {
    return get(key, now());
  }

  private static String get(String key, long timestamp) {
    GetResponse response =
        client
            .tikv()
            .kvGet(
                GetRequest.newBuilder()
                    .setContext(context(key))
                    .setKey(copyFromUtf8(key))
                    .setVersion(timestamp)
                    .build());
    assertThat(response.hasError() || response.hasRegionError()).as("%s", response).isFalse();
    return response.getValue().toStringUtf8();
  }

  private static void put(String key, String value) {
    long startTs = now();
    prewrite(key, value, key, startTs);
    commit(key, startTs);
  }

  private static void prewrite(String key, String value, String primary, long startTs) {
    PrewriteRequest request =
        PrewriteRequest.newBuilder()
            .setContext(context(key))
            .setStartVersion(startTs)
            .setLockTtl(600_000)
            .setPrimaryLock(copyFromUtf8(primary))
            .addMutations(
                Mutation.newBuilder()
                    .setOp(Op.Put)
                    .setKey(copyFromUtf8(key))
                    .setValue(copyFromUtf8(value)))
            .build();
    assertThat(client.tikv().kvPrewrite(request).getErrorsList()).isEmpty();
  }

  private static void commit(String key, long startTs) {
    CommitRequest request =
        CommitRequest.newBuilder()
            .setContext(context(key))
            .setStartVersion(startTs)
            .setCommitVersion(now())
            .addKeys(copyFromUtf8(key))
            .build();
    assertThat(client.tikv().kvCommit(request).hasError()).isFalse();
  }
}
