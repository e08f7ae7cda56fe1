package io.rutile.verify.server;

import io.rutile.base.clock.Clock;
import io.rutile.base.thread.Fatal;
import io.rutile.client.internal.raw.RawOps;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Router;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.kvrpcpb.Context;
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
import org.awaitility.Awaitility;

/** PD and one store in this JVM, with free ports. Used by one test thread. */
public final class OneNode implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** A new cluster is split at once where the raw keys and rows of the first keyspace lie. */
  private static final int FIRST_REGIONS = 5;

  /** What would have ended the process. */
  public final ConcurrentLinkedQueue<String> fatal = new ConcurrentLinkedQueue<>();

  public final PdServer pd;
  public final StoreNode store;
  final LiveConfig config;

  private OneNode(PdServer pd, LiveConfig config) {
    this.pd = pd;
    this.config = config;
    Fatal recording = (reason, cause) -> fatal.add(reason + ": " + cause);
    this.store = StoreNode.start(config, recording);
  }

  /**
   * @param items of the store, over those of a shared machine
   */
  static OneNode start(PdServerConfig pdConfig, Path directory, Map<String, String> items) {
    PdServer pd = PdServer.start(pdConfig);
    try {
      return new OneNode(pd, storeConfig(pd, directory, items));
    } catch (RuntimeException e) {
      pd.close();
      throw e;
    }
  }

  public static OneNode start(Path directory, Map<String, String> items) {
    return start(
        PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", 0), directory, items);
  }

  static LiveConfig storeConfig(PdServer pd, Path directory, Map<String, String> items) {
    LocalStore store = new LocalStore(directory.resolve("tikv")).pd(pd.clientUrl()).setAll(items);
    return new LiveConfig(store.config(), null, level -> {});
  }

  /** A client of this cluster; close it before the cluster. */
  Client client(ChannelOptions options) {
    return new Client(options);
  }

  public Client client() {
    return client(ChannelOptions.DEFAULT);
  }

  @Override
  public void close() {
    store.close();
    pd.close();
  }

  /** Raw keys in API V1, and what they need. */
  public final class Client implements AutoCloseable {
    public final ChannelPool channels;
    final GrpcPdClient pdClient;
    private final RawOps raw;

    private Client(ChannelOptions options) {
      channels = new ChannelPool(options);
      pdClient = GrpcPdClient.connect(channels, List.of(pd.clientUrl()), Clock.system(), PATIENCE);
      Cluster cluster = new Cluster(channels, pdClient, Clock.system());
      raw = new RawOps(new Router(cluster, Keyspace.RAW_V1), PATIENCE, false);
    }

    void put(byte[] key, byte[] value) {
      Futures.awaitWrite(raw.put(key, value, RawOps.NO_TTL));
    }

    Optional<byte[]> get(byte[] key) {
      return Futures.await(raw.get(key));
    }

    void putAll(List<Entry> entries) {
      Futures.awaitWrite(raw.putAll(entries, RawOps.NO_TTL));
    }

    /** The store's services, without any retries. */
    public TikvGrpc.TikvBlockingStub tikv() {
      return TikvGrpc.newBlockingStub(channels.channel(store.address()))
          .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    /**
     * The context of requests for that raw key; waits until the regions are there that a new
     * cluster gets, and PD knows the leader of this one.
     */
    public Context context(byte[] key) {
      AtomicReference<RegionInfo> found = new AtomicReference<>();
      Awaitility.await()
          .atMost(PATIENCE)
          .until(() -> {
            if (pdClient.scanRegions(new byte[0], new byte[0], FIRST_REGIONS).get().size()
                < FIRST_REGIONS) {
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
