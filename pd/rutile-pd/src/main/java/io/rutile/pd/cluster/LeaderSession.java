package io.rutile.pd.cluster;

import io.rutile.base.clock.Clock;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.ConfigStore;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.gc.GcStates;
import io.rutile.pd.id.IdAllocator;
import io.rutile.pd.keyspace.KeyspaceBoundaries;
import io.rutile.pd.keyspace.Keyspaces;
import io.rutile.pd.meta.KeyDigits;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.resource.ControllerSettings;
import io.rutile.pd.resource.ResourceGroups;
import io.rutile.pd.schedule.placement.PlacementRules;
import io.rutile.pd.schedule.placement.RegionLabelRule;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.tso.TimestampOracle;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.keyspacepb.KeyspaceState;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.ErrorType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The state of a PD leader for one term. It is loaded from the replicated store when the term
 * begins and discarded when it ends, so that nothing leaks from one term into the next.
 */
public final class LeaderSession implements AutoCloseable {
  /** How long to wait for a keyspace's region boundaries. Shorter than the client's timeout. */
  private static final long BOUNDS_TIMEOUT_NANOS = 2_000_000_000L;

  private static final long BOUNDS_POLL_NANOS = 50_000_000L;

  private final LeaderEnvironment environment;
  private final Clock clock;
  private final long term;
  private final long clusterId;
  private final MetaKv meta;
  private final MetaPaths paths;
  private final IdAllocator ids;
  private final TimestampOracle oracle;
  private final ConfigStore config;
  private final Keyspaces keyspaces;
  private final GcStates gc;
  private final ResourceGroups resourceGroups;
  private final ReentrantLock bootstrapLock = new ReentrantLock();
  private final Set<Long> inheritedStores = new HashSet<>();
  private volatile @Nullable Cluster cluster;

  /**
   * Loads the leader's state, blocking on the replicated store.
   *
   * @param oracle the oracle, already started for this term
   */
  public LeaderSession(
      LeaderEnvironment environment,
      long term,
      long clusterId,
      MetaKv meta,
      TimestampOracle oracle,
      PdConfig initialConfig) {
    this.environment = environment;
    this.clock = environment.clock();
    this.term = term;
    this.clusterId = clusterId;
    this.meta = meta;
    this.paths = new MetaPaths(clusterId);
    this.oracle = oracle;
    KeyDigits.migrate(meta.exempt(), paths);
    this.ids = new IdAllocator(meta, paths.allocId());
    boolean exists = Cluster.exists(meta, paths);
    ids.rebase(exists ? oracle.downtimeMillis() : 0);
    this.config = new ConfigStore(clock, meta, paths, initialConfig);
    this.keyspaces = new Keyspaces(clock, meta, paths);
    this.gc = new GcStates(clock, meta, paths, keyspaces);
    this.resourceGroups = new ResourceGroups(clock, meta);
    ControllerSettings.initialize(meta);
    if (exists) {
      startCluster();
      cluster().image().storeList().forEach(store -> inheritedStores.add(store.id()));
    }
    config.setGuard((before, after) -> {
      Cluster currentCluster = cluster;
      if (currentCluster != null) {
        currentCluster.placement().onConfigChange(before, after);
      }
    });
    config.onChange(changed -> {
      Cluster currentCluster = cluster;
      if (currentCluster != null) {
        currentCluster.loop().offer(new ClusterCommand.ConfigChange(changed));
        currentCluster.replicationMode().onConfigChange(changed.replicationMode());
      }
    });
    if (exists) {
      config.adopt(cluster().placement()::appliedTo);
    }
  }

  /** Changes placement rules, and syncs the {@code replication} section with the default rule. */
  public void changeRules(PlacementRules.Change change) {
    PlacementRules rules = cluster().placement();
    config.adopt(current -> {
      rules.change(change);
      return rules.appliedTo(current);
    });
  }

  private void startCluster() {
    Cluster loaded =
        Cluster.load(environment, meta, paths, config.effective(), clusterId, ids, this::timestamp);
    cluster = loaded;
    addKeyspaceLabelRules(loaded);
    environment.threads().start(loaded.loop());
  }

  private long timestamp() {
    long timestamp = oracle.allocate(1);
    if (timestamp == TimestampOracle.RETRY) {
      throw ClusterException.unknown("the TSO window is exhausted");
    }
    return timestamp;
  }

