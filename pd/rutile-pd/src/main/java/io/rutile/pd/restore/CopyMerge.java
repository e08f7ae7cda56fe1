package io.rutile.pd.restore;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.rutile.meta.MetaKv;
import io.rutile.pd.access.MemberAccess;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.gc.GcScope;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.tso.TimestampOracle;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.rpc.access.AccessPolicy;
import io.rutile.rpc.metadata.LeaderHistory;
import io.rutile.rpc.metadata.MetadataCopy;
import io.rutile.rpc.metadata.MetadataKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Merges a store's copy of PD's metadata into PD's own, in case PD was restored from older data.
 * Only state that must never regress is merged: IDs, timestamps, the access policy, keyspaces, GC
 * safe points, and added, moved or removed stores. Each of these only moves forward, so copies may
 * arrive in any order, late or twice. PD keeps its own settings, because a late copy would undo an
 * administrator's changes; settings that differ are logged.
 *
 * <p>If a copy shows that PD has lost recent updates, the copy itself may also lack the last
 * seconds of those updates. All ID counters then skip a safety margin, and GC pauses, since
 * barriers and {@code gc.retention} may be stale.
 *
 * <p>Used by one thread of the leader at a time; blocks on commits.
 */
public final class CopyMerge {
  /** The ID of the GC barrier that PD sets when it finds that it has lost recent updates. */
  public static final String GC_BARRIER = "pd-restored";

  private static final Logger LOG = LoggerFactory.getLogger(CopyMerge.class);
  private static final Duration GC_PAUSE = Duration.ofDays(1);
  private static final int KEYSPACE_MARGIN = 1_000;

  /**
   * How far a store's last known timestamp may lag: it requests one every second, and may have
   * missed one response.
   */
  private static final long POLL_MILLIS = 2_000;

  private final LeaderSession session;
  private final MetaKv meta;
  private final MetaPaths paths;

  public CopyMerge(LeaderSession session) {
    this.session = session;
    this.meta = session.meta();
    this.paths = session.paths();
  }

  /**
   * Merges and then deletes the copies that stores have written under {@link
   * MetadataKeys#INBOX_PREFIX}.
   */
  public void drainInbox() {
    for (KeyValue entry : meta.scanPrefix(MetadataKeys.INBOX_PREFIX)) {
      String key = entry.getKey().toStringUtf8();
      try {
        merge(MetadataCopy.parse(entry.getValue().toByteArray()));
      } catch (IOException e) {
        LOG.atWarn()
            .addKeyValue("key", key)
            .addKeyValue("error", e.getMessage())
            .log("ignored a corrupt copy of PD's metadata");
      }
      meta.delete(key);
    }
  }

  public void merge(MetadataCopy copy) {
    if (copy.clusterId() != session.clusterId()) {
      return;
    }
    MetadataCopy.Observation observed = copy.seen();
    boolean historyLost =
        !LeaderHistory.parse(meta.getString(MetadataKeys.HISTORY))
            .includes(observed.leaderId(), observed.millis());
    session
        .ids()
        .continueAfter(Math.max(observed.highestId(), number(copy, paths.allocId())), historyLost);
    session
        .oracle()
        .advanceTo(
            TimestampOracle.compose(
                historyLost ? observed.boundMillis() : observed.millis() + POLL_MILLIS, 0));
    if (copy.policy().getVersion() > MemberAccess.stored(meta).getVersion()) {
      meta.exempt().put(AccessPolicy.KEY, copy.policy().toByteArray());
    }
    if (historyLost) {
      session.keyspaces().reserveUpTo(number(copy, paths.keyspaceAllocId()) + KEYSPACE_MARGIN);
    }
    session.restoreKeyspaces(records(copy, paths.keyspaceMetaPrefix(), KeyspaceMeta.parser()));
    copy.safePoints()
        .forEach((scope, safePoint) -> session.gc().restoreSafePoint(GcScope.of(scope), safePoint));
    if (historyLost) {
      session.gc().pause(GC_BARRIER, GC_PAUSE.toSeconds());
      if (session.isBootstrapped()) {
        restoreStores(copy);
      }
      LOG.atWarn()
          .addKeyValue("store_id", copy.storeId())
          .addKeyValue("differing_settings", differingSettings(copy))
          .log(
              "PD has lost recent history; recovered IDs, timestamps, access rules, keyspaces and"
                  + " safe points from a store, and paused GC for a day");
    }
  }

  private static long number(MetadataCopy copy, String path) {
    ByteString stored = copy.pairs().get(path);
    return stored == null || stored.size() != Long.BYTES ? 0 : MetaKv.number(stored.toByteArray());
  }

  /**
   * Restores the stores in ID order, so that a removed or moved store frees its address before a
   * new one needs it.
   */
  private void restoreStores(MetadataCopy copy) {
    SortedMap<Long, Store> stores = new TreeMap<>();
    records(copy, paths.storePrefix(), Store.parser())
        .forEach(store -> stores.put(store.getId(), store));
    for (StoreInfo known : session.cluster().image().liveStores()) {
      // If the copy lacks this store but has a later one at the same address, this store was
      // removed and its tombstone deleted.
      if (!stores.containsKey(known.id())
          && stores.tailMap(known.id()).values().stream()
              .anyMatch(later -> later.getAddress().equals(known.meta().getAddress()))) {
        session.cluster().stores().bury(known.id());
      }
    }
    for (Store store : stores.values()) {
      try {
        session.cluster().stores().restore(store);
      } catch (ClusterException e) {
        LOG.atWarn()
            .addKeyValue("store_id", store.getId())
            .addKeyValue("error", e.getMessage())
            .log("failed to restore a store's record");
      }
    }
  }

  private static <M> List<M> records(MetadataCopy copy, String prefix, Parser<M> parser) {
    List<M> records = new ArrayList<>();
    entriesWithPrefix(copy, prefix)
        .forEach((key, value) -> {
          try {
            records.add(parser.parseFrom(value));
          } catch (InvalidProtocolBufferException e) {
            LOG.atWarn().addKeyValue("key", key).log("ignored a corrupt record in a store's copy");
          }
        });
    return records;
  }

  private List<String> differingSettings(MetadataCopy copy) {
    List<String> differing = new ArrayList<>();
    List.of(
            Map.entry("config", paths.config()),
            Map.entry("placement rules", paths.rulePrefix()),
            Map.entry("rule groups", paths.ruleGroupPrefix()),
            Map.entry("region labels", paths.regionLabelPrefix()),
            Map.entry("schedulers", paths.schedulerPrefix()),
            Map.entry("resource groups", "resource_group/"))
        .forEach(setting -> {
          Map<String, ByteString> current = new HashMap<>();
          meta.scanPrefix(setting.getValue())
              .forEach(pair -> current.put(pair.getKey().toStringUtf8(), pair.getValue()));
          if (!current.equals(entriesWithPrefix(copy, setting.getValue()))) {
            differing.add(setting.getKey());
          }
        });
    return differing;
  }

  static Map<String, ByteString> entriesWithPrefix(MetadataCopy copy, String prefix) {
    return copy.pairs().entrySet().stream()
        .filter(pair -> pair.getKey().startsWith(prefix))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }
}
