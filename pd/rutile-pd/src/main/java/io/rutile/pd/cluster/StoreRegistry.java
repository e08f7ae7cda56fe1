package io.rutile.pd.cluster;

import io.rutile.base.clock.Clock;
import io.rutile.base.release.ClusterStore;
import io.rutile.base.release.MixedCluster;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.base.release.StoreProgram;
import io.rutile.base.text.Texts;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreSettings;
import io.rutile.pd.core.Stored;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.meta.ReportedVersion;
import io.rutile.proto.metapb.NodeState;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.pdpb.ErrorType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Manages the stores' persistent metadata. Each change is validated, persisted and then sent to the
 * cluster loop, one at a time under a lock. Callers are virtual threads.
 */
public final class StoreRegistry {
  /** With fewer regions than this, a new store skips the Preparing state. */
  static final int PREPARING_REGION_COUNT = 100;

  /** A pseudo store ID for the limits of stores that have none of their own. */
  private static final long DEFAULT_LIMITS_ID = 0;

  /** How long a tombstone store stays listed after its last heartbeat. */
  private static final long TOMBSTONE_RETENTION_NANOS = Duration.ofDays(30).toNanos();

  private static final Set<String> ENGINES = Set.of("", "tikv", "tiflash", "tiflash_compute");

  private final Clock clock;
  private final MetaKv meta;
  private final MetaPaths paths;
  private final ClusterLoop loop;
  private final ReentrantLock lock = new ReentrantLock();

  StoreRegistry(Clock clock, MetaKv meta, MetaPaths paths, ClusterLoop loop) {
    this.clock = clock;
    this.meta = meta;
    this.paths = paths;
    this.loop = loop;
  }

  /** Loads every store into the loop, before it starts. */
  void load() {
    long wallNanos = clock.wallMillis() * 1_000_000L;
    long now = clock.monotonicNanos();
    for (KeyValue pair : meta.scanPrefix(paths.storePrefix())) {
      Store store = Stored.parse(Store.parser(), pair);
      long silentNanos = Math.max(0, wallNanos - store.getLastHeartbeat());
      StoreInfo info = StoreInfo.of(store, now - silentNanos, now);
      loop.load(info.withSettings(storedSettings(store.getId())));
    }
  }

  private StoreSettings storedSettings(long storeId) {
    StoreSettings settings = StoreSettings.DEFAULT;
    double[] weights = parseWeights(meta.getString(paths.storeWeight(storeId)));
    if (weights.length == 2) {
      settings = settings.withWeights(weights[0], weights[1]);
    }
    String limits = meta.getString(paths.storeLimit(storeId));
    if (limits == null) {
      limits = meta.getString(paths.storeLimit(DEFAULT_LIMITS_ID));
    }
    return limits == null ? settings : settings.withStoredLimits(limits);
  }

  private static double[] parseWeights(@Nullable String stored) {
    return stored == null
        ? new double[0]
        : Arrays.stream(stored.split(" ")).mapToDouble(Double::parseDouble).toArray();
  }

