package io.rutile.cli.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.stub.ClientCalls;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.ErrorCategory;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.ConflictException;
import io.rutile.client.RawKv;
import io.rutile.client.Rutile;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import io.rutile.client.internal.raw.RawOps;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeResponse;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.node.LocalStore;
import io.rutile.server.node.StoreNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** PD and one store in this JVM, on free ports, with clients that connect on first use. */
public final class OneNode implements AutoCloseable {
  public static final Duration LONG_TIMEOUT = Duration.ofSeconds(60);
  public static final ClientOptions LONG_TIMEOUT_OPTIONS =
      ClientOptions.DEFAULT.withConnectTimeout(LONG_TIMEOUT).withTimeout(LONG_TIMEOUT);

  /**
   * A new cluster is pre-split at the bounds of the first keyspace's raw and transactional keys.
   */
  private static final int INITIAL_REGIONS = 5;

  /** The errors that would have ended a store's process. */
  public final ConcurrentLinkedQueue<String> fatalErrors = new ConcurrentLinkedQueue<>();

  public final PdServer pd;
  public final StoreNode store;
  public final LiveConfig config;

  private Client shared;
  private Rutile db;

  private OneNode(PdServer pd, LiveConfig config) {
    this.pd = pd;
    this.config = config;
    this.store = StoreNode.start(config, (reason, cause) -> fatalErrors.add(reason + ": " + cause));
  }

