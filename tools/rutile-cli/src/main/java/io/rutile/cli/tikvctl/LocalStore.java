package io.rutile.cli.tikvctl;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.file.TempDirectory;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.base.text.Causes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.engine.rocks.EngineDirectory;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.debugpb.BottommostLevelCompaction;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.MvccInfo;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.node.FileEncryption;
import io.rutile.store.region.DataKeys;
import io.rutile.store.repair.RegionRecords;
import io.rutile.store.repair.StoreRecords;
import io.rutile.txn.mvcc.MvccInfos;
import io.rutile.txn.mvcc.RangeProperties;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The engine and Raft log of a stopped store. Not thread-safe. */
final class LocalStore implements StoreView {
  private final KvEngine engine;
  private final RaftLog log;

  private LocalStore(KvEngine engine, RaftLog log) {
    this.engine = engine;
    this.log = log;
  }

  /**
   * @throws TikvCtlException if the configured directory holds no store, or the store is running
   */
  static LocalStore open(TikvConfig config) {
    String directory = config.storage().dataDir();
    if (!EngineDirectory.exists(config.engineDir())) {
      throw new TikvCtlException(
          directory
              + " is not a store's data directory: missing "
              + config.engineDir().resolve(EngineDirectory.CURRENT));
    }
    if (!SegmentRaftLog.exists(config.raftLogDir())) {
      throw new TikvCtlException(
          directory + " is not a store's data directory: no Raft log in " + config.raftLogDir());
    }
    TempDirectory.configureLibraries(Path.of(directory));
    try {
      FileKeys keys = FileEncryption.prepare(config, Clock.system());
      KvEngine engine = RocksKvEngine.open(config.engineDir(), config.rocks(), Map.of(), keys);
      try {
        RaftLog log = SegmentRaftLog.open(config.raftLogDir(), config.raftLog(), keys);
        return new LocalStore(engine, log);
      } catch (RuntimeException e) {
        engine.close();
        throw e;
      }
    } catch (EngineException e) {
      if (e.kind() == EngineException.Kind.LOCKED) {
        throw new TikvCtlException(directory + " is open in another process: stop the store first");
      }
      throw e;
    } catch (IOException e) {
      throw new TikvCtlException(directory + " cannot be read: " + Causes.describe(e));
    }
  }

  KvEngine engine() {
    return engine;
  }

  StoreRecords records() {
    return new StoreRecords(engine, log);
  }

  @Override
  public long clusterId() {
    return records().ident().getClusterId();
  }

  @Override
  public long storeId() {
    return records().ident().getStoreId();
  }

  @Override
  public APIVersion apiVersion() {
    return records().ident().getApiVersion();
  }

  /** Returns the IDs of all regions, including tombstones. */
  @Override
  public List<Long> regions() {
    return records().regions().stream().map(state -> state.getRegion().getId()).toList();
  }

  @Override
  public RegionRecords region(long id) {
    RegionRecords found = records().region(id);
    if (found.local() == null && found.raft() == null) {
      throw TikvCtlException.regionNotFound(id);
    }
    return found;
  }

  @Override
  public long size(long regionId, Cf cf) {
    RegionLocalState state = region(regionId).local();
    return state == null || state.getState() == PeerState.Tombstone
        ? 0
        : records().size(state.getRegion(), cf);
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    return engine.get(cf, key);
  }

  @Override
  public @Nullable Entry entry(long regionId, long index) {
    return records().entry(regionId, index);
  }

  @Override
  public Map<String, String> properties(byte[] start, byte[] end) {
    return RangeProperties.of(engine, DataKeys.of(start), DataKeys.endOf(end));
  }

  @Override
  public void scan(byte[] from, byte[] to, long limit, BiConsumer<byte[], MvccInfo> visitor) {
    long[] seen = {0};
    MvccInfos.scan(
        engine,
        from,
        to.length == 0 ? DataKeys.endOf(Bytes.EMPTY) : to,
        MemoryAccount.UNLIMITED,
        (key, info) -> {
          visitor.accept(key, info);
          return ++seen[0] != limit;
        });
  }

  @Override
  public void compact(CompactRequest range) {
    engine.compactRange(
        EngineKeys.parseCf(range.getCf()),
        range.getFromKey().toByteArray(),
        range.getToKey().toByteArray(),
        range.getBottommostLevelCompaction() == BottommostLevelCompaction.Force);
  }

  @Override
  public void close() {
    log.close();
    engine.close();
  }
}
