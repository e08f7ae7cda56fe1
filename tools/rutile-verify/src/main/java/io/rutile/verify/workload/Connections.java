package io.rutile.verify.workload;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.client.ClientOptions;
import io.rutile.client.RawKv;
import io.rutile.client.Rutile;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.client.internal.txn.LockResolver;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.SplitRegionResponse;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A client's connections to one cluster. Thread-safe. */
public final class Connections implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration RESOLVE_TIMEOUT = Duration.ofSeconds(20);
  private static final long SPLIT_TIMEOUT_SECONDS = 10;

  private final ChannelPool channels;
  private final GrpcPdClient pd;
  private final Rutile db;

  public Connections(String pdEndpoint) {
    this(List.of(pdEndpoint));
  }

  public Connections(List<String> pdEndpoints) {
    this(pdEndpoints, ChannelOptions.DEFAULT, ClientOptions.DEFAULT);
  }

  public Connections(List<String> pdEndpoints, ChannelOptions transport, ClientOptions options) {
    this.channels = new ChannelPool(transport);
    this.pd = GrpcPdClient.connect(channels, pdEndpoints, Clock.system(), CONNECT_TIMEOUT);
    this.db =
        Rutile.connect(String.join(",", pdEndpoints), options.withConnectTimeout(CONNECT_TIMEOUT));
  }

  /** Retries a call for as long as it fails with errors that faults or CPU starvation can cause. */
  public static <T> T withRetries(Supplier<T> call) {
    while (true) {
      try {
        return call.get();
      } catch (RuntimeException e) {
        if (!Clients.isTolerable(e)) {
          throw e;
        }
      }
    }
  }

  public PdClient pd() {
    return pd;
  }

  public Rutile db() {
    return db;
  }

  public RawKv raw() {
    return db.raw();
  }

  public List<RegionInfo> regions() {
    return PdClient.await(pd.scanRegions(new byte[0], new byte[0], 0));
  }

  /** The store that leads the region of a raw key. */
  public Optional<Long> leaderStoreOf(byte[] rawKey) {
    return PdClient.await(pd.getRegion(rawKey))
        .map(RegionInfo::leader)
        .map(Peer::getStoreId)
        .filter(id -> id != 0);
  }

  /** The ID of the store with this address. */
  public long storeIdByAddress(String address) {
    for (Store store : PdClient.await(pd.getAllStores(false))) {
      if (store.getAddress().equals(address)) {
        return store.getId();
      }
    }
    throw new IllegalStateException("PD knows no store at " + address);
  }

  /**
   * Whether every region has exactly {@code replicas} peers, all voters, and none pending or down.
   */
  public boolean isReplicated(int replicas) {
    List<RegionInfo> regions = regions();
    return !regions.isEmpty()
        && regions.stream()
            .allMatch(region ->
                region.region().getPeersCount() == replicas
                    && region.region().getPeersList().stream()
                        .allMatch(peer -> peer.getRole() == PeerRole.Voter)
                    && region.pendingPeers().isEmpty()
                    && region.downPeers().isEmpty());
  }

  /**
   * Splits at a raw key. Returns false if the store rejected the request or timed out; the caller
   * may retry.
   */
  public boolean split(byte[] rawKey) {
    return split(List.of(rawKey));
  }

  /** Splits one region at ascending raw keys. Returns false if the caller should retry. */
  public boolean split(List<byte[]> rawKeys) {
    byte[] last = rawKeys.getLast();
    RegionInfo region = PdClient.await(pd.getRegion(last)).orElse(null);
    if (region == null) {
      return false;
    }
    Peer leader = region.leader();
    if (leader == null || leader.getStoreId() == 0) {
      return false;
    }
    if (Arrays.equals(region.region().getStartKey().toByteArray(), last)) {
      return true;
    }
    Store store = PdClient.await(pd.getStore(leader.getStoreId()));
    SplitRegionRequest request =
        SplitRegionRequest.newBuilder()
            .setContext(Route.contextOf(region.region(), leader))
            .addAllSplitKeys(rawKeys.stream().map(ByteString::copyFrom).toList())
            .setIsRawKv(true)
            .build();
    try {
      SplitRegionResponse response =
          ClientCalls.blockingUnaryCall(
              channels.channel(store.getAddress()),
              TikvGrpc.getSplitRegionMethod(),
              CallOptions.DEFAULT.withDeadlineAfter(SPLIT_TIMEOUT_SECONDS, TimeUnit.SECONDS),
              request);
      return !response.hasRegionError();
    } catch (StatusRuntimeException e) {
      Status.Code code = e.getStatus().getCode();
      if (code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Resolves the put and delete locks of ended or expired transactions. A read does not suffice: it
   * resolves only the first locks of a transaction, and bypasses the rest.
   *
   * @return whether the range had no such locks, even of live transactions. If not, or if a request
   *     failed with a transient error, the caller may retry.
   */
  public boolean resolveLocks(Keyspace keyspace, KeyRange range) {
    Router router = new Router(new Cluster(channels, pd, Clock.system()), keyspace);
    byte[] from = keyspace.toRequestKey(range.start());
    byte[] end = keyspace.toRequestEndKey(range.end());
    boolean wasClear = true;
    try {
      while (true) {
        wasClear &= resolveRegionLocks(router, from, end);
        Route route = router.regions().cached(from);
        if (route == null) {
          return false;
        }
        from = Bytes.smallerEnd(route.end(), end);
        if (Arrays.equals(from, end)) {
          return wasClear;
        }
      }
    } catch (RequestException e) {
      if (!e.category().isTransient()) {
        throw e;
      }
      return false;
    }
  }

  private static boolean resolveRegionLocks(Router router, byte[] from, byte[] end) {
    ScanLockRequest.Builder request =
        ScanLockRequest.newBuilder()
            .setStartKey(ByteString.copyFrom(from))
            .setEndKey(ByteString.copyFrom(end))
            .setMaxVersion(
                Futures.await(router.cluster().timestamp(router.backoff(RESOLVE_TIMEOUT))));
    ScanLockResponse response =
        Futures.await(
            router.send(
                from,
                Rpc.SCAN_LOCK,
                context -> request.setContext(context).build(),
                router.backoff(RESOLVE_TIMEOUT)));
    LockResolver resolver = new LockResolver(router);
    Set<Long> transactions = new HashSet<>();
    for (LockInfo lock : response.getLocksList()) {
      boolean isWrite = lock.getLockType() == Op.Put || lock.getLockType() == Op.Del;
      if (isWrite && transactions.add(lock.getLockVersion())) {
        boolean _ = Futures.await(resolver.resolveRegion(lock, router.backoff(RESOLVE_TIMEOUT)));
      }
    }
    return transactions.isEmpty() && !response.hasError();
  }

  @Override
  public void close() {
    db.close();
    pd.close();
    channels.close();
  }
}