  /** Adds the boundary label rule of every keyspace that lacks one. */
  private void addKeyspaceLabelRules(Cluster currentCluster) {
    RegionLabels labels = currentCluster.labeler().current();
    List<RegionLabelRule> missing = new ArrayList<>();
    for (KeyspaceMeta keyspace : keyspaces.list(0, 0)) {
      if (labels.rule(KeyspaceBoundaries.ruleId(keyspace.getId())) == null) {
        missing.add(KeyspaceBoundaries.rule(keyspace.getId()));
      }
    }
    if (!missing.isEmpty()) {
      currentCluster.labeler().putSystemRules(missing);
    }
  }

  /** Restores any of these keyspaces that PD has lost, from a store's copy of the metadata. */
  public void restoreKeyspaces(List<KeyspaceMeta> copies) {
    Cluster currentCluster = cluster;
    if (currentCluster != null) {
      copies.forEach(keyspaces::restore);
      addKeyspaceLabelRules(currentCluster);
    }
  }

  /** Creates a keyspace, and a label rule that splits regions at its boundaries. */
  public KeyspaceMeta createKeyspace(String name, Map<String, String> items) {
    Cluster currentCluster = cluster();
    KeyspaceMeta created = keyspaces.create(name, items);
    currentCluster.labeler().putSystemRules(List.of(KeyspaceBoundaries.rule(created.getId())));
    return created;
  }

  /** Creates a keyspace with a given ID and state, for restored data. */
  public KeyspaceMeta createKeyspace(
      int id, String name, KeyspaceState state, Map<String, String> items) {
    Cluster currentCluster = cluster();
    KeyspaceMeta created = keyspaces.create(id, name, state, items);
    currentCluster.labeler().putSystemRules(List.of(KeyspaceBoundaries.rule(id)));
    return created;
  }

  /**
   * Loads a keyspace once regions are split at its boundaries. Before that, a client would write to
   * a region shared with other keyspaces. Blocks briefly for a new keyspace, so call it on a
   * virtual thread.
   *
   * @throws ClusterException if the keyspace or its boundaries do not exist
   */
  public KeyspaceMeta loadKeyspace(String name) {
    KeyspaceMeta keyspace = keyspaces.load(name);
    long deadline = clock.monotonicNanos() + BOUNDS_TIMEOUT_NANOS;
    while (!hasBounds(keyspace)) {
      if (clock.monotonicNanos() - deadline >= 0) {
        throw new ClusterException(
            ErrorType.ENTRY_NOT_FOUND, "keyspace " + name + " has no region bounds yet");
      }
      LockSupport.parkNanos(BOUNDS_POLL_NANOS);
    }
    return keyspace;
  }

  private boolean hasBounds(KeyspaceMeta keyspace) {
    boolean raw = config.current().pdServer().keyType().equals("raw");
    RegionTree regions = cluster().image().regions().tree();
    return KeyspaceBoundaries.exist(keyspace.getId(), raw, regions);
  }

  public void bootstrap(Store store, Region region) {
    bootstrapLock.lock();
    try {
      if (cluster != null) {
        throw Cluster.alreadyBootstrapped();
      }
      Cluster.bootstrap(clock, meta.exempt(), paths, clusterId, config.current(), store, region);
      keyspaces.bootstrap();
      startCluster();
    } finally {
      bootstrapLock.unlock();
    }
  }

  public long term() {
    return term;
  }

  public long clusterId() {
    return clusterId;
  }

  public MetaKv meta() {
    return meta;
  }

  public MetaPaths paths() {
    return paths;
  }

  public IdAllocator ids() {
    return ids;
  }

  public TimestampOracle oracle() {
    return oracle;
  }

  public ConfigStore config() {
    return config;
  }

  public Keyspaces keyspaces() {
    return keyspaces;
  }

  public GcStates gc() {
    return gc;
  }

  public ResourceGroups resourceGroups() {
    return resourceGroups;
  }

  /** Whether a store had registered before this leadership began. */
  public boolean isInherited(StoreInfo store) {
    return inheritedStores.contains(store.id());
  }

  public boolean isBootstrapped() {
    return cluster != null;
  }

  /**
   * @throws ClusterException while the cluster is not bootstrapped
   */
  public Cluster cluster() {
    Cluster currentCluster = cluster;
    if (currentCluster == null) {
      throw ClusterException.notBootstrapped();
    }
    return currentCluster;
  }

  /** Runs the periodic maintenance tasks. Called on a virtual thread. */
  public void runMaintenance() {
    config.expire();
    Cluster currentCluster = cluster;
    if (currentCluster != null) {
      currentCluster.runMaintenance();
    }
  }

  @Override
  public void close() {
    Cluster currentCluster = cluster;
    if (currentCluster != null) {
      currentCluster.close();
    }
  }
}