  /**
   * Registers a store or updates its registration.
   *
   * @param replaceLabels whether the given labels replace the stored ones instead of being merged
   * @throws ClusterException if the store is rejected
   */
  void put(Store store, boolean replaceLabels) {
    if (store.getId() == 0) {
      throw ClusterException.unknown("invalid put store id:0");
    }
    lock.lock();
    try {
      ClusterImage image = loop.image();
      StoreInfo known = image.store(store.getId());
      checkState(store, known);
      if (known != null && isSameRutileProcess(store, known.meta())) {
        // The store repeats its version from startup, but the reported version may have changed.
        store = store.toBuilder().setVersion(known.meta().getVersion()).build();
      }
      checkVersion(store, image);
      if (known == null) {
        checkCompatibility(store, image);
      }
      checkAddress(store, image);
      Store merged = merge(store, known == null ? null : known.meta(), replaceLabels, image);
      StoreBounds.check(merged, known, image.storeList().size());
      checkLabels(merged, image.config());
      persist(merged);
      long now = clock.monotonicNanos();
      loop.offer(
          new ClusterCommand.StorePut(
              known == null
                  ? StoreInfo.of(merged, now, now).withSettings(storedSettings(store.getId()))
                  : known.withMeta(merged).withPersisted(now)));
      awaitLoop();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Restores a store's record from a copy of PD's metadata, after PD has lost it. If the store is
   * already known, this restores only an irreversible state (tombstone or physically destroyed), or
   * the addresses from a more recent start of the store. Those addresses are not checked for
   * duplicates, because the other stores may have moved too.
   *
   * @throws ClusterException if another store has the same address
   */
  public void restore(Store copy) {
    lock.lock();
    try {
      StoreInfo known = loop.image().store(copy.getId());
      boolean permanentlyRemoved =
          copy.getState() == StoreState.Tombstone || copy.getPhysicallyDestroyed();
      if (known == null) {
        if (!permanentlyRemoved) {
          checkAddress(copy, loop.image());
        }
        persist(copy);
        long now = clock.monotonicNanos();
        loop.offer(
            new ClusterCommand.StorePut(
                StoreInfo.of(copy, now, now).withSettings(storedSettings(copy.getId()))));
        awaitLoop();
      } else if (permanentlyRemoved && !known.isRemoved()) {
        changeState(
            copy.getId(), copy.getState(), copy.getNodeState(), copy.getPhysicallyDestroyed());
      } else if (copy.getStartTimestamp() > known.meta().getStartTimestamp()) {
        update(
            known.meta().toBuilder()
                .setAddress(copy.getAddress())
                .setPeerAddress(copy.getPeerAddress())
                .setStatusAddress(copy.getStatusAddress())
                .setDeployPath(copy.getDeployPath())
                .setStartTimestamp(copy.getStartTimestamp())
                .build());
      }
    } finally {
      lock.unlock();
    }
  }

  /** Waits for the loop, so that the next change sees this one in the image. */
  private void awaitLoop() {
    loop.call(() -> Boolean.TRUE).join();
  }

  private static void checkState(Store store, @Nullable StoreInfo known) {
    if (store.getState() == StoreState.Tombstone || (known != null && known.isRemoved())) {
      throw new ClusterException(
          ErrorType.STORE_TOMBSTONE,
          Texts.format(
              "store is tombstone, store_id:%d, address:%s", store.getId(), store.getAddress()));
    }
  }

  private static boolean isSameRutileProcess(Store store, Store known) {
    return describe(store).program() == StoreProgram.RUTILE
        && store.getStartTimestamp() == known.getStartTimestamp();
  }

  private static void checkVersion(Store store, ClusterImage image) {
    ReleaseVersion version = ReleaseVersion.parse(store.getVersion());
    if (version == null) {
      throw ClusterException.unknown(
          Texts.format(
              "invalid put store %d version, error: %s is not in dotted-tri format",
              store.getId(), store.getVersion()));
    }
    ReleaseVersion cluster = clusterVersion(image);
    if (!version.isCompatibleWith(cluster)) {
      throw ClusterException.unknown(
          Texts.format("version should compatible with version  %s, got %s", cluster, version));
    }
  }

  /** A new store must be able to exchange regions with the existing stores. */
  private static void checkCompatibility(Store store, ClusterImage image) {
    ClusterStore joining = describe(store);
    for (StoreInfo other : image.liveStores()) {
      MixedCluster.incompatibility(joining, describe(other.meta()))
          .ifPresent(reason -> {
            throw ClusterException.unknown("store " + store.getId() + " cannot join: " + reason);
          });
    }
  }

  private static ClusterStore describe(Store store) {
    String engine = "";
    for (StoreLabel label : store.getLabelsList()) {
      engine = label.getKey().equals("engine") ? label.getValue() : engine;
    }
    return new ClusterStore(
        "store " + store.getId(), StoreProgram.of(store.getGitHash(), engine), store.getVersion());
  }

  private static void checkAddress(Store store, ClusterImage image) {
    for (StoreInfo other : image.liveStores()) {
      boolean isDuplicate = !store.getAddress().isEmpty() && sameAddress(store, other.meta());
      if (isDuplicate && other.id() != store.getId() && !other.meta().getPhysicallyDestroyed()) {
        throw ClusterException.unknown(
            Texts.format(
                "duplicated store address: id:%d address:\"%s\" , already registered by id:%d address:\"%s\"."
                    + " If that store's data is lost for good, run `rutile pd-ctl store delete %d --force`",
                store.getId(),
                store.getAddress(),
                other.id(),
                other.meta().getAddress(),
                other.id()));
      }
    }
  }

  private static boolean sameAddress(Store a, Store b) {
    return a.getAddress().equals(b.getAddress())
        || (!a.getPeerAddress().isEmpty() && a.getPeerAddress().equals(b.getPeerAddress()));
  }

  private static void checkLabels(Store store, PdConfig config) {
    String engine = "";
    Set<String> missing = new LinkedHashSet<>(config.replication().locationLabels());
    Set<String> unknown = new LinkedHashSet<>();
    for (StoreLabel label : store.getLabelsList()) {
      if (label.getKey().equals("engine")) {
        engine = label.getValue();
      } else if (!missing.remove(label.getKey()) && !label.getKey().equals("engine_role")) {
        unknown.add(label.getKey());
      }
    }
    if (config.replication().strictlyMatchLabel()) {
      if (!missing.isEmpty()) {
        throw ClusterException.unknown(
            "label configuration is incorrect, need to specify the key: "
                + String.join(", ", missing));
      }
      if (!unknown.isEmpty()) {
        throw ClusterException.unknown(
            "key matching the label was not found in the PD, store label key: "
                + String.join(", ", unknown));
      }
    }
    if (!ENGINES.contains(engine)) {
      throw new ClusterException(
          ErrorType.INVALID_VALUE,
          Texts.format(
              "invalid store engine label value: \"%s\", valid values are tikv, tiflash, tiflash_compute or empty",
              engine));
    }
    if (engine.startsWith("tiflash") && !config.replication().enablePlacementRules()) {
      throw ClusterException.unknown("placement rules is disabled");
    }
  }

  private Store merge(
      Store requested, @Nullable Store known, boolean replaceLabels, ClusterImage image) {
    Store.Builder merged = requested.toBuilder();
    if (known == null) {
      boolean isSmallCluster = image.regions().size() < PREPARING_REGION_COUNT;
      merged.setState(StoreState.Up);
      merged.setNodeState(isSmallCluster ? NodeState.Serving : NodeState.Preparing);
      merged.setLastHeartbeat(clock.wallMillis() * 1_000_000L);
      return merged.build();
    }
    merged
        .setState(known.getState())
        .setNodeState(known.getNodeState())
        .setPhysicallyDestroyed(known.getPhysicallyDestroyed())
        .setLastHeartbeat(known.getLastHeartbeat());
    if (!replaceLabels) {
      merged.clearLabels().addAllLabels(mergeLabels(known, requested));
    }
    return merged.build();
  }

  private static List<StoreLabel> mergeLabels(Store known, Store requested) {
    Map<String, StoreLabel> byKey = new LinkedHashMap<>();
    for (StoreLabel label : known.getLabelsList()) {
      byKey.put(label.getKey().toLowerCase(Locale.ROOT), label);
    }
    for (StoreLabel label : requested.getLabelsList()) {
      byKey.put(label.getKey().toLowerCase(Locale.ROOT), label);
    }
    List<StoreLabel> merged = new ArrayList<>(byKey.values());
    merged.removeIf(label -> label.getValue().isEmpty());
    return merged;
  }

  private void persist(Store store) {
    meta.put(paths.store(store.getId()), store.toByteArray());
  }

  /** Persists the store's last heartbeat time. Ignores an unknown store. */
  void persistHeartbeat(long storeId) {
    lock.lock();
    try {
      StoreInfo store = loop.image().store(storeId);
      if (store != null) {
        persist(store.meta());
        long now = clock.monotonicNanos();
        loop.offer(new ClusterCommand.StoreUpdate(storeId, info -> info.withPersisted(now)));
      }
    } finally {
      lock.unlock();
    }
  }

  /** Replaces a store's labels, or merges {@code labels} into them. */
  public void setLabels(long storeId, List<StoreLabel> labels, boolean replace) {
    StoreInfo store = requireStore(storeId);
    put(store.meta().toBuilder().clearLabels().addAllLabels(labels).build(), replace);
  }

  private StoreInfo requireStore(long storeId) {
    StoreInfo store = loop.image().store(storeId);
    if (store == null) {
      throw notFound(storeId);
    }
    return store;
  }

  /** The error for an unknown store. Clients match on its text. */
  public static ClusterException notFound(long storeId) {
    return ClusterException.unknown(Texts.format("invalid store ID %d, not found", storeId));
  }

  public void setWeights(long storeId, double leader, double region) {
    if (leader < 0 || region < 0) {
      throw ClusterException.unknown("store weight must not be negative");
    }
    lock.lock();
    try {
      requireStore(storeId);
      meta.put(paths.storeWeight(storeId), leader + " " + region);
      loop.offer(
          new ClusterCommand.StoreUpdate(
              storeId, info -> info.withSettings(info.settings().withWeights(leader, region))));
      awaitLoop();
    } finally {
      lock.unlock();
    }
  }

  /** Changes how many peers per minute the store may gain and lose. */
  public void setLimits(long storeId, UnaryOperator<StoreSettings> change) {
    lock.lock();
    try {
      StoreSettings changed = change.apply(requireStore(storeId).settings());
      persistLimits(storeId, changed);
      loop.offer(new ClusterCommand.StoreUpdate(storeId, info -> info.withSettings(changed)));
      awaitLoop();
    } finally {
      lock.unlock();
    }
  }

  /** Changes the limits of all stores, including those that join later. */
  public void setAllLimits(UnaryOperator<StoreSettings> change) {
    lock.lock();
    try {
      persistLimits(DEFAULT_LIMITS_ID, change.apply(storedSettings(DEFAULT_LIMITS_ID)));
      for (StoreInfo store : loop.image().liveStores()) {
        setLimits(store.id(), change);
      }
    } finally {
      lock.unlock();
    }
  }

  private void persistLimits(long storeId, StoreSettings settings) {
    for (Double limit : Arrays.asList(settings.limit(true), settings.limit(false))) {
      if (limit != null && !(limit > 0)) {
        throw ClusterException.unknown("store limit must be positive");
      }
    }
    meta.put(paths.storeLimit(storeId), settings.storedLimits());
  }

  /** Persists a state transition. The caller must have checked that it is legal. */
  private void changeState(long storeId, StoreState state, NodeState node, boolean destroyed) {
    update(
        requireStore(storeId).meta().toBuilder()
            .setState(state)
            .setNodeState(node)
            .setPhysicallyDestroyed(destroyed)
            .build());
  }

  private void update(Store changed) {
    persist(changed);
    loop.offer(new ClusterCommand.StoreUpdate(changed.getId(), info -> info.withMeta(changed)));
    awaitLoop();
  }

  /** Takes a store offline, so that its peers are moved away. */
  public void remove(long storeId, boolean physicallyDestroyed) {
    lock.lock();
    try {
      StoreInfo store = requireStore(storeId);
      if (store.isRemoved()) {
        throw new ClusterException(
            ErrorType.STORE_TOMBSTONE, Texts.format("store %d has been removed", storeId));
      }
      if (store.isRemoving() && store.meta().getPhysicallyDestroyed() == physicallyDestroyed) {
        return;
      }
      if (store.meta().getPhysicallyDestroyed()) {
        throw destroyedError(storeId);
      }
      if (!physicallyDestroyed) {
        checkEnoughStoresRemain(store);
      }
      changeState(storeId, StoreState.Offline, NodeState.Removing, physicallyDestroyed);
    } finally {
      lock.unlock();
    }
  }

  /** Marks a store as a tombstone, even if it still has peers. */
  public void bury(long storeId) {
    lock.lock();
    try {
      changeState(storeId, StoreState.Tombstone, NodeState.Removed, true);
    } finally {
      lock.unlock();
    }
  }

  private static ClusterException destroyedError(long storeId) {
    return ClusterException.unknown(
        Texts.format("store %d has been physically destroyed", storeId));
  }

  private void checkEnoughStoresRemain(StoreInfo leaving) {
    ClusterImage image = loop.image();
    long remaining =
        image.liveStores().stream()
            .filter(store -> store.isUp() && store.id() != leaving.id() && !store.isTiFlash())
            .count();
    if (remaining < image.config().replication().maxReplicas() && !image.isDrained(leaving)) {
      throw ClusterException.unknown(
          Texts.format(
              "can not remove store %d since the number of up stores would be %d while need %d."
                  + " Add a store first, or use --force if this one's data is lost for good",
              leaving.id(), remaining, image.config().replication().maxReplicas()));
    }
  }

  public void cancelRemoval(long storeId) {
    lock.lock();
    try {
      StoreInfo store = requireStore(storeId);
      if (store.isRemoved()) {
        throw new ClusterException(
            ErrorType.STORE_TOMBSTONE, Texts.format("store %d has been removed", storeId));
      }
      if (store.meta().getPhysicallyDestroyed()) {
        throw destroyedError(storeId);
      }
      changeState(storeId, StoreState.Up, NodeState.Serving, false);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Runs periodically. Marks empty offline stores as tombstones, deletes tombstones after a month,
   * and moves prepared stores to Serving.
   */
  public void advanceStates() {
    deleteTombstones(TOMBSTONE_RETENTION_NANOS);
    lock.lock();
    try {
      ClusterImage image = loop.image();
      for (StoreInfo store : image.liveStores()) {
        if (store.isRemoving() && image.isDrained(store)) {
          changeState(
              store.id(),
              StoreState.Tombstone,
              NodeState.Removed,
              store.meta().getPhysicallyDestroyed());
        } else if (store.isPreparing() && isPrepared(store, image)) {
          changeState(store.id(), StoreState.Up, NodeState.Serving, false);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Whether a new store has reached its share of the data, or its preparing time has run out. */
  private boolean isPrepared(StoreInfo store, ClusterImage image) {
    if (image.regions().size() < PREPARING_REGION_COUNT) {
      return true;
    }
    long upMillis = clock.wallMillis() - store.meta().getStartTimestamp() * 1000;
    if (upMillis >= image.config().schedule().maxStorePreparingTime().toMillis()) {
      return true;
    }
    return image.regions().onStore(store.id()).regionSizeMib() >= shareMib(image);
  }

  /** The size that a new store must reach to be Serving: 90% of an even share. */
  static long shareMib(ClusterImage image) {
    long stores = image.liveStores().stream().filter(StoreInfo::isUp).count();
    long total =
        image.liveStores().stream()
            .mapToLong(store -> image.regions().onStore(store.id()).regionSizeMib())
            .sum();
    return total / Math.max(1, stores) * 9 / 10;
  }

  /** Deletes the records of tombstone stores that have no peers left, and returns how many. */
  public int deleteTombstones() {
    return deleteTombstones(0);
  }

  private int deleteTombstones(long silentNanos) {
    lock.lock();
    try {
      int deleted = 0;
      ClusterImage image = loop.image();
      for (StoreInfo store : image.storeList()) {
        if (store.isRemoved()
            && store.silentNanos(image.nowNanos()) >= silentNanos
            && image.regions().onStore(store.id()).regionCount() == 0) {
          meta.delete(paths.storeWeight(store.id()));
          meta.delete(paths.storeLimit(store.id()));
          meta.delete(paths.store(store.id()));
          loop.offer(new ClusterCommand.StoreDrop(store.id()));
          deleted++;
        }
      }
      if (deleted > 0) {
        awaitLoop();
      }
      return deleted;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Sets the {@link ReportedVersion}, and applies it to the running Rutile stores. A failure may
   * leave some of them unchanged, until the call is repeated.
   */
  public void setReportedVersion(ReleaseVersion version) {
    lock.lock();
    try {
      ReportedVersion.set(meta, paths, version);
      for (StoreInfo store : loop.image().liveStores()) {
        if (describe(store.meta()).program().isRutile()) {
          update(store.meta().toBuilder().setVersion(version.toString()).build());
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** The lowest version of all stores in use. A store must be compatible with it to register. */
  static ReleaseVersion clusterVersion(ClusterImage image) {
    ReleaseVersion lowest = null;
    for (StoreInfo store : image.liveStores()) {
      ReleaseVersion version = ReleaseVersion.parse(store.meta().getVersion());
      if (version != null && (lowest == null || version.compareTo(lowest) < 0)) {
        lowest = version;
      }
    }
    return lowest == null ? ReleaseVersion.CURRENT : lowest;
  }
}
