package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.rpc.http.Router;
import io.rutile.server.metadata.ClusterClock;
import io.rutile.server.metadata.LocalPdMetadata;
import io.rutile.server.metadata.MetadataRoute;
import io.rutile.server.metadata.MetadataSync;
import io.rutile.store.Store;
import io.rutile.store.pd.BlockingPdCalls;
import io.rutile.txn.storage.TxnStorage;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the syncing of this store's local copy of PD's metadata. Used by the thread that
 * starts and stops the store.
 */
final class PdMetadataWiring implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PdMetadataWiring.class);

  /** How long startup waits for PD to merge this store's copy of the metadata into its own. */
  private static final Duration MERGE_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration MERGE_POLL = Duration.ofMillis(200);

  private final Clock clock;
  private final LocalPdMetadata metadata;
  private final ClusterClock clusterClock;
  private @Nullable MetadataSync sync;
  private @Nullable PeriodicTask syncTask;

  PdMetadataWiring(Path directory, Clock clock) {
    this.clock = clock;
    this.metadata = LocalPdMetadata.load(directory, clock);
    this.clusterClock = new ClusterClock(clock);
  }

  LocalPdMetadata metadata() {
    return metadata;
  }

  ClusterClock clusterClock() {
    return clusterClock;
  }

  void addTo(Router router) {
    new MetadataRoute(metadata, clock).addTo(router);
  }

  /**
   * Starts syncing. Call it once the store's data is known to belong to PD's cluster, and before
   * the store registers.
   */
  void start(PdClient pd) {
    metadata.join(pd.clusterId());
    MetadataSync newSync = new MetadataSync(pd, metadata, clusterClock, clock);
    long deadline = clock.monotonicNanos() + MERGE_TIMEOUT.toNanos();
    try {
      while (!newSync.sync() && clock.monotonicNanos() - deadline < 0) {
        if (!clock.awaitMonotonic(clock.monotonicNanos() + MERGE_POLL.toNanos())) {
          break;
        }
      }
    } catch (PdException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("failed to copy PD's metadata");
      // Reads need PD's time to hide expired keys.
      clusterClock.onPdTime(TimeStamp.physicalMillis(new BlockingPdCalls(clock).await(pd::tso)));
    }
    sync = newSync;
    syncTask =
        new PeriodicTask(
            "pd-metadata",
            "failed to copy PD's metadata",
            MetadataSync.INTERVAL,
            clock,
            last -> {
              if (!last) {
                newSync.sync();
              }
              newSync.save(last);
            });
  }

  /** Attaches the running store. {@code register} registers it with PD again. */
  void bind(Store store, TxnStorage storage, Runnable register) {
    metadata.bind(
        store.storeId(),
        store::highestId,
        () -> TimeStamp.physicalMillis(storage.concurrency().maxTs()));
    if (sync != null) {
      sync.onRegistered(register);
    }
  }

  @Override
  public void close() {
    if (syncTask != null) {
      syncTask.close();
    }
  }
}