  /** Starts a store with {@code settings} overriding the settings of a {@link LocalStore}. */
  public static OneNode start(Path directory, Map<String, String> settings) {
    return start(
        PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", 0), directory, settings);
  }

  public static OneNode start(
      PdServerConfig pdConfig, Path directory, Map<String, String> settings) {
    PdServer pd = PdServer.start(pdConfig);
    try {
      return new OneNode(pd, storeConfig(pd, directory, settings));
    } catch (RuntimeException e) {
      pd.close();
      throw e;
    }
  }

  public static LiveConfig storeConfig(PdServer pd, Path directory, Map<String, String> settings) {
    LocalStore store =
        new LocalStore(directory.resolve("tikv")).pd(pd.clientUrl()).setAll(settings);
    return new LiveConfig(store.config(), null, level -> {});
  }

  /** Retries {@code work} after conflicts, and after timeouts on a busy machine. */
  public static <T> T withRetries(Supplier<T> work) {
    while (true) {
      try {
        return work.get();
      } catch (ConflictException | UnavailableException | UndeterminedException e) {
        // Retry.
      } catch (PdException e) {
        if (e.category() != ErrorCategory.RETRY_LATER) {
          throw e;
        }
      }
    }
  }

  public String endpoint() {
    return pd.clientUrl().replace("http://", "");
  }

  /** Returns the application client, which is closed with the cluster. */
  public synchronized Rutile db() {
    if (db == null) {
      db = connect(LONG_TIMEOUT_OPTIONS);
    }
    return db;
  }

  public RawKv raw() {
    return db().raw();
  }

  public PdClient pdClient() {
    return shared().pdClient;
  }

  /** Returns a channel to the store. */
  public Channel channel() {
    return shared().channels.channel(store.address());
  }

  private synchronized Client shared() {
    if (shared == null) {
      shared = client();
    }
    return shared;
  }

  /** Connects another application client. Close it before the cluster. */
  public Rutile connect(ClientOptions options) {
    return Rutile.connect(pd.clientUrl(), options);
  }

  /** Creates a low-level client. Close it before the cluster. */
  public Client client() {
    return client(ChannelOptions.DEFAULT);
  }

  public Client client(ChannelOptions options) {
    return new Client(options);
  }

  /** Returns a router for transactional keys in API V1. */
  public Router router() {
    return new Router(shared().cluster, Keyspace.TXN_V1);
  }

  /** Sends a transactional request to the region of {@code key}, and retries region errors. */
  public <Q extends MessageLite, A> A send(Bytes key, Rpc<Q, A> rpc, Function<Context, Q> request) {
    Router router = router();
    return router.send(key.toByteArray(), rpc, request, router.backoff(LONG_TIMEOUT)).join();
  }

  /** Sends a request with its existing context, to simulate a delayed message. */
  public <Q extends MessageLite, A> A resend(Rpc<Q, A> rpc, Q request) {
    A response =
        ClientCalls.blockingUnaryCall(channel(), rpc.method(), CallOptions.DEFAULT, request);
    assertThat(rpc.regionError(response)).isNull();
    return response;
  }

  /** Returns the locks whose keys start with {@code prefix}, in the region that contains it. */
  public List<LockInfo> locks(Bytes prefix) {
    ScanLockRequest.Builder request =
        ScanLockRequest.newBuilder().setMaxVersion(PdClient.await(pdClient().tso()));
    return send(prefix, Rpc.SCAN_LOCK, c -> request.setContext(c).build()).getLocksList().stream()
        .filter(lock -> Bytes.of(lock.getKey().toByteArray()).startsWith(prefix))
        .toList();
  }

  /** Splits at the encoded form of these keys, as a transactional client does. */
  public void splitAt(String... keys) {
    Stream.of(keys).forEach(key -> split(key, false));
  }

  /** Splits at these exact bytes, which need not be valid encoded keys. */
  public void splitAtRaw(String... keys) {
    Stream.of(keys).forEach(key -> split(key, true));
  }

  /** Splits at the key itself if {@code raw} is set, and otherwise at its encoded form. */
  public void split(String key, boolean raw) {
    byte[] bound = raw ? key.getBytes(UTF_8) : KeyCodec.encode(key.getBytes(UTF_8));
    SplitRegionRequest.Builder request =
        SplitRegionRequest.newBuilder().setIsRawKv(raw).addSplitKeys(ByteString.copyFromUtf8(key));
    await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          Region region = pdClient().getRegion(bound).join().map(RegionInfo::region).orElse(null);
          if (region == null || region.getStartKey().equals(ByteString.copyFrom(bound))) {
            return region != null;
          }
          shared()
              .tikv()
              .splitRegion(request.setContext(Route.contextOf(region, region.getPeers(0))).build());
          return false;
        });
  }

  /** Leaves an async commit lock, which blocks readers of the key until it is resolved. */
  public long lock(byte[] key) {
    return lock(key, Duration.ofHours(1));
  }

  public long lock(byte[] key, Duration ttl) {
    long start = withRetries(() -> PdClient.await(pdClient().tso()));
    PrewriteResponse response =
        shared()
            .tikv()
            .kvPrewrite(
                PrewriteRequest.newBuilder()
                    .setContext(txnContext(key))
                    .addMutations(
                        Mutation.newBuilder()
                            .setOp(Op.Put)
                            .setKey(ByteString.copyFrom(key))
                            .setValue(ByteString.copyFromUtf8("locked")))
                    .setPrimaryLock(ByteString.copyFrom(key))
                    .setStartVersion(start)
                    .setLockTtl(ttl.toMillis())
                    .setUseAsyncCommit(true)
                    .build());
    assertThat(response.getErrorsList()).isEmpty();
    assertThat(response.hasRegionError()).isFalse();
    return start;
  }

  public void destroyRange(String start, String end) {
    UnsafeDestroyRangeRequest.Builder request =
        UnsafeDestroyRangeRequest.newBuilder()
            .setStartKey(ByteString.copyFromUtf8(start))
            .setEndKey(ByteString.copyFromUtf8(end));
    assertThat(shared().tikv().unsafeDestroyRange(request.build()))
        .isEqualTo(UnsafeDestroyRangeResponse.getDefaultInstance());
  }

  public void rollBack(byte[] key, long start) {
    BatchRollbackResponse response =
        shared()
            .tikv()
            .kvBatchRollback(
                BatchRollbackRequest.newBuilder()
                    .setContext(txnContext(key))
                    .addKeys(ByteString.copyFrom(key))
                    .setStartVersion(start)
                    .build());
    assertThat(response.hasError() || response.hasRegionError()).isFalse();
  }

  private Context txnContext(byte[] key) {
    Region region =
        withRetries(() -> PdClient.await(pdClient().getRegion(KeyCodec.encode(key))))
            .orElseThrow()
            .region();
    return Route.contextOf(region, region.getPeers(0));
  }

  @Override
  public synchronized void close() {
    if (db != null) {
      db.close();
    }
    if (shared != null) {
      shared.close();
    }
    store.close();
    pd.close();
  }

  /** A low-level client for the store's RPCs and for RawKV in API V1. */
  public final class Client implements AutoCloseable {
    public final ChannelPool channels;
    public final GrpcPdClient pdClient;
    private final Cluster cluster;
    private final RawOps raw;

    private Client(ChannelOptions options) {
      channels = new ChannelPool(options);
      pdClient =
          GrpcPdClient.connect(channels, List.of(pd.clientUrl()), Clock.system(), LONG_TIMEOUT);
      cluster = new Cluster(channels, pdClient, Clock.system());
      raw = new RawOps(new Router(cluster, Keyspace.RAW_V1), LONG_TIMEOUT, false);
    }

    public void put(byte[] key, byte[] value) {
      Futures.awaitWrite(raw.put(key, value, RawOps.NO_TTL));
    }

    public Optional<byte[]> get(byte[] key) {
      return Futures.await(raw.get(key));
    }

    public void putAll(List<Entry> entries) {
      Futures.awaitWrite(raw.putAll(entries, RawOps.NO_TTL));
    }

    /** Returns a stub for the store's RPCs, without any retries. */
    public TikvGrpc.TikvBlockingStub tikv() {
      return TikvGrpc.newBlockingStub(channels.channel(store.address()))
          .withDeadlineAfter(LONG_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /**
     * Returns a request context for a raw key. Waits for a new cluster's initial splits and
     * elections.
     */
    public Context context(byte[] key) {
      AtomicReference<RegionInfo> found = new AtomicReference<>();
      await()
          .until(() -> {
            if (pdClient.scanRegions(new byte[0], new byte[0], INITIAL_REGIONS).get().size()
                < INITIAL_REGIONS) {
              return false;
            }
            pdClient.getRegion(key).get().ifPresent(found::set);
            return found.get() != null && found.get().leader() != null;
          });
      return Context.newBuilder()
          .setClusterId(pd.clusterId())
          .setRegionId(found.get().region().getId())
          .setRegionEpoch(found.get().region().getRegionEpoch())
          .setPeer(found.get().leader())
          .build();
    }

    @Override
    public void close() {
      pdClient.close();
      channels.close();
    }
  }
}
