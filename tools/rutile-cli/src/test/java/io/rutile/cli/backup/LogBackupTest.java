package io.rutile.cli.backup;

import static io.rutile.base.bytes.Bytes.prefixEnd;
import static io.rutile.cli.testing.OneNode.withRetries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.LogArchive;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.cli.CommandRun;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Transaction;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.DataFileGroup;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.Metadata;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeResponse;
import io.rutile.proto.logbackuppb.FlushEvent;
import io.rutile.proto.logbackuppb.FlushNowRequest;
import io.rutile.proto.logbackuppb.FlushResult;
import io.rutile.proto.logbackuppb.GetLastFlushTSOfRegionRequest;
import io.rutile.proto.logbackuppb.LogBackupGrpc;
import io.rutile.proto.logbackuppb.RegionIdentity;
import io.rutile.proto.logbackuppb.SubscribeFlushEventRequest;
import io.rutile.proto.logbackuppb.SubscribeFlushEventResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the state of a log backup that BR and TiDB read from PD, external storage and the store.
 */
class LogBackupTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final String ROOT = "/tidb/br-stream";
  private static final String GLOBAL = ROOT + "/checkpoint/rutile/central_global";

  @TempDir Path directory;

  private OneNode cluster;
  private Path log;

  @BeforeEach
  void start() throws IOException {
    cluster =
        OneNode.start(
            directory.resolve("cluster"),
            Map.of("log-backup.max-flush-interval", "1s", "log-backup.min-ts-interval", "200ms"));
    log = Files.createDirectory(directory.resolve("log"));
    assertThat(run("start", log.toString()).err()).isEmpty();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private CommandRun run(String subcommand, String... arguments) {
    List<String> words = new ArrayList<>(List.of("log-backup", subcommand));
    words.addAll(List.of(arguments));
    words.addAll(List.of("--pd", cluster.endpoint()));
    return CommandRun.of(words.toArray(String[]::new));
  }

  private long put(String key) {
    return withRetries(() -> {
      Transaction transaction = cluster.db().begin();
      transaction.put(Bytes.of(key), Bytes.of(new byte[300]));
      return transaction.commit();
    });
  }

  private List<ByteBuffer> metaValues(String prefix) {
    byte[] first = prefix.getBytes(StandardCharsets.UTF_8);
    return withRetries(() -> PdClient.await(cluster.pdClient().metaGet(first, prefixEnd(first))))
        .stream()
        .map(pair -> pair.getValue().asReadOnlyByteBuffer())
        .toList();
  }

  private long globalCheckpoint() {
    List<ByteBuffer> found = metaValues(GLOBAL);
    return found.isEmpty() ? 0 : found.getFirst().getLong();
  }

  private LogBackupGrpc.LogBackupBlockingStub store() {
    return LogBackupGrpc.newBlockingStub(cluster.channel());
  }

  private FlushResult flushNow() {
    return store().flushNow(FlushNowRequest.getDefaultInstance()).getResults(0);
  }

  @Test
  void checkpointAdvancesEvenWhenIdle() throws IOException {
    long written = put("a");
    await().atMost(TIMEOUT).until(() -> globalCheckpoint() >= written);
    long idle = withRetries(() -> PdClient.await(cluster.pdClient().tso()));
    await().atMost(TIMEOUT).until(() -> globalCheckpoint() >= idle);
    long checkpoint = globalCheckpoint();
    byte[] file = Files.readAllBytes(log.resolve("v1/global_checkpoint/central_global.ts"));
    assertThat(Long.reverseBytes(ByteBuffer.wrap(file).getLong()))
        .isBetween(checkpoint, withRetries(() -> PdClient.await(cluster.pdClient().tso())));
    assertThat(safePoints()).contains("backup-stream-rutile-");

    Iterator<SubscribeFlushEventResponse> flushes =
        store().subscribeFlushEvent(SubscribeFlushEventRequest.getDefaultInstance());
    long before = 0;
    for (int i = 0; i < 3; i++) {
      long minCheckpoint =
          flushes.next().getEventsList().stream()
              .mapToLong(FlushEvent::getCheckpoint)
              .min()
              .orElseThrow();
      assertThat(minCheckpoint).isGreaterThanOrEqualTo(before);
      before = minCheckpoint;
    }

    assertThat(run("stop").err()).isEmpty();
    assertThat(metaValues(ROOT)).isEmpty();
    await().atMost(TIMEOUT).until(() -> !safePoints().contains("backup-stream-rutile-"));
  }

  private String safePoints() {
    Cluster.Flags flags = new Cluster.Flags();
    flags.pd = List.of(cluster.endpoint());
    try (Cluster tool = new Cluster(flags)) {
      return tool.http().getJson("/pd/api/v1/gc/safepoint").toString();
    }
  }

  @Test
  void regionCheckpointRequiresAMatchingEpoch() {
    RegionInfo region =
        withRetries(() -> PdClient.await(cluster.pdClient().getRegion(new byte[0]))).orElseThrow();
    long version = region.region().getRegionEpoch().getVersion();
    await()
        .atMost(TIMEOUT)
        .until(() -> !checkpointError(region.region().getId(), version).hasNotLeader());
    assertThat(checkpointError(region.region().getId(), version + 1).hasEpochNotMatch()).isTrue();
    assertThat(checkpointError(999, version).hasNotLeader()).isTrue();
  }

  private Error checkpointError(long region, long version) {
    return store()
        .getLastFlushTSOfRegion(
            GetLastFlushTSOfRegionRequest.newBuilder()
                .addRegions(RegionIdentity.newBuilder().setId(region).setEpochVersion(version))
                .build())
        .getCheckpoints(0)
        .getErr();
  }

  @Test
  void failedFlushIsRetriedWhenStorageRecovers() throws IOException {
    long before = put("a");
    await().atMost(TIMEOUT).until(() -> globalCheckpoint() >= before);
    Path moved = directory.resolve("away");
    Files.move(log, moved);
    long duringOutage = put("b");
    FlushResult failed = flushNow();
    assertThat(failed.getSuccess()).isFalse();
    assertThat(failed.getErrorMessage()).contains("NotFound");
    assertThat(globalCheckpoint()).isLessThan(duringOutage);
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(run("status").out()).contains("has failed: ", "NotFound"));
    Files.move(moved, log);
    await().atMost(TIMEOUT).until(() -> globalCheckpoint() >= duringOutage);
    assertThat(isLogged("a", before)).isTrue();
    assertThat(isLogged("b", duringOutage)).isTrue();

    // TiDB Operator flushes every store that it restarts, and warns about each failed result.
    assertThat(run("stop").err()).isEmpty();
    await()
        .atMost(TIMEOUT)
        .until(() -> store().flushNow(FlushNowRequest.getDefaultInstance()).getResultsCount() == 0);
  }

  @Test
  @Tag("night")
  void abandonedLockIsResolved() {
    cluster.lock("abandoned".getBytes(StandardCharsets.UTF_8), Duration.ofSeconds(1));
    long later = put("b");
    await().atMost(TIMEOUT).until(() -> globalCheckpoint() >= later);
  }

  @Test
  @Tag("night")
  void statusFailsOnceGcHasPassedTheCheckpoint() throws IOException {
    Files.move(log, directory.resolve("away"));
    long lostTs = put("a");
    Matcher serviceId = Pattern.compile("backup-stream-rutile-\\d+").matcher(safePoints());
    assertThat(serviceId.find()).isTrue();
    assertThat(PdClient.await(cluster.pdClient().updateGcSafePoint(lostTs))).isLessThan(lostTs);
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          PdClient.await(cluster.pdClient().updateServiceGcSafePoint(serviceId.group(), 0, 0));
          return PdClient.await(cluster.pdClient().updateGcSafePoint(lostTs)) == lostTs;
        });
    cluster.splitAt("m");

    await().atMost(TIMEOUT).until(() -> run("status").exitCode() == 1);
    assertThat(run("status").out())
        .contains("paused because of an error", "GC safe point " + lostTs);
  }

  @Test
  void rangeDeletionsAreGapsUnlessTidbDropsATable() {
    TikvGrpc.TikvBlockingStub tikv = TikvGrpc.newBlockingStub(cluster.channel());
    for (String prefix : List.of("t\u0080", "user")) {
      UnsafeDestroyRangeRequest.Builder request =
          UnsafeDestroyRangeRequest.newBuilder()
              .setStartKey(ByteString.copyFrom(prefix + 1, StandardCharsets.ISO_8859_1))
              .setEndKey(ByteString.copyFrom(prefix + 2, StandardCharsets.ISO_8859_1));
      assertThat(tikv.unsafeDestroyRange(request.build()))
          .isEqualTo(UnsafeDestroyRangeResponse.getDefaultInstance());
    }
    long after = put("a");
    await().atMost(TIMEOUT).until(() -> globalCheckpoint() >= after);

    assertThat(run("truncate", "--until", Long.toString(after)).out())
        .contains("truncated until", Long.toString(after));
    try (ObjectStorage storage = Storages.open(StorageUrl.parse(log.toString(), Map.of()))) {
      assertThat(LogArchive.open(storage).gaps(0, after))
          .extracting(gap -> KeyCodec.decode(gap.range().start()))
          // The first scan may have run after the deletion, and added a gap back to the start.
          .containsOnly("user1".getBytes(StandardCharsets.UTF_8));
    }
  }

  /**
   * Whether the log's metadata lists a file that covers this version. Also asserts that the data
   * files exist.
   */
  private boolean isLogged(String key, long commitTs) throws IOException {
    byte[] version = KeyCodec.encode(key.getBytes(StandardCharsets.UTF_8), commitTs);
    List<Path> metadataFiles;
    try (Stream<Path> files = Files.list(log.resolve("v1/backupmeta"))) {
      metadataFiles = files.toList();
    }
    for (Path metadataFile : metadataFiles) {
      for (DataFileGroup group :
          Metadata.parseFrom(Files.readAllBytes(metadataFile)).getFileGroupsList()) {
        assertThat(log.resolve(group.getPath())).exists();
        for (DataFileInfo file : group.getDataFilesInfoList()) {
          if (file.getCf().equals("write")
              && Arrays.compareUnsigned(file.getStartKey().toByteArray(), version) <= 0
              && Arrays.compareUnsigned(version, file.getEndKey().toByteArray()) <= 0
              && file.getMinTs() <= commitTs
              && commitTs <= file.getMaxTs()) {
            return true;
          }
        }
      }
    }
    return false;
  }
}
