package io.rutile.cli.backup;

import static io.rutile.cli.testing.OneNode.withRetries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.common.StorageSharedKeyCredential;
import io.rutile.backup.log.LogArchive;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.base.testing.Emulator;
import io.rutile.cli.CommandRun;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Transaction;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the backup, restore and PITR commands against the GCS and Azure emulators. */
@Tag("night")
class CloudBackupTest {
  private static final Map<String, String> QUICK_LOG =
      Map.of("log-backup.max-flush-interval", "1s", "log-backup.min-ts-interval", "200ms");

  @TempDir Path directory;

  @Test
  void onGcs() throws Exception {
    try (Emulator gcs = Emulator.gcs(directory)) {
      gcs.send("POST", "/storage/v1/b", "{\"name\": \"backups\"}");
      backUpAndRestore(prefix -> "gcs://backups/" + prefix + "?endpoint=" + gcs.url());
    }
  }

  @Test
  void onAzure() throws Exception {
    try (Emulator azurite = Emulator.azurite(directory)) {
      String endpoint = azurite.url() + "/" + Emulator.AZURE_ACCOUNT;
      new BlobServiceClientBuilder()
          .endpoint(endpoint)
          .credential(new StorageSharedKeyCredential(Emulator.AZURE_ACCOUNT, Emulator.AZURE_KEY))
          .serviceVersion(BlobServiceVersion.V2023_11_03)
          .buildClient()
          .createBlobContainer("backups");
      String options =
          "?endpoint=%s&account-name=%s&account-key=%s"
              .formatted(endpoint, Emulator.AZURE_ACCOUNT, Emulator.AZURE_KEY);
      backUpAndRestore(prefix -> "azure://backups/" + prefix + options);
    }
  }

  private void backUpAndRestore(UnaryOperator<String> location) {
    String full = location.apply("full");
    String log = location.apply("log");
    List<KeyValue> backedUp;
    List<KeyValue> logged;
    long loggedTs;
    try (OneNode source = OneNode.start(directory.resolve("source"), QUICK_LOG);
        ObjectStorage objects = Storages.open(StorageUrl.parse(log, Map.of()))) {
      source.splitAt("key-5");
      write(source, "backed up");
      run("log-backup", "start", log, "--pd", source.endpoint());
      run("backup", full, "--pd", source.endpoint());
      backedUp = contents(source);
      loggedTs = write(source, "logged");
      logged = contents(source);
      long lastTs = write(source, "too late");
      await()
          .atMost(Duration.ofMinutes(5))
          .until(() -> LogArchive.open(objects).checkpoint() >= lastTs);
    }

    run("backup", "verify", full);
    try (OneNode target = OneNode.start(directory.resolve("restored"), Map.of())) {
      run("restore", full, "--pd", target.endpoint());
      assertThat(contents(target)).isEqualTo(backedUp);
    }
    try (OneNode target = OneNode.start(directory.resolve("recovered"), Map.of())) {
      run(
          "restore",
          full,
          "--log",
          log,
          "--to",
          Long.toString(loggedTs),
          "--pd",
          target.endpoint());
      assertThat(contents(target)).isEqualTo(logged).isNotEqualTo(backedUp);
    }
  }

  private static void run(String... arguments) {
    CommandRun run = CommandRun.of(arguments);
    assertThat(run.exitCode()).as(run.err()).isZero();
  }

  private static long write(OneNode cluster, String value) {
    return withRetries(() -> {
      try (Transaction txn = cluster.db().begin()) {
        for (int i = 0; i < 100; i++) {
          txn.put(Bytes.of("key-" + i), Bytes.of(value.repeat(i + 1)));
        }
        return txn.commit();
      }
    });
  }

  private static List<KeyValue> contents(OneNode cluster) {
    return withRetries(() -> cluster.db().snapshot().scan(Range.all()).toList());
  }
}
