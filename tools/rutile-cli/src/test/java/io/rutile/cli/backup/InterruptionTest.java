package io.rutile.cli.backup;

import static io.rutile.cli.testing.OneNode.withRetries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.cli.CommandRun;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Transaction;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that rerunning the command resumes an interrupted backup or restore. */
class InterruptionTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  @TempDir Path directory;

  private static void put(OneNode cluster, String key, String value) {
    long unused =
        withRetries(() -> {
          Transaction transaction = cluster.db().begin();
          transaction.put(Bytes.of(key), Bytes.of(value));
          return transaction.commit();
        });
  }

  private static String get(OneNode cluster, String key) {
    return withRetries(() -> cluster.db().snapshot().get(Bytes.of(key))).orElseThrow().toUtf8();
  }

  private static CommandRun run(OneNode cluster, String command, Object... arguments) {
    List<String> words = new ArrayList<>(List.of(command, "--pd", cluster.endpoint()));
    Stream.of(arguments).map(Object::toString).forEach(words::add);
    return CommandRun.of(words.toArray(String[]::new));
  }

  private static BackupMeta read(Path location, String name) throws IOException {
    return BackupMeta.parseFrom(Files.readAllBytes(location.resolve(name)));
  }

  private static boolean isPartlyDone(Path location) throws IOException {
    return Files.exists(location.resolve("checkpoints/backup"))
        && !files(read(location, "checkpoints/backup")).isEmpty();
  }

  private static List<File> files(BackupMeta progress) {
    return progress.getRangesList().stream()
        .flatMap(range -> range.getFilesList().stream())
        .toList();
  }

  /**
   * Interrupts a backup while it waits for a lock in the second of two regions.
   *
   * @param copyAtKill the path that receives a copy of the backup directory, as a killed process
   *     would have left it
   */
  private void interruptBackup(OneNode source, Path location, Path copyAtKill) throws Exception {
    long lock = source.lock(Bytes.of("z").toByteArray());
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<CommandRun> backup = thread.submit(() -> run(source, "backup", location));
      try {
        await().atMost(TIMEOUT).until(() -> backup.isDone() || isPartlyDone(location));
        copy(location, copyAtKill);
      } finally {
        thread.shutdownNow();
      }
      assertThat(backup.get().exitCode()).isNotZero();
    }
    source.rollBack(Bytes.of("z").toByteArray(), lock);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }

  /**
   * Earlier releases listed every file twice in a checkpoint: in its range and at the top level.
   */
  private static void convertToOldCheckpointFormat(Path location) throws IOException {
    BackupMeta.Builder progress = read(location, "checkpoints/backup").toBuilder();
    progress.addAllFiles(files(progress.build()));
    Files.write(location.resolve("checkpoints/backup"), progress.build().toByteArray());
  }

  @Test
  void interruptedBackupResumesAndKeepsFinishedFiles() throws Exception {
    Path location = Files.createDirectory(directory.resolve("half"));
    Path oldFormat = directory.resolve("earlier");
    Path incremental = Files.createDirectory(directory.resolve("later"));
    try (OneNode source = OneNode.start(directory.resolve("source"), Map.of())) {
      put(source, "a", "1");
      put(source, "z", "2");
      source.splitAt("m");
      interruptBackup(source, location, oldFormat);
      convertToOldCheckpointFormat(oldFormat);
      BackupMeta checkpoint = read(location, "checkpoints/backup");
      put(source, "a", "later");
      put(source, "z", "later");
      for (Path backupDir : List.of(location, oldFormat)) {
        assertThat(run(source, "backup", backupDir).err()).isEmpty();
        BackupMeta meta = read(backupDir, "backupmeta");
        assertThat(meta.getEndVersion()).isEqualTo(checkpoint.getEndVersion());
        assertThat(meta.getFilesList())
            .hasSize(2)
            .doesNotHaveDuplicates()
            .containsAll(files(checkpoint));
        assertThat(CommandRun.of("backup", "verify", backupDir.toString()).out())
            .contains("2 files verified");
      }
      assertThat(run(source, "backup", incremental, "--since", location).err()).isEmpty();
    }
    try (OneNode target = OneNode.start(directory.resolve("target"), Map.of())) {
      for (Path incomplete : List.of(location, incremental)) {
        Path file =
            incomplete.resolve(read(incomplete, "backupmeta").getFilesList().getLast().getName());
        Path moved = directory.resolve("away");
        Files.move(file, moved);
        assertThat(run(target, "restore", location, incremental).err()).contains("is missing");
        Files.move(moved, file);
      }
      assertThat(run(target, "restore", location, incremental).err()).isEmpty();
      assertThat(get(target, "a")).isEqualTo("later");
      assertThat(get(target, "z")).isEqualTo("later");
      assertThat(run(target, "restore", location, incremental).err())
          .contains("the cluster has data in the range of the backup");
    }
  }
}
