package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import io.rutile.base.thread.Fatal;
import io.rutile.client.pd.PdClient;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.raftlog.DirectoryLock;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.raftserverpb.StoreIdent;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.TikvConfig;
import io.rutile.store.region.LocalKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a store, and rebuilds it from the other stores if corruption keeps it from starting. Its
 * files stay untouched until PD has {@linkplain ReplicaRetirement removed all its peers}. Then they
 * are {@linkplain CorruptFiles set aside}, and the store starts empty under its old ID, to receive
 * peers with new IDs. Used by the thread that starts the store.
 */
public final class StoreRebuild {
  private static final Logger LOG = LoggerFactory.getLogger(StoreRebuild.class);
  private static final Duration PD_PATIENCE = Duration.ofSeconds(10);

  private final TikvConfig config;
  private final RutileException corruption;
  private final Clock clock = Clock.system();

  private StoreRebuild(TikvConfig config, RutileException corruption) {
    this.config = config;
    this.corruption = corruption;
  }

  /**
   * As {@link StoreNode#start}, but may wait for as long as a region of a corrupt store has no
   * majority.
   */
  public static StoreNode startOrRebuild(LiveConfig live, Fatal fatal) {
    try {
      return StoreNode.start(live, fatal);
    } catch (RutileException e) {
      if (e.category() != ErrorCategory.CORRUPTION) {
        throw e;
      }
      return rebuild(live, fatal, e);
    }
  }

  /** Starts a store again that was closed because it {@linkplain StoreNode#restartNeeded asked}. */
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
    LOG.error("corruption keeps the store from starting; trying to rebuild it", corruption);
    try {
      new StoreRebuild(live.current(), corruption).run();
    } catch (IOException failure) {
      throw StoreStartException.unusable(live.current().storage().dataDir(), failure);
    }
    return StoreNode.start(live.withoutListeners(), fatal);
  }

  private void run() throws IOException {
    if (CorruptFiles.exist(config)) {
      throw refusal(
          "it was rebuilt before. Check the disk, then delete "
              + CorruptFiles.ofEngine(config)
              + " and "
              + CorruptFiles.ofRaftLog(config));
    }
    FileKeys keys;
    try {
      keys = FileEncryption.prepare(config, clock);
    } catch (RutileException e) {
      throw refusal("the data keys may be at fault");
    }
    StoreIdent ident;
    try (DirectoryLock _ = DirectoryLock.take(Files.createDirectories(config.raftLogDir()));
        TlsIdentity tls = config.security().tls().map(TlsIdentity::load).orElse(null);
        ChannelPool channels = new ChannelPool(ChannelOptions.of(tls));
        PdClient pd =
            PdSearch.untilFound(channels, config.pd().endpoints(), clock, PD_PATIENCE, LOG::warn)) {
      ident =
          StoreIdent.newBuilder()
              .setClusterId(pd.clusterId())
              .setStoreId(retire(new ReplicaRetirement(pd, clock)))
              .setApiVersion(config.storage().api())
              .build();
      CorruptFiles.setAside(config);
    }
    createEmpty(ident, keys);
    LOG.atWarn()
        .addKeyValue("store_id", ident.getStoreId())
        .addKeyValue("engine_files", CorruptFiles.ofEngine(config))
        .addKeyValue("raft_log_files", CorruptFiles.ofRaftLog(config))
        .log("starting the store empty; delete its old files once all regions are replicated");
  }

  /** The data may not say who this store is, so PD does. Returns its ID. */
  private long retire(ReplicaRetirement retirement) {
    Endpoint endpoint = Endpoint.of(config.server().addr(), config.server().advertiseAddr());
    String address = endpoint.advertisedAt(endpoint.port());
    String directory = Path.of(config.storage().dataDir()).toAbsolutePath().toString();
    Store store =
        retirement
            .find(address, directory)
            .orElseThrow(() -> refusal("PD knows no store at " + address + " in " + directory));
    Optional<Long> dependent = retirement.dependentRegion(store.getId());
    if (dependent.isPresent()) {
      throw refusal("region " + dependent.get() + " has no majority without it");
    }
    if (!retirement.isSilent(store, config.raftstore().heartbeat().store())) {
      throw refusal("another process is running as store " + store.getId());
    }
    retirement.retireAll(store.getId());
    return store.getId();
  }

  /** An ID without a Raft log would be refused, so the log comes first. */
  private void createEmpty(StoreIdent ident, @Nullable FileKeys keys) {
    try (RocksKvEngine engine =
            RocksKvEngine.open(config.engineDir(), config.rocks(), Map.of(), keys);
        SegmentRaftLog _ = SegmentRaftLog.open(config.raftLogDir(), config.raftLog(), keys);
        WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.RAFT, LocalKeys.storeIdent(), ident.toByteArray());
      engine.write(batch, true);
    }
  }

  private StoreStartException refusal(String reason) {
    return StoreStartException.notRebuilt(corruption, reason);
  }
}
