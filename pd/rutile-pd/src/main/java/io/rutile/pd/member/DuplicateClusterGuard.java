package io.rutile.pd.member;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.LogThrottle;
import io.rutile.base.file.Directories;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.RaftMetaStore;
import io.rutile.pd.meta.MetaPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a duplicate cluster that was created by accident. If the first member of a cluster that
 * grew by joins restarts on an empty volume, it creates a new cluster, and notices only when the
 * other members connect to it.
 *
 * <p>An unrelated cluster may list the same name and peer URL. So the member stops only if this
 * process created its cluster from scratch, and that cluster has no store and no other member.
 * Otherwise it logs a warning. Keys written by etcd clients are no evidence that the new cluster is
 * intended, since clients of the original cluster also write to it.
 *
 * <p>A marker file keeps the member from starting again. It is needed because the other members
 * stop connecting once an administrator removes this member from their cluster, and a member with
 * data ignores {@code --join}. The file is named after the member ID, so it does not affect a
 * member whose files are restored into the same directory.
 *
 * <p>Thread-safe.
 */
public final class DuplicateClusterGuard {
  private static final Logger LOG = LoggerFactory.getLogger(DuplicateClusterGuard.class);

  private final Path directory;
  private final Path marker;
  private final boolean createdCluster;
  private final LogThrottle warnings;
  private volatile boolean stopping;

  /** {@code createdCluster} is true if this process is creating a cluster without imported data. */
  public DuplicateClusterGuard(Path directory, long memberId, boolean createdCluster, Clock clock) {
    this.directory = directory;
    this.marker = directory.resolve("second-cluster-" + Long.toHexString(memberId));
    this.createdCluster = createdCluster;
    this.warnings = new LogThrottle(clock, Duration.ofMinutes(1));
  }

  /**
   * @throws MetaStoreException MEMBER if an earlier run left the marker file
   */
  public void requireNoMarker() {
    if (Directories.mayExist(marker)) {
      throw new MetaStoreException(
          MetaStoreException.Kind.MEMBER,
          MetaStoreException.dataLost(directory).getMessage()
              + ". If you meant to create a new cluster, delete "
              + marker);
    }
  }

  /** Handles a peer message from another cluster that lists this member. Never blocks. */
  public void onListedByOtherCluster(RaftMetaStore store, long clusterId, String senderUrl) {
    if (warnings.record() > 0) {
      LOG.atWarn()
          .addKeyValue("sender", senderUrl)
          .log(
              "another PD cluster lists a member with this name and peer URL; if this member"
                  + " belongs to that cluster, stop it and restore its data directory");
    }
    boolean bootstrapped = new MetaKv(store).get(new MetaPaths(clusterId).cluster()) != null;
    if (createdCluster && !bootstrapped && store.members().size() == 1) {
      stopping = true;
      store.reportDataLost();
    }
  }

  /**
   * Creates the marker file if this guard stopped the store. Call it after the store has stopped
   * and before the process exits. Blocks.
   */
  public void onStopped() {
    if (!stopping) {
      return;
    }
    try {
      Files.createFile(marker);
      Directories.force(directory);
    } catch (IOException e) {
      LOG.error("failed to create {}; do not restart the member on this directory", marker, e);
    }
  }
}
