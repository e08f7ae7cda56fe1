package io.rutile.server.metadata;

import static io.rutile.client.pd.PdClient.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.proto.metastoragepb.KeyValue;
import io.rutile.rpc.access.AccessPolicy;
import io.rutile.rpc.metadata.LeaderHistory;
import io.rutile.rpc.metadata.MetadataCopy;
import io.rutile.rpc.metadata.MetadataKeys;
import io.rutile.server.identity.ClientPdKeys;
import io.rutile.server.identity.ClusterApiVersion;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a store's {@link LocalPdMetadata} and {@link ClusterClock} up to date.
 *
 * <p>If PD has lost recent history, as after a restore, the store's copy of PD's metadata may be
 * the only record of that history and must not be overwritten. So the store uploads its copy to
 * such a PD, and resumes copying from PD only after PD has merged it. TiKV's PD and earlier
 * releases publish no {@link LeaderHistory}, so with them only the clock is updated.
 *
 * <p>Used by one thread at a time; methods block.
 */
public final class MetadataSync {
  public static final Duration INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(MetadataSync.class);
  private static final Duration SAVE_INTERVAL = Duration.ofSeconds(10);

  /** Large metadata is read less often, so that each store reads no more than this from PD. */
  private static final long READ_BYTES_PER_SECOND = 50_000;

  /**
   * The prefixes of PD's own keys outside its root path. Clients' keys are left out, because they
   * may hold credentials.
   */
  private static final List<String> OTHER_PREFIXES =
      List.of("/rutile/gc/", "resource_group/", ClusterApiVersion.KEY);

  private final PdClient pd;
  private final LocalPdMetadata metadata;
  private final ClusterClock clusterClock;
  private final Clock clock;
  private volatile Runnable onMerged = () -> {};

  private @Nullable String pendingUpload;
  private volatile long nextReadNanos;
  private long nextSaveNanos;
  private long savedPolicyVersion;

  public MetadataSync(
      PdClient pd, LocalPdMetadata metadata, ClusterClock clusterClock, Clock clock) {
    this.pd = pd;
    this.metadata = metadata;
    this.clusterClock = clusterClock;
    this.clock = clock;
    this.nextReadNanos = clock.monotonicNanos();
    this.nextSaveNanos = nextReadNanos;
  }

  /**
   * Called when the store has registered, which changes the list of stores. May be called by any
   * thread.
   *
   * @param register runs after PD has merged this store's copy, since PD may not know the store
   */
  public void onRegistered(Runnable register) {
    onMerged = register;
    nextReadNanos = clock.monotonicNanos();
  }

  /**
   * Syncs with PD once. Returns false while PD has yet to merge this store's copy, or if its leader
   * has just changed.
   *
   * @throws PdException if PD returns an error or does not respond
   */
  public boolean sync() {
    // Fetch the timestamp first, so that it cannot come from a PD leader that is newer than the
    // history.
    long millis = TimeStamp.physicalMillis(await(pd.tso()));
    Map<String, ByteString> leaderKeys = readLeaderKeys();
    String tsoAheadMillis =
        leaderKeys.getOrDefault(MetadataKeys.TSO_AHEAD, ByteString.EMPTY).toStringUtf8();
    clusterClock.onPdTime(
        millis - (tsoAheadMillis.matches("\\d{1,18}") ? Long.parseLong(tsoAheadMillis) : 0));
    LeaderHistory history =
        LeaderHistory.parse(
            leaderKeys.getOrDefault(MetadataKeys.HISTORY, ByteString.EMPTY).toStringUtf8());
    if (history.current() == 0) {
      return true;
    }
    boolean historyLost = metadata.isAheadOf(history);
    if (historyLost && !uploadCopy(history)) {
      return false;
    }
    if ((historyLost || clock.monotonicNanos() - nextReadNanos >= 0) && !readMetadata(history)) {
      return false;
    }
    pendingUpload = null;
    metadata.onTimestamp(history.current(), millis);
    if (historyLost) {
      onMerged.run();
    }
    return true;
  }

