package io.rutile.server.identity;

import io.rutile.base.file.MarkFile;
import io.rutile.base.text.Texts;
import io.rutile.store.StoreIdentityException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Checks that a store's directories belong together, since each may be a mount point with an older
 * copy of the directory. Every successful start writes a stamp, which is a file with the store ID
 * and an increasing start number, to all directories, and to the data directory last. If a
 * directory's number is lower than the data directory's, the store did not last run with that
 * directory.
 *
 * <p>{@link DiskGeneration} covers the data directory itself. The stamps are separate from the
 * generation so that they stay valid across a downgrade. Used by the thread that starts the store.
 */
public final class StartStamps {
  public static final String NAME = "last-start";

  private record Stamp(long clusterId, long storeId, long start) {}

  private final Path dataDirectory;
  private final List<Path> otherDirectories;
  private final long clusterId;
  private final long storeId;

  public StartStamps(
      Path dataDirectory, List<Path> otherDirectories, long clusterId, long storeId) {
    this.dataDirectory = dataDirectory;
    this.otherDirectories = otherDirectories;
    this.clusterId = clusterId;
    this.storeId = storeId;
  }

  /**
   * Returns whether the stamps prove that this store last ran with these directories.
   *
   * @throws StoreIdentityException if they prove the opposite
   */
  public boolean check() throws IOException {
    Stamp last = read(dataDirectory).filter(this::isOwn).orElse(null);
    if (last == null) {
      return false;
    }
    boolean verified = true;
    for (Path directory : otherDirectories) {
      Optional<Stamp> found = read(directory);
      if (found.isEmpty() && Files.exists(directory.resolve(NAME))) {
        verified = false; // The stamp is corrupt.
      } else if (found.filter(stamp -> isOwn(stamp) && stamp.start >= last.start).isEmpty()) {
        throw new StoreIdentityException(
            Texts.format(
                "%s is not the directory that store %d last ran with: mount or restore the right one, and"
                    + " check raft-engine.dir. If it is lost and the other stores are serving, run `rutile pd-ctl store"
                    + " delete %d --force` and start with empty directories. If all other stores are lost too,"
                    + " first give them up with `rutile pd-ctl unsafe remove-failed-stores`, and only then delete %s",
                directory, storeId, storeId, dataDirectory.resolve(NAME)));
      }
    }
    return verified;
  }

  /**
   * Returns the ID of the store that last ran here if it was a different store of this cluster, and
   * otherwise 0.
   */
  public long predecessorId() throws IOException {
    return read(dataDirectory)
        .filter(stamp -> stamp.clusterId == clusterId && stamp.storeId != storeId)
        .map(Stamp::storeId)
        .orElse(0L);
  }

  /** Writes the next stamp to all directories. Call it once the store has loaded its peers. */
  public void advance() throws IOException {
    long next = read(dataDirectory).map(Stamp::start).orElse(0L) + 1;
    for (Path directory : otherDirectories) {
      next = Math.max(next, read(directory).map(Stamp::start).orElse(0L) + 1);
    }
    for (Path directory : otherDirectories) {
      MarkFile.writeSynced(directory.resolve(NAME), clusterId, storeId, next);
    }
    MarkFile.writeSynced(dataDirectory.resolve(NAME), clusterId, storeId, next);
  }

  private boolean isOwn(Stamp stamp) {
    return stamp.clusterId == clusterId && stamp.storeId == storeId;
  }

  private static Optional<Stamp> read(Path directory) throws IOException {
    return MarkFile.read(directory.resolve(NAME), 3).map(n -> new Stamp(n[0], n[1], n[2]));
  }
}
