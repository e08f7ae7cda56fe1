package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.error.Async;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.thread.Fatal;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.accesspb.Policy;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.access.PolicyWatch;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.join.JoinCheck;
import io.rutile.server.join.PdRelease;
import io.rutile.server.join.SharedSettings;
import io.rutile.store.Store;
import io.rutile.store.StoreRefusedException;
import io.rutile.store.pd.PdAnswers;
import io.rutile.txn.storage.TxnStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store's place in its cluster: whether it may take part, and what it copies from PD and gives
 * back. Used by the thread that starts and stops the store, in the order of the methods.
 */
final class ClusterMembership implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMembership.class);

  /** The version and labels that a store reports to PD. */
  record Registration(String version, Map<String, String> labels) {}

  private final PdClient pd;
  private final ClientPdGateway gateway;
  private final PdMemory memory;
  private final Clock clock;
  private final IdentityChecks identity;
  private final Deque<AutoCloseable> started = new ArrayDeque<>();

  ClusterMembership(
      PdClient pd,
      ClientPdGateway gateway,
      PdMemory memory,
      Path directory,
      Clock clock,
      Fatal fatal) {
    this.pd = pd;
    this.gateway = gateway;
    this.memory = memory;
    this.clock = clock;
    this.identity = new IdentityChecks(pd, directory, clock, fatal);
  }

  /**
   * Starts copying PD's metadata. The data must be known to belong to PD's cluster.
   *
   * @param access enforces PD's access rules; null without TLS
   */
  void followPd(@Nullable AccessControl access, ThreadTimers timers) {
    started.push(memory);
    try {
      memory.start(pd);
      if (access != null) {
        Consumer<Policy> enforce = policy -> access.update(memory.kept().onPolicy(policy));
        started.push(PolicyWatch.start(pd, enforce, clock, timers));
      }
    } catch (CorruptionException e) {
      throw new StoreRefusedException(
          e.getMessage() + "; correct it in PD, this store's files are not at fault");
    }
  }

  /**
   * Refuses a store that does not fit the cluster, or whose data is a copy.
   *
   * @param storeId 0 for a new store
   */
  Registration check(TikvConfig config, long storeId, String address, @Nullable TlsIdentity tls)
      throws IOException {
    started.push(identity);
    boolean isMember = storeId != 0;
    PdAnswers answers = new PdAnswers(clock);
    List<io.rutile.proto.metapb.Store> stores =
        answers.await(gateway::isBootstrapped) ? answers.await(gateway::allStores) : List.of();
    JoinCheck cluster = new JoinCheck(stores, tls);
    if (!isMember) {
      List<String> obstacles =
          cluster.obstacles(SharedSettings.of(config.storage().api(), config.raftstore()));
      if (!obstacles.isEmpty()) {
        throw new StoreRefusedException(
            "this store cannot join the cluster: " + String.join("; ", obstacles));
      }
    }
    identity.checkApiVersion(config.storage().api(), isMember, cluster::apiVersion);
    if (isMember) {
      StoreDirectories.stamps(config, pd.clusterId(), storeId).check();
      identity.claim(storeId, address, cluster.hasOnly(storeId));
    }
    Map<String, String> labels = inheritedLabels(config, storeId, stores);
    labels.putAll(config.server().labels());
    return new Registration(
        cluster.versionToReport(PdRelease.oldest(answers.await(gateway::members), tls)), labels);
  }

  /**
   * A rebuilt store keeps the labels that were set through PD. Its directories name the old store
   * until the new one has registered, so an interrupted start finds them again.
   */
  private Map<String, String> inheritedLabels(
      TikvConfig config, long storeId, List<io.rutile.proto.metapb.Store> stores)
      throws IOException {
    Map<String, String> labels = new LinkedHashMap<>();
    if (stores.stream().noneMatch(store -> store.getId() == storeId)) {
      long oldId = StoreDirectories.stamps(config, pd.clusterId(), storeId).predecessorId();
      stores.stream()
          .filter(store -> store.getId() == oldId && store.getPhysicallyDestroyed())
          .flatMap(store -> store.getLabelsList().stream())
          .forEach(label -> labels.put(label.getKey(), label.getValue()));
    }
    return labels;
  }

  /** See {@link IdentityChecks#fatal}. */
  Fatal fatal() {
    return identity.fatal();
  }

  /** The store has loaded its peers. It must start even if its disk is full. */
  void onOpened(TikvConfig config, long storeId) {
    try {
      StoreDirectories.stamps(config, pd.clusterId(), storeId).advance();
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("failed to record the start in the store's directories");
    }
  }

  /** A new store has been given its ID. */
  void onFirstStart(long storeId, String address) throws IOException {
    identity.claim(storeId, address, false);
  }

  /**
   * @param meta what the store registers, should a restored PD have forgotten it
   */
  void bind(Store store, TxnStorage storage, Supplier<io.rutile.proto.metapb.Store> meta) {
    memory.bind(
        store, storage, () -> registerAgain(meta.get().toBuilder().setId(store.storeId()).build()));
  }

  private void registerAgain(io.rutile.proto.metapb.Store meta) {
    Async.whenComplete(
        gateway.putStore(meta),
        (_, failure) -> {
          if (failure != null) {
            LOG.atWarn()
                .addKeyValue("error", failure.getMessage())
                .log("failed to register with the restored PD, restart this store");
          }
        });
  }

  @Override
  public void close() {
    Opening.closeAll(started);
  }
}
