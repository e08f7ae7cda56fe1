package io.rutile.pd.member;

import io.rutile.meta.MetaStoreException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Manages {@code member/wal} in PD's data directory, where TiKV's PD keeps etcd's log. TiDB
 * Operator treats a pod without that directory as a new member, and does not start it until the
 * discovery service has told it which cluster to join.
 */
public final class EtcdLayout {
  private static final String LOG = "member/wal";

  private EtcdLayout() {}

  /** Creates the directory, which stays empty. Call it once the member can restart by itself. */
  public static void markAsMember(Path dataDirectory) {
    try {
      Files.createDirectories(dataDirectory.resolve(LOG));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Checks for etcd's log before a cluster is created. Swapping the binary or the image of a
   * running TiKV cluster would otherwise replace its PD with an empty one.
   *
   * @throws MetaStoreException MEMBER if the directory holds the data of TiKV's PD
   */
  public static void requireNoLog(Path dataDirectory) {
    Path log = dataDirectory.resolve(LOG);
    if (!Files.isDirectory(log)) {
      return;
    }
    try (DirectoryStream<Path> segments = Files.newDirectoryStream(log, "*.wal")) {
      if (segments.iterator().hasNext()) {
        throw new MetaStoreException(
            MetaStoreException.Kind.MEMBER,
            dataDirectory
                + " holds the data of TiKV's PD, which Rutile cannot open: migrate with"
                + " --take-over, or use an empty directory for a new cluster");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
