package io.rutile.pd.restore;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.clock.Clock;
import io.rutile.base.file.Directories;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreException;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.takeover.ImportedData;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.access.AccessPolicy;
import io.rutile.rpc.metadata.MetadataCopy;
import io.rutile.rpc.metadata.MetadataKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the initial data of an empty PD from the copies of its metadata that the stores keep. The
 * newest copy supplies the settings. All copies are also queued under {@link
 * MetadataKeys#INBOX_PREFIX}, and the first leader {@linkplain CopyMerge merges} them before it
 * serves. Stores that are down send their copies when they return. Stateless; blocks.
 */
public final class Rebuild {
  private static final Logger LOG = LoggerFactory.getLogger(Rebuild.class);

  /** If a store has not reached PD for this long, all of PD is gone, not just its leader. */
  private static final Duration MIN_DOWNTIME = Duration.ofSeconds(10);

  private Rebuild() {}

  /**
   * Rebuilds PD's data, unless an earlier run succeeded.
   *
   * @param directory the new member's data directory
   * @param seeds the status address of at least one store; the others are found through its copy
   * @throws MetaStoreException if the directory is in use, no store has a copy, or PD is still
   *     running
   */
  public static void run(Path directory, List<String> seeds, StoreCopies stores, Clock clock) {
    ImportedData importedData = new ImportedData(directory);
    if (Directories.mayExist(directory.resolve("identity"))) {
      if (!importedData.exists()) {
        throw cannotRebuild(directory + " holds a PD member's data; use an empty data directory");
      }
      LOG.warn("--rebuild-from was applied at an earlier start and is ignored; remove the flag");
      return;
    }
    StoreCopies.FetchResult result = fetchCopies(seeds, stores);
    long waitMillis = MIN_DOWNTIME.toMillis() - minMillisSinceContact(result);
    if (waitMillis > 0) {
      LOG.info("checking that the old PD is gone");
      clock.awaitMonotonic(clock.monotonicNanos() + Duration.ofMillis(waitMillis).toNanos());
      result = fetchCopies(seeds, stores);
      if (minMillisSinceContact(result) < MIN_DOWNTIME.toMillis()) {
        throw cannotRebuild(
            "a store can still reach a PD leader; stop all members of the old PD, or add this one"
                + " to it with --join");
      }
    }
    importedData.save(pairs(result.copies()));
    logResult(result);
  }

  private static long minMillisSinceContact(StoreCopies.FetchResult result) {
    return result.copies().stream().mapToLong(c -> c.seen().silentMillis()).min().orElseThrow();
  }

  /** Queries the given stores, then every store that is listed in a fetched copy. */
  private static StoreCopies.FetchResult fetchCopies(List<String> seeds, StoreCopies stores) {
    List<MetadataCopy> copies = new ArrayList<>();
    Map<String, String> failures = new TreeMap<>();
    Set<String> queried = new TreeSet<>();
    Set<String> next = new TreeSet<>(seeds);
    while (!next.isEmpty()) {
      StoreCopies.FetchResult result = stores.fetch(next);
      queried.addAll(next);
      failures.putAll(result.failures());
      for (MetadataCopy copy : result.copies()) {
        if (copies.isEmpty() || copies.getFirst().clusterId() == copy.clusterId()) {
          copies.add(copy);
          next.addAll(StoreCopies.addresses(stores(copy)));
        } else if (queried.size() == Set.copyOf(seeds).size()) {
          throw cannotRebuild("the given stores belong to different clusters");
        }
      }
      next.removeAll(queried);
    }
    if (copies.stream().noneMatch(Rebuild::isComplete)) {
      throw cannotRebuild("no store returned a copy of PD's metadata: " + failures);
    }
    return new StoreCopies.FetchResult(copies, failures);
  }

  private static boolean isComplete(MetadataCopy copy) {
    return copy.pairs().containsKey(new MetaPaths(copy.clusterId()).cluster());
  }

  private static List<Store> stores(MetadataCopy copy) {
    List<Store> stores = new ArrayList<>();
    String prefix = new MetaPaths(copy.clusterId()).storePrefix();
    for (ByteString stored : CopyMerge.entriesWithPrefix(copy, prefix).values()) {
      try {
        stores.add(Store.parseFrom(stored));
      } catch (InvalidProtocolBufferException e) {
        throw cannotRebuild("store " + copy.storeId() + " has a corrupt list of stores");
      }
    }
    return stores;
  }

  private static MetadataCopy newest(List<MetadataCopy> copies) {
    return copies.stream()
        .filter(Rebuild::isComplete)
        .max(Comparator.comparingLong(Rebuild::tsoWindow))
        .orElseThrow();
  }

  /**
   * The TSO window in a copy, which dates the copy's key-value pairs. Those pairs are older than
   * the copy's other fields.
   */
  private static long tsoWindow(MetadataCopy copy) {
    ByteString window = copy.pairs().get(new MetaPaths(copy.clusterId()).timestamp());
    return window == null ? 0 : MetaKv.number(window.toByteArray());
  }

  private static Map<String, byte[]> pairs(List<MetadataCopy> copies) {
    MetadataCopy newest = newest(copies);
    Map<String, byte[]> pairs = new HashMap<>();
    newest.pairs().forEach((key, value) -> pairs.put(key, value.toByteArray()));
    pairs.put(MetaPaths.CLUSTER_ID, MetaKv.number(newest.clusterId()));
    copies.stream()
        .map(MetadataCopy::policy)
        .filter(policy -> policy.getVersion() > 0)
        .max(Comparator.comparingLong(policy -> policy.getVersion()))
        .ifPresent(policy -> pairs.put(AccessPolicy.KEY, policy.toByteArray()));
    copies.forEach(copy -> pairs.put(MetadataKeys.INBOX_PREFIX + copy.storeId(), copy.toBytes()));
    return pairs;
  }

  private static void logResult(StoreCopies.FetchResult result) {
    result
        .failures()
        .forEach((address, reason) ->
            LOG.atWarn()
                .addKeyValue("status_addr", address)
                .addKeyValue("error", reason)
                .log(
                    "a store returned no copy of PD's metadata; PD merges it when the store returns"));
    MetadataCopy newest = newest(result.copies());
    LOG.atInfo()
        .addKeyValue("cluster_id", Long.toUnsignedString(newest.clusterId()))
        .addKeyValue(
            "stores", result.copies().stream().map(MetadataCopy::storeId).distinct().count())
        .log(
            "rebuilt PD from the stores: config, placement rules, schedulers, resource groups,"
                + " keyspaces, safe points, GC barriers and access rules");
    LOG.warn(
        "not recovered: settings and keyspaces from the old PD's last seconds, the other PD members,"
            + " log backup tasks, TiCDC changefeeds, all other keys of etcd clients, and the"
            + " dashboard's history");
  }

  private static MetaStoreException cannotRebuild(String text) {
    return new MetaStoreException(MetaStoreException.Kind.MEMBER, "cannot rebuild PD: " + text);
  }
}
