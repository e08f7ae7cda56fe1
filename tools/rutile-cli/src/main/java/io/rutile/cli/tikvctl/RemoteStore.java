package io.rutile.cli.tikvctl;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.client.debug.DebugClient;
import io.rutile.client.debug.DebugException;
import io.rutile.engine.api.Cf;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.debugpb.GetAllRegionsInStoreRequest;
import io.rutile.proto.debugpb.GetClusterInfoRequest;
import io.rutile.proto.debugpb.GetRangePropertiesRequest;
import io.rutile.proto.debugpb.GetRequest;
import io.rutile.proto.debugpb.GetStoreInfoRequest;
import io.rutile.proto.debugpb.GetStoreInfoResponse;
import io.rutile.proto.debugpb.RaftLogRequest;
import io.rutile.proto.debugpb.RegionInfoRequest;
import io.rutile.proto.debugpb.RegionInfoResponse;
import io.rutile.proto.debugpb.RegionSizeRequest;
import io.rutile.proto.debugpb.ScanMvccRequest;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.MvccInfo;
import io.rutile.store.repair.RegionRecords;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A running store, accessed over gRPC. The caller owns the connections. */
final class RemoteStore implements StoreView {
  private final DebugClient store;

  RemoteStore(DebugClient store) {
    this.store = store;
  }

  DebugClient client() {
    return store;
  }

  @Override
  public long clusterId() {
    return store
        .debug(debug -> debug.getClusterInfo(GetClusterInfoRequest.getDefaultInstance()))
        .getClusterId();
  }

  private GetStoreInfoResponse info() {
    return store.debug(debug -> debug.getStoreInfo(GetStoreInfoRequest.getDefaultInstance()));
  }

  @Override
  public long storeId() {
    return info().getStoreId();
  }

  @Override
  public APIVersion apiVersion() {
    return info().getApiVersion();
  }

  @Override
  public List<Long> regions() {
    return store
        .debug(
            debug -> debug.getAllRegionsInStore(GetAllRegionsInStoreRequest.getDefaultInstance()))
        .getRegionsList();
  }

  @Override
  public RegionRecords region(long id) {
    RegionInfoRequest request = RegionInfoRequest.newBuilder().setRegionId(id).build();
    RegionInfoResponse info =
        callForRegion(id, () -> store.debug(debug -> debug.regionInfo(request)));
    return new RegionRecords(
        id,
        info.hasRegionLocalState() ? info.getRegionLocalState() : null,
        info.hasRaftLocalState() ? info.getRaftLocalState() : null,
        info.hasRaftApplyState() ? info.getRaftApplyState() : null);
  }

  @Override
  public long size(long regionId, Cf cf) {
    RegionSizeRequest request =
        RegionSizeRequest.newBuilder().setRegionId(regionId).addCfs(cf.wireName()).build();
    return callForRegion(regionId, () -> store.debug(debug -> debug.regionSize(request)))
        .getEntries(0)
        .getSize();
  }

  private static <R> R callForRegion(long id, Supplier<R> call) {
    try {
      return call.get();
    } catch (DebugException e) {
      if (e.isNotFound()) {
        throw TikvCtlException.regionNotFound(id);
      }
      throw e;
    }
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    GetRequest request =
        GetRequest.newBuilder().setDb(DB.KV).setCf(cf.wireName()).setKey(unsafeWrap(key)).build();
    try {
      return store.debug(debug -> debug.get(request)).getValue().toByteArray();
    } catch (DebugException e) {
      if (e.isNotFound()) {
        return null;
      }
      throw e;
    }
  }

  @Override
  public @Nullable Entry entry(long regionId, long index) {
    RaftLogRequest request =
        RaftLogRequest.newBuilder().setRegionId(regionId).setLogIndex(index).build();
    try {
      return store.debug(debug -> debug.raftLog(request)).getEntry();
    } catch (DebugException e) {
      if (e.isNotFound()) {
        return null;
      }
      throw e;
    }
  }

  @Override
  public Map<String, String> properties(byte[] start, byte[] end) {
    GetRangePropertiesRequest request =
        GetRangePropertiesRequest.newBuilder()
            .setStartKey(unsafeWrap(start))
            .setEndKey(unsafeWrap(end))
            .build();
    Map<String, String> properties = new LinkedHashMap<>();
    store
        .debug(debug -> debug.getRangeProperties(request))
        .getPropertiesList()
        .forEach(property -> properties.put(property.getKey(), property.getValue()));
    return properties;
  }

  @Override
  public void scan(byte[] from, byte[] to, long limit, BiConsumer<byte[], MvccInfo> visitor) {
    ScanMvccRequest request =
        ScanMvccRequest.newBuilder()
            .setFromKey(unsafeWrap(from))
            .setToKey(unsafeWrap(to))
            .setLimit(limit)
            .build();
    store.debug(debug -> {
      debug
          .scanMvcc(request)
          .forEachRemaining(found -> visitor.accept(found.getKey().toByteArray(), found.getInfo()));
      return limit;
    });
  }

  @Override
  public void compact(CompactRequest range) {
    store.debug(debug -> debug.compact(range));
  }

  @Override
  public void close() {
    // The caller closes the channels.
  }
}
