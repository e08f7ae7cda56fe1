package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.base.thread.Fatal;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.server.identity.ClientPdKeys;
import io.rutile.server.identity.ClusterApiVersion;
import io.rutile.server.identity.DiskGeneration;
import io.rutile.server.identity.GenerationFile;
import io.rutile.server.identity.PdKeys;
import io.rutile.store.StoreIdentityException;
import io.rutile.store.peer.OutdatedDataException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a store's API version and data directory at startup, and then keeps incrementing its
 * {@link DiskGeneration}, the counter that reveals old copies of the directory. Startup waits while
 * PD is unavailable, but skips a check that PD rejects or does not support. Used by the thread that
 * starts and stops the store.
 */
final class IdentityChecks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IdentityChecks.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private interface Check {
    void run() throws IOException;
  }

  private final PdKeys pd;
  private final Path directory;
  private final Clock clock;
  private final Fatal fatal;
  private @Nullable PeriodicTask generationTask;
  private volatile @Nullable GenerationFile file;

  IdentityChecks(PdClient pd, Path directory, Clock clock, Fatal fatal) {
    this.pd = new ClientPdKeys(pd);
    this.directory = directory;
    this.clock = clock;
    this.fatal = fatal;
  }

  /**
   * Checks that this store's API version matches the cluster's.
   *
   * @param existingVersion supplies the version of the existing stores, for a cluster that has not
   *     recorded it
   */
  void checkApiVersion(
      APIVersion localVersion, boolean isMember, Supplier<Optional<APIVersion>> existingVersion)
      throws IOException {
    tryCheck(
        "the API version",
        () -> ClusterApiVersion.check(pd, localVersion, isMember, existingVersion));
  }

  /**
   * Returns the fatal error handler for the store's threads. If the error shows that the data is
   * outdated, the handler records that on disk for later starts.
   */
  Fatal fatal() {
    return (reason, cause) -> {
      GenerationFile disk = file;
      try {
        if (disk != null && OutdatedDataException.isCauseOf(cause)) {
          disk.markOutdated();
        }
      } catch (IOException e) {
        cause.addSuppressed(e);
      } finally {
        fatal.stop(reason, cause);
      }
    };
  }

  /** Checks that the data directory is not a copy, and starts incrementing the generation. */
  void claim(long storeId, String address, boolean isOnlyStore) throws IOException {
    GenerationFile disk = new GenerationFile(directory, storeId);
    file = disk;
    DiskGeneration generation = generation(storeId, address, disk);
    if (!tryCheck("for an old copy of the data", () -> generation.check(isOnlyStore))) {
      return;
    }
    try {
      tryCheck("for a clone of the store", () -> generation.advance(true));
    } catch (IOException e) {
      // A store must start even on a full disk, because data can be deleted only while the store is
      // running.
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("failed to write the generation file");
    }
    generationTask =
        new PeriodicTask(
            "generation",
            "failed to record the store's generation",
            DiskGeneration.INTERVAL,
            clock,
            last -> advance(generation, storeId, last));
  }

  /** Checks that the data directory is not a copy, without changing anything. */
  void requireOriginal(long storeId, String address) throws IOException {
    DiskGeneration generation =
        generation(storeId, address, new GenerationFile(directory, storeId));
    tryCheck("for an old copy of the data", () -> generation.check(false));
  }

  private DiskGeneration generation(long storeId, String address, GenerationFile disk) {
    long incarnation = Randoms.system().create("incarnation").nextLong();
    String location = address + " in " + directory.toAbsolutePath().normalize();
    return new DiskGeneration(
        new DiskGeneration.Run(storeId, incarnation, location), disk, pd, clock);
  }

  private void advance(DiskGeneration generation, long storeId, boolean last) throws IOException {
    try {
      generation.advance(!last);
    } catch (StoreIdentityException e) {
      if (!last) {
        fatal.stop("store " + storeId + " cannot continue safely: " + e.getMessage(), e);
      }
    }
  }

  private boolean tryCheck(String description, Check check) throws IOException {
    while (true) {
      try {
        check.run();
        return true;
      } catch (PdException e) {
        if (e.kind() == PdException.Kind.CLOSED) {
          throw e;
        }
        if (e.kind() != PdException.Kind.UNAVAILABLE) {
          LOG.atWarn().addKeyValue("error", e.getMessage()).log("failed to check {}", description);
          return false;
        }
        LOG.atWarn().addKeyValue("error", e.getMessage()).log("PD is unavailable, retrying");
        if (!clock.awaitMonotonic(clock.monotonicNanos() + RETRY_INTERVAL.toNanos())) {
          throw e;
        }
      }
    }
  }

  @Override
  public void close() {
    if (generationTask != null) {
      generationTask.close();
    }
  }
}
