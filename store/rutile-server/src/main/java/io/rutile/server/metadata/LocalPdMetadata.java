package io.rutile.server.metadata;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.file.AtomicFile;
import io.rutile.base.file.Directories;
import io.rutile.proto.accesspb.Policy;
import io.rutile.rpc.metadata.LeaderHistory;
import io.rutile.rpc.metadata.MetadataCopy;
import io.rutile.txn.gc.SafePoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store's local copy of PD's metadata (a {@link MetadataCopy}), from which PD can be rebuilt. It
 * is kept in memory and in the data directory. Its access policy and safe points never regress,
 * even if they regress in PD. Thread-safe; no lock is held during I/O.
 */
public final class LocalPdMetadata {
  public static final String FILE = "pd-metadata";

  private static final Logger LOG = LoggerFactory.getLogger(LocalPdMetadata.class);

  /**
   * A margin for the upper bound on PD's timestamps. It allows for the age of a timestamp on
   * arrival, and for a later change of PD leader.
   */
  private static final long SLACK_MILLIS = 4_000;

  /**
   * Added to the upper bound on PD's timestamps after a restart, for the time that the store may
   * have run after it last wrote the file.
   */
  private static final long UNSAVED_MILLIS = 15_000;

  private final Path file;
  private final Clock clock;
  private volatile LongSupplier highestLocalId = () -> 0;
  private volatile LongSupplier highestReadMillis = () -> 0;

  // Guarded by this.
  private final Map<Long, Long> safePoints = new HashMap<>();
  private Map<String, ByteString> entries = Map.of();
  private Policy policy = Policy.getDefaultInstance();
  private long clusterId;
  private long storeId;
  private long leaderId;
  private long lastTsoMillis;
  private long tsoUpperBoundMillis;
  private long lastSyncNanos;
  private long highestSavedId;

  private LocalPdMetadata(Path file, Clock clock) {
    this.file = file;
    this.clock = clock;
    this.lastSyncNanos = clock.monotonicNanos();
  }

  /** Loads the copy. A missing or corrupt file yields an empty copy, for the next sync to fill. */
  public static LocalPdMetadata load(Path dataDirectory, Clock clock) {
    LocalPdMetadata metadata = new LocalPdMetadata(dataDirectory.resolve(FILE), clock);
    try {
      if (Directories.mayExist(metadata.file)) {
        metadata.restore(MetadataCopy.parse(Files.readAllBytes(metadata.file)));
      }
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("file", metadata.file)
          .addKeyValue("error", e.getMessage())
          .log("failed to read the copy of PD's metadata, fetching a new one");
    }
    return metadata;
  }

  private synchronized void restore(MetadataCopy copy) {
    clusterId = copy.clusterId();
    storeId = copy.storeId();
    leaderId = copy.seen().leaderId();
    lastTsoMillis = copy.seen().millis();
    tsoUpperBoundMillis = copy.seen().boundMillis() + UNSAVED_MILLIS;
    highestSavedId = copy.seen().highestId();
    policy = copy.policy();
    safePoints.putAll(copy.safePoints());
    entries = copy.pairs();
  }

  /** Sets the store's cluster, and drops any metadata of a different cluster. */
  public synchronized void join(long cluster) {
    if (clusterId != cluster) {
      MetadataCopy.Observation emptySeen = new MetadataCopy.Observation(0, 0, 0, 0, 0);
      safePoints.clear();
      restore(
          new MetadataCopy(cluster, 0, emptySeen, Policy.getDefaultInstance(), Map.of(), Map.of()));
    }
  }

  /**
   * Attaches the running store.
   *
   * @param highestId the highest ID of its regions and their peers
   * @param highestReadMillis the physical part of the newest timestamp that a client has read at
   */
  public synchronized void bind(
      long store, LongSupplier highestId, LongSupplier highestReadMillis) {
    this.storeId = store;
    this.highestLocalId = highestId;
    this.highestReadMillis = highestReadMillis;
  }

  /** Returns the policy to enforce: PD's, unless the store has seen a newer version. */
  public synchronized Policy onPolicy(Policy fromPd) {
    if (fromPd.getVersion() >= policy.getVersion()) {
      policy = fromPd;
    }
    return policy;
  }

  synchronized Policy policy() {
    return policy;
  }

  /** Records the safe points that GC uses: the {@link SafePoints#exclusive} form of PD's. */
  public synchronized SafePoints onSafePoints(SafePoints effective) {
    raiseSafePoint(MetadataCopy.CLUSTER_SCOPE, effective.cluster());
    effective.keyspaces().forEach(this::raiseSafePoint);
    return effective;
  }

  private void raiseSafePoint(long scope, long effective) {
    safePoints.merge(scope, effective == 0 ? 0 : effective + 1, Math::max);
  }

  /** Whether PD has lost history that this store has seen. */
  synchronized boolean isAheadOf(LeaderHistory history) {
    return leaderId != 0 && !history.includes(leaderId, lastTsoMillis);
  }

  synchronized void onTimestamp(long leader, long physicalMillis) {
    leaderId = leader;
    lastTsoMillis = physicalMillis;
    tsoUpperBoundMillis = physicalMillis + SLACK_MILLIS;
    lastSyncNanos = clock.monotonicNanos();
  }

  synchronized void onEntries(Map<String, ByteString> fromPd) {
    entries = Map.copyOf(fromPd);
  }

  /** Returns the current copy, or empty until the store has synced with a PD that can use it. */
  public Optional<MetadataCopy> copy() {
    long localId = highestLocalId.getAsLong();
    long readMillis = highestReadMillis.getAsLong();
    synchronized (this) {
      if (leaderId == 0) {
        return Optional.empty();
      }
      long millisSinceSync = TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - lastSyncNanos);
      highestSavedId = Math.max(highestSavedId, Math.max(localId, storeId));
      MetadataCopy.Observation seen =
          new MetadataCopy.Observation(
              leaderId,
              lastTsoMillis,
              Math.max(tsoUpperBoundMillis + millisSinceSync, readMillis + 1),
              millisSinceSync,
              highestSavedId);
      return Optional.of(new MetadataCopy(clusterId, storeId, seen, policy, safePoints, entries));
    }
  }

  /** Writes the copy to disk. Called by one thread at a time. */
  void save() throws IOException {
    Optional<MetadataCopy> copy = copy();
    if (copy.isPresent()) {
      AtomicFile.replace(file, copy.get().toBytes());
    }
  }
}