  private Map<String, ByteString> readLeaderKeys() {
    try {
      return readPrefix(MetadataKeys.LEADER_PREFIX);
    } catch (PdException e) {
      if (e.kind() == PdException.Kind.UNIMPLEMENTED) {
        return Map.of();
      }
      throw e;
    }
  }

  /** Sends the copy to PD, and returns whether PD has merged it. */
  private boolean uploadCopy(LeaderHistory history) {
    MetadataCopy copy = metadata.copy().orElseThrow();
    String key = MetadataKeys.INBOX_PREFIX + copy.storeId();
    String upload = key + " " + history.current();
    if (upload.equals(pendingUpload)) {
      return await(pd.metaGet(key.getBytes(UTF_8), Bytes.EMPTY)).isEmpty();
    }
    await(pd.metaTxn(ClientPdKeys.put(key, ByteString.copyFrom(copy.toBytes())).build()));
    pendingUpload = upload;
    LOG.warn("PD has lost recent history, sending it this store's copy of its metadata");
    return false;
  }

  /** Reads PD's metadata. Returns false if the PD leader changed meanwhile. */
  private boolean readMetadata(LeaderHistory history) {
    String root = "/pd/" + Long.toUnsignedString(pd.clusterId());
    // Skip the region metadata, since stores report it in heartbeats.
    Map<String, ByteString> entries = readRange(root + "/", root + "/raft/r/");
    entries.putAll(readRange(root + "/raft/r0", root + "0"));
    OTHER_PREFIXES.forEach(prefix -> entries.putAll(readPrefix(prefix)));
    ByteString policy = readPrefix(AccessPolicy.KEY).get(AccessPolicy.KEY);
    ByteString after = readLeaderKeys().getOrDefault(MetadataKeys.HISTORY, ByteString.EMPTY);
    if (LeaderHistory.parse(after.toStringUtf8()).current() != history.current()) {
      return false;
    }
    metadata.onPolicy(AccessPolicy.parse(policy == null ? null : policy.toByteArray()));
    metadata.onEntries(entries);
    long bytes =
        entries.entrySet().stream().mapToLong(e -> e.getKey().length() + e.getValue().size()).sum();
    long seconds = Math.max(SAVE_INTERVAL.toSeconds(), bytes / READ_BYTES_PER_SECOND);
    nextSaveNanos = clock.monotonicNanos();
    // Until the cluster is bootstrapped, this copy is not enough to rebuild PD, so read it again at
    // the next sync.
    boolean bootstrapped = entries.containsKey(root + "/raft");
    nextReadNanos = nextSaveNanos + (bootstrapped ? TimeUnit.SECONDS.toNanos(seconds) : 0);
    return true;
  }

  /** Writes the file if it is due, or if the access policy has changed. */
  public void save(boolean force) throws IOException {
    long policyVersion = metadata.policy().getVersion();
    if (force
        || policyVersion != savedPolicyVersion
        || clock.monotonicNanos() - nextSaveNanos >= 0) {
      nextSaveNanos = clock.monotonicNanos() + SAVE_INTERVAL.toNanos();
      savedPolicyVersion = policyVersion;
      metadata.save();
    }
  }

  private Map<String, ByteString> readPrefix(String prefix) {
    int last = prefix.length() - 1;
    return readRange(prefix, prefix.substring(0, last) + (char) (prefix.charAt(last) + 1));
  }

  private Map<String, ByteString> readRange(String start, String end) {
    Map<String, ByteString> entries = new HashMap<>();
    for (KeyValue pair : await(pd.metaGet(start.getBytes(UTF_8), end.getBytes(UTF_8)))) {
      entries.put(pair.getKey().toStringUtf8(), pair.getValue());
    }
    return entries;
  }
}
