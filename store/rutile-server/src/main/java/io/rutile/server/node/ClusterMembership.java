package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.release.Build;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.base.thread.Fatal;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.accesspb.Policy;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.rpc.access.AccessControl;
import io.rutile.server.access.PolicyWatch;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.join.JoinCheck;
import io.rutile.server.join.PdRelease;
import io.rutile.server.join.SharedSettings;
import io.rutile.server.metrics.PdMetrics;
import io.rutile.store.Store;
import io.rutile.store.StoreIdentity;
import io.rutile.store.StoreIdentityException;
import io.rutile.store.pd.BlockingPdCalls;
import io.rutile.txn.storage.TxnStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store's cluster membership: the checks before it joins, its registration, and its copy of PD's
 * metadata. Used by the thread that starts the store; the accessors are thread-safe.
 */
final class ClusterMembership {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMembership.class);

  private final TikvConfig config;
  private final PdClient pd;
  private final ClientPdGateway gateway;
  private final StoreAddresses addresses;
  private final PdMetadataWiring pdMetadata;
  private final IdentityChecks identity;
  private final io.rutile.proto.metapb.Store meta;

  /** The store ID found in the data at startup; 0 for a new store. */
  private final long storedId;

  /**
   * Runs the checks before joining. Rejects a store that is incompatible with the cluster, or whose
   * data directory is an old copy or a clone.
   */
  ClusterMembership(
      NodeContext context,
      StoreNetwork network,
      StorePorts ports,
      PdClient pd,
      PdMetadataWiring pdMetadata,
      StoreData data)
      throws IOException {
    Clock clock = context.clock();
    this.config = context.config();
    this.pd = pd;
    this.pdMetadata = pdMetadata;
    this.gateway =
        context.register(new ClientPdGateway(pd, new PdMetrics(context.metrics(), clock)));
    this.addresses = new StoreAddresses(gateway);
    this.storedId = StoreIdentity.storedId(data.engine(), pd.clusterId());
    startMetadataSync(context, network, ports.access());
    Path directory = Path.of(config.storage().dataDir());
    this.identity = context.register(new IdentityChecks(pd, directory, clock, context.fatal()));
    BlockingPdCalls pdCalls = new BlockingPdCalls(clock);
    List<io.rutile.proto.metapb.Store> stores =
        pdCalls.await(gateway::isBootstrapped) ? pdCalls.await(gateway::allStores) : List.of();
    JoinCheck joinCheck = new JoinCheck(stores, network.tls());
    check(joinCheck, ports.address());
    ReleaseVersion oldestPd = PdRelease.oldest(pdCalls.await(gateway::members), network.tls());
    // TiKV sends CheckLeader to this address only.
    this.meta =
        io.rutile.proto.metapb.Store.newBuilder()
            .setAddress(ports.address())
            .setPeerAddress(ports.address())
            .setStatusAddress(ports.statusAddress())
            .setVersion(joinCheck.versionToReport(oldestPd))
            .setGitHash(Build.GIT_HASH)
            .setStartTimestamp(clock.wallMillis() / 1000)
            .setDeployPath(directory.toAbsolutePath().toString())
            .addAllLabels(labels(stores))
            .build();
  }

  /** Starts copying PD's metadata. The data must be known to belong to PD's cluster. */
  private void startMetadataSync(NodeContext context, StoreNetwork network, AccessControl access) {
    try {
      context.register(pdMetadata).start(pd);
      if (network.tls() != null) {
        Consumer<Policy> onPolicy = policy -> access.update(pdMetadata.metadata().onPolicy(policy));
        context.onStop(PolicyWatch.start(pd, onPolicy, context.clock(), network.timers()));
      }
    } catch (CorruptionException e) {
      throw new StoreIdentityException(
          e.getMessage() + "; correct it in PD, this store's files are not at fault");
    }
  }

  private void check(JoinCheck joinCheck, String address) throws IOException {
    boolean isMember = storedId != 0;
    if (!isMember) {
      List<String> incompatibilities =
          joinCheck.incompatibilities(
              SharedSettings.of(config.storage().api(), config.raftstore()));
      if (!incompatibilities.isEmpty()) {
        throw new StoreIdentityException(
            "this store cannot join the cluster: " + String.join("; ", incompatibilities));
      }
    }
    identity.checkApiVersion(config.storage().api(), isMember, joinCheck::apiVersion);
    if (isMember) {
      StoreDirectories.stamps(config, pd.clusterId(), storedId).check();
      identity.claim(storedId, address, joinCheck.isOnlyStore(storedId));
    }
  }

  /**
   * Returns the labels to register. A rebuilt store also keeps the labels that were set through PD.
   * Its directories record the old store ID until the new store has registered, so the labels are
   * found again after an interrupted start.
   */
  private List<StoreLabel> labels(List<io.rutile.proto.metapb.Store> stores) throws IOException {
    Map<String, String> labels = new LinkedHashMap<>();
    if (stores.stream().noneMatch(store -> store.getId() == storedId)) {
      long oldId = StoreDirectories.stamps(config, pd.clusterId(), storedId).predecessorId();
      stores.stream()
          .filter(store -> store.getId() == oldId && store.getPhysicallyDestroyed())
          .flatMap(store -> store.getLabelsList().stream())
          .forEach(label -> labels.put(label.getKey(), label.getValue()));
    }
    labels.putAll(config.server().labels());
    return labels.entrySet().stream()
        .map(label ->
            StoreLabel.newBuilder().setKey(label.getKey()).setValue(label.getValue()).build())
        .toList();
  }

  PdClient pd() {
    return pd;
  }

  ClientPdGateway gateway() {
    return gateway;
  }

  StoreAddresses addresses() {
    return addresses;
  }

  PdMetadataWiring pdMetadata() {
    return pdMetadata;
  }

  /** The metadata that the store registers with PD, without its ID. */
  io.rutile.proto.metapb.Store meta() {
    return meta;
  }

  /** See {@link IdentityChecks#fatal}. */
  Fatal fatal() {
    return identity.fatal();
  }

  /**
   * Called once the store has its ID and has loaded its peers. The store must start even if its
   * disk is full.
   */
  void onOpened(long storeId) throws IOException {
    if (storedId == 0) {
      identity.claim(storeId, meta.getAddress(), false);
    }
    try {
      StoreDirectories.stamps(config, pd.clusterId(), storeId).advance();
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("failed to record the start in the store's directories");
    }
  }

  /** Attaches the running store, so that it can give a restored PD the metadata that PD lost. */
  void bind(Store store, TxnStorage storage) {
    pdMetadata.bind(store, storage, () -> registerAgain(store.storeId()));
  }

  private void registerAgain(long storeId) {
    Async.whenComplete(
        gateway.putStore(meta.toBuilder().setId(storeId).build()),
        (_, failure) -> {
          if (failure != null) {
            LOG.atWarn()
                .addKeyValue("error", failure.getMessage())
                .log("failed to register with the restored PD, restart this store");
          }
        });
  }
}
