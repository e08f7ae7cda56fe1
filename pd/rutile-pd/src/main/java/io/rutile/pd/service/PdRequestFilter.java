package io.rutile.pd.service;

import com.google.protobuf.Message;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.keyspacepb.LoadKeyspaceByIDRequest;
import io.rutile.proto.keyspacepb.LoadKeyspaceRequest;
import io.rutile.proto.pdpb.ScatterRegionRequest;
import io.rutile.proto.resourcemanager.TokenBucketsRequest;
import io.rutile.rpc.access.Caller;
import io.rutile.rpc.access.RequestFilter;
import io.rutile.rpc.access.Right;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Restricts a tenant's requests to PD to its own data. */
public final class PdRequestFilter implements RequestFilter {
  /** The etcd key from which older clients read the GC safe point. A keyspace adds a prefix. */
  private static final String SAFE_POINT_KEY = "/tidb/store/gcworker/saved_safe_point";

  private final Supplier<@Nullable LeaderSession> leader;

  public PdRequestFilter(Supplier<@Nullable LeaderSession> leader) {
    this.leader = leader;
  }

  @Override
  public Message confine(Caller tenant, Message request) {
    Map<String, Integer> keyspaces = tenant.privileges().keyspaces();
    switch (request) {
      case LoadKeyspaceRequest load -> {
        if (!keyspaces.containsKey(load.getName())) {
          throw tenant.deny("load a keyspace that it has no grant for");
        }
      }
      case LoadKeyspaceByIDRequest load -> {
        if (!keyspaces.containsValue(load.getId())) {
          throw tenant.deny("load keyspace " + load.getId());
        }
      }
      case RangeRequest read -> {
        if (!read.getRangeEnd().isEmpty()
            || !read.getKey().toStringUtf8().endsWith(SAFE_POINT_KEY)) {
          throw tenant.deny("read etcd keys other than the GC safe point");
        }
      }
      case ScatterRegionRequest scatter -> checkScatter(tenant, scatter);
      // Every Go client opens this stream, but only those that use resource groups send on it.
      case TokenBucketsRequest _ -> throw tenant.deny("use resource groups", Right.ADMIN);
      default -> throw RequestFilter.unsupportedRequest(tenant, request);
    }
    return request;
  }

  /**
   * Allows a tenant to scatter regions that overlap its writable keys. client-go scatters the
   * regions that it has split off for a very large transaction.
   */
  private void checkScatter(Caller tenant, ScatterRegionRequest scatter) {
    LeaderSession session = leader.get();
    if (session == null || !session.isBootstrapped()) {
      return; // The call fails here, or is forwarded and checked by the leader.
    }
    for (long id : ScheduleCalls.regionsOf(scatter)) {
      RegionInfo region = session.cluster().image().regions().region(id);
      boolean denied =
          region == null
              ? tenant.privileges().writable().ranges().isEmpty()
              : tenant.privileges().writable().intersect(userKeys(region)).isEmpty();
      if (denied) {
        throw tenant.deny("scatter region " + id);
      }
    }
  }

  private static KeyRange userKeys(RegionInfo region) {
    return new KeyRange(
        KeyCodec.decodeBound(region.startKey()), KeyCodec.decodeBound(region.endKey()));
  }
}
