package io.rutile.cli.backup;

import static io.rutile.cli.testing.OneNode.withRetries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.GrpcClusterClient;
import io.rutile.backup.coordinator.RestoreCoordinator;
import io.rutile.backup.coordinator.RestoreSpec;
import io.rutile.backup.log.LogArchive;
import io.rutile.backup.log.PdLogMetaStore;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.cli.CommandRun;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restored keys are found under their keyspace's name, and under no other. */
@Tag("night")
class KeyspaceRestoreTest {
  private static final Map<String, String> V2 =
      Map.of(
          "storage.api-version", "2",
          "storage.enable-ttl", "true",
          "log-backup.max-flush-interval", "1s",
          "log-backup.min-ts-interval", "200ms");

  @TempDir Path directory;

  private static CommandRun run(OneNode cluster, Object... words) {
    return CommandRun.of(
        Stream.concat(Stream.of(words), Stream.of("--pd", cluster.endpoint()))
            .map(Object::toString)
            .toArray(String[]::new));
  }

  private static String runSuccessfully(OneNode cluster, Object... words) {
    CommandRun run = run(cluster, words);
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run.out();
  }

  private static CommandRun create(OneNode cluster, String... words) {
    return CommandRun.of(
        Stream.concat(
                Stream.of("pd-ctl", "-u", cluster.endpoint(), "keyspace", "create"),
                Stream.of(words))
            .toArray(String[]::new));
  }

  private static Rutile connect(OneNode cluster, String keyspace) {
    ClientOptions options =
        ClientOptions.DEFAULT.withKeyspace(keyspace).withConnectTimeout(Duration.ofMinutes(2));
    return Rutile.connect(cluster.endpoint(), options);
  }

  private static void writeOwner(OneNode cluster, String keyspace) {
    try (Rutile db = connect(cluster, keyspace)) {
      long unused =
          withRetries(() -> {
            Transaction transaction = db.begin();
            transaction.put(Bytes.of("owner"), Bytes.of(keyspace));
            return transaction.commit();
          });
    }
  }

  private static void populate(OneNode cluster, String... keyspaces) {
    for (String keyspace : keyspaces) {
      assertThat(create(cluster, keyspace).exitCode()).isZero();
    }
    for (String keyspace : keyspaces) {
      writeOwner(cluster, keyspace);
    }
  }

  private static List<String> keyspaces(OneNode cluster) {
    return withRetries(() -> new PdLogMetaStore(cluster.pdClient()).keyspaces()).stream()
        .map(keyspace -> keyspace.getId() + " " + keyspace.getName())
        .toList();
  }

  /**
   * Restores through a PD API that cannot reserve a keyspace ID, like that of TiKV's PD and of
   * releases up to 0.5.0. Returns the warnings.
   */
  private static List<String> restoreWithoutReserving(OneNode cluster, Path backup) {
    RestoreSpec spec =
        new RestoreSpec(
            List.of(StorageUrl.parse(backup.toString(), Map.of())),
            CipherInfo.getDefaultInstance(),
            Optional.empty(),
            1,
            true);
    GrpcClusterClient.PdHttpApi http =
        (_, path, _) -> {
          if (path.endsWith("/reserve")) {
            throw new BackupException("[404] not found");
          }
        };
    try (ChannelPool channels = new ChannelPool(ChannelOptions.of(null))) {
      GrpcClusterClient client = new GrpcClusterClient(channels, cluster.pdClient(), http);
      return new RestoreCoordinator(client, ProgressBars.newContext()).run(spec).warnings();
    }
  }

  @Test
  void keyspaceNamesAreRestoredWithTheirIds() throws IOException {
    Path log = directory.resolve("log");
    Path shop = directory.resolve("shop");
    Path billing = directory.resolve("billing");
    Path conflicting = directory.resolve("clashing");
    Path old = directory.resolve("old");
    Path rest = directory.resolve("rest");
    try (OneNode source = OneNode.start(directory.resolve("source"), V2)) {
      populate(source, "shop", "billing", "mail", "old");
      runSuccessfully(source, "log-backup", "start", log);
      assertThat(runSuccessfully(source, "backup", shop, "--keyspace", "shop"))
          .contains("1 keys", "--raw");
      runSuccessfully(source, "backup", billing, "--keyspace", "billing");
      runSuccessfully(source, "backup", conflicting, "--keyspace", "mail");
      runSuccessfully(source, "backup", old, "--keyspace", "old");
      runSuccessfully(source, "backup", rest, "--start", "78000005");
      assertThat(run(source, "backup", directory.resolve("no"), "--keyspace", "no").err())
          .contains("does not exist");
      assertThat(create(source, "late", "--id=9").exitCode()).isZero();
      writeOwner(source, "late");
      long last = withRetries(() -> PdClient.await(source.pdClient().tso()));
      try (ObjectStorage storage = Storages.open(StorageUrl.parse(log.toString(), Map.of()))) {
        await()
            .atMost(Duration.ofMinutes(5))
            .until(() -> LogArchive.open(storage).checkpoint() >= last);
      }
    }
    // Releases up to 0.5.0 did not write this file.
    Files.delete(billing.resolve("rutile/keyspaces"));
    Files.delete(old.resolve("rutile/keyspaces"));

    try (OneNode target = OneNode.start(directory.resolve("target"), V2)) {
      assertThat(restoreWithoutReserving(target, old))
          .singleElement()
          .asString()
          .contains("keyspace 4", "did not reserve");
      assertThat(runSuccessfully(target, "restore", billing))
          .contains("keyspace create NAME --id=2");
      assertThat(create(target, "new").exitCode()).isZero();
      assertThat(create(target, "billing", "--id=3").exitCode()).isOne();
      assertThat(create(target, "billing", "--id=2").exitCode()).isZero();
      assertThat(run(target, "restore", conflicting).err())
          .contains("keyspace mail with ID 3", "keyspace new with ID 3");
      assertThat(runSuccessfully(target, "restore", shop)).doesNotContain("warning");
      assertThat(runSuccessfully(target, "restore", rest, "--log", log)).doesNotContain("warning");
      assertThat(create(target, "next").exitCode()).isZero();

      assertThat(keyspaces(target))
          .containsExactly("0 DEFAULT", "1 shop", "2 billing", "3 new", "9 late", "10 next");
      for (String keyspace : List.of("shop", "billing", "late")) {
        try (Rutile db = connect(target, keyspace)) {
          assertThat(withRetries(() -> db.snapshot().get(Bytes.of("owner"))))
              .contains(Bytes.of(keyspace));
        }
      }
    }
  }
}
