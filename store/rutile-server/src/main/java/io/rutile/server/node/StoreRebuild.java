package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import io.rutile.base.thread.Fatal;
import io.rutile.client.pd.PdClient;
import io.rutile.dashboard.DashboardJson;
import io.rutile.dashboard.Vitals;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.raftlog.DirectoryLock;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.HttpServer;
import io.rutile.rpc.http.Router;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.TikvConfig;
import io.rutile.store.pd.BlockingPdCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a store, and rebuilds it from the other stores if its own files are corrupt. The files
 * stay untouched until PD has {@linkplain ReplicaRetirement removed the store's peers and its ID}.
 * They are then {@linkplain CorruptFiles moved aside}, and the store starts with a new ID. Under
 * its old ID it could vote on behalf of removed peers, since it has lost their tombstones. A start
 * after a crash resumes the rebuild. See {@code specs/Rebuild.tla}. Used by the thread that starts
 * the store.
 */
public final class StoreRebuild {
  private static final Logger LOG = LoggerFactory.getLogger(StoreRebuild.class);
  private static final Duration PD_ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

  private final TikvConfig config;
  private final RutileException corruption;
  private final Clock clock = Clock.system();
  private final BlockingPdCalls pdCalls = new BlockingPdCalls(clock);

  private StoreRebuild(TikvConfig config, RutileException corruption) {
    this.config = config;
    this.corruption = corruption;
  }

  /** Like {@link StoreNode#start}, but a corrupt store may wait while a region has no quorum. */
  public static StoreNode startOrRebuild(LiveConfig live, Fatal fatal) {
    try {
      return StoreNode.start(live, fatal);
    } catch (RutileException e) {
      if (e.category() != ErrorCategory.CORRUPTION) {
        throw e;
      }
      // Invalid data with a valid checksum may be a bug, or may have come from another store.
      if (!EngineException.isCorruption(e) && !e.code().equals(ErrorCodes.ENGINE_DATA_LOSS)) {
        throw StoreStartException.notRebuilt(
            e, "neither the engine nor the Raft log reports a corrupt file");
      }
      return rebuild(live, fatal, e);
    }
  }

  /** Restarts a store that was closed {@linkplain StoreNode#restartNeeded for that purpose}. */
  public static StoreNode restart(StoreNode closed, Fatal fatal) {
    LiveConfig live = closed.config().withoutListeners();
    return closed
        .corruptMetadata()
        .map(cause ->
            rebuild(live, fatal, new CorruptionException(ErrorCodes.ENGINE_DATA_LOSS, cause)))
        .orElseGet(() -> startOrRebuild(live, fatal));
  }

  private static StoreNode rebuild(LiveConfig live, Fatal fatal, RutileException corruption) {
    if (!live.current().raftstore().scrub().rebuildCorruptStore()) {
      throw corruption;
    }
    LOG.error(
        "store failed to start because its data is corrupt; trying to rebuild it", corruption);
    try {
      return new StoreRebuild(live.current(), corruption).run(live, fatal);
    } catch (IOException failure) {
      throw StoreStartException.unusable(live.current().storage().dataDir(), failure);
    }
  }

  private StoreNode run(LiveConfig live, Fatal fatal) throws IOException {
    checkFiles();
    try (TlsIdentity tls = config.security().tls().map(TlsIdentity::load).orElse(null);
        EventLoops loops = EventLoops.create("rebuild", 1);
        ChannelPool channels = new ChannelPool(ChannelOptions.of(tls), loops);
        DirectoryLock _ = DirectoryLock.acquire(config.raftLogDir());
        HttpServer _ = startProbeServer(loops, tls);
        PdClient pd =
            PdConnector.connect(
                channels, config.pd().endpoints(), clock, PD_ATTEMPT_TIMEOUT, LOG::warn)) {
      Store old = findStore(pd);
      retire(old, pd, new ReplicaRetirement(pd, tls, clock), fatal);
      CorruptFiles.moveAside(config);
      LOG.atWarn()
          .addKeyValue("old_store_id", old.getId())
          .addKeyValue("engine_files", CorruptFiles.engineDir(config))
          .addKeyValue("raft_log_files", CorruptFiles.raftLogDir(config))
          .log(
              "starting the store empty under a new ID; delete its old files once all regions are"
                  + " replicated. If the disk has no room for both, move them to another disk now, or"
                  + " delete them if every region has a leader");
    }
    return StoreNode.start(live.withoutListeners(), fatal);
  }

  private void checkFiles() throws IOException {
    CorruptFiles.requireAccess(config);
    Optional<String> reason = CorruptFiles.reasonNotToRebuild(config);
    if (reason.isPresent()) {
      throw notRebuiltError(reason.get());
    }
    try {
      FileEncryption.prepare(config, clock);
    } catch (RutileException e) {
      throw notRebuiltError("the data keys may be at fault");
    }
  }

  /** Answers liveness probes, so that a supervisor does not kill the store while it waits. */
  private @Nullable HttpServer startProbeServer(EventLoops loops, @Nullable TlsIdentity tls) {
    if (config.server().statusAddr().isEmpty()) {
      return null;
    }
    Endpoint endpoint =
        Endpoint.of(config.server().statusAddr(), config.server().advertiseStatusAddr());
    Router router =
        new Router()
            .getAllowingAnyCertificate("/status", _ -> HttpResponse.empty(200))
            .get(Vitals.PATH, _ -> DashboardJson.response(Vitals.STARTING))
            .get("/ready", _ -> HttpResponse.text(500, "the store is being rebuilt"));
    return HttpServer.start(loops, endpoint.host(), endpoint.port(), router, tls);
  }

  /**
   * Finds the store that last ran in this directory. It is already deleted in PD if a rebuild was
   * interrupted.
   */
  private Store findStore(PdClient pd) {
    Endpoint endpoint = Endpoint.of(config.server().addr(), config.server().advertiseAddr());
    String address = endpoint.advertisedAddress(endpoint.port());
    String directory = Path.of(config.storage().dataDir()).toAbsolutePath().toString();
    List<Store> stores =
        pdCalls.await(pd::isBootstrapped) ? pdCalls.await(() -> pd.getAllStores(false)) : List.of();
    return stores.stream()
        .filter(
            store -> store.getAddress().equals(address) && store.getDeployPath().equals(directory))
        .max(Comparator.comparingLong(Store::getId))
        .orElseThrow(() -> notRebuiltError("PD knows no store at " + address + " in " + directory));
  }

  private void retire(Store store, PdClient pd, ReplicaRetirement retirement, Fatal fatal)
      throws IOException {
    long id = store.getId();
    if (!StoreDirectories.stamps(config, pd.clusterId(), id).check()
        && !retirement.hasNoPeers(id)) {
      throw notRebuiltError(
          "nothing shows that store " + id + " last ran with these directories; check the mounts");
    }
    Optional<Long> dependent = retirement.dependentRegion(id);
    if (dependent.isPresent()) {
      throw notRebuiltError("region " + dependent.get() + " has no majority without it");
    }
    try (var identity = new IdentityChecks(pd, Path.of(config.storage().dataDir()), clock, fatal)) {
      identity.requireOriginal(id, store.getAddress());
    }
    if (!retirement.hasStoppedHeartbeating(store, config.raftstore().heartbeat().store())) {
      throw notRebuiltError("another process is running as store " + id);
    }
    if (!retirement.retire(id)) {
      throw notRebuiltError("store " + id + " was deleted from the cluster");
    }
  }

  private StoreStartException notRebuiltError(String reason) {
    return StoreStartException.notRebuilt(corruption, reason);
  }
}
