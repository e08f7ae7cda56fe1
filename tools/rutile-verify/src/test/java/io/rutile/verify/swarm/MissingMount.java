package io.rutile.verify.swarm;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.file.Directories;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * A store starts while one of its directories is not mounted. The mount point is empty, or holds
 * the Raft log as it was before it moved to its own disk. The store must refuse to start, and run
 * again once the directory is back.
 */
final class MissingMount implements Fault {
  private final Testbed bed;
  private final Server store;
  private final boolean hasOldCopy;
  private final Path mountPoint;
  private final Path hiddenDirectory;
  private final Path unmounted;
  private boolean mounted = true;

  MissingMount(Testbed bed, Server store, SplittableRandom random) {
    this.bed = bed;
    this.store = store;
    hasOldCopy = random.nextBoolean();
    mountPoint = store.data().resolve(hasOldCopy || random.nextBoolean() ? "raft-engine" : "db");
    hiddenDirectory = store.home.resolve("underneath");
    unmounted = store.home.resolve("unmounted");
  }

  @Override
  public void prepare() throws IOException {
    Files.createDirectory(hiddenDirectory);
    if (!hasOldCopy) {
      return;
    }
    bed.supervisor().stop(store);
    try (DirectoryStream<Path> files = Files.newDirectoryStream(mountPoint)) {
      for (Path file : files) {
        Files.copy(file, hiddenDirectory.resolve(file.getFileName()));
      }
    }
    store.start();
    bed.supervisor().await(store + " serves", () -> bed.admin().isReady(store));
    // The fault model excludes a copy from the store's latest generation, so wait for the
    // generation file to advance.
    Set<String> generations = new HashSet<>();
    bed.supervisor()
        .await(
            "the copy is out of date",
            () -> {
              generations.add(Files.readString(store.data().resolve("generation"), ISO_8859_1));
              return generations.size() > 2;
            });
  }

  @Override
  public void inject() throws IOException {
    store.kill();
    Files.move(mountPoint, unmounted);
    Files.move(hiddenDirectory, mountPoint);
    mounted = false;
    bed.supervisor().log(mountPoint + (hasOldCopy ? " is an old copy" : " is empty"));
    store.exitPolicy = log -> Server.exitReason(log).isPresent();
    store.start();
  }

  /**
   * The store may need PD to decide whether to exit, so the directory is put back only after the
   * other faults have healed.
   */
  @Override
  public boolean finish() throws IOException {
    if (!mounted) {
      assertThat(bed.admin().isReady(store))
          .as("%s serves without %s", store, mountPoint)
          .isFalse();
      if (!store.isStarted()) {
        Directories.delete(mountPoint);
        Files.move(unmounted, mountPoint);
        mounted = true;
        store.exitPolicy = Server.ExitPolicy.NEVER;
        store.start();
      }
    }
    return mounted;
  }
}
