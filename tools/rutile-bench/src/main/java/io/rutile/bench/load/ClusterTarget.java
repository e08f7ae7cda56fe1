package io.rutile.bench.load;

import io.rutile.base.clock.Clock;
import io.rutile.client.Rutile;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Router;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;

/** A cluster under test, found through its PD endpoints. */
final class ClusterTarget implements Target {
  private static final Duration PD_TIMEOUT = Duration.ofSeconds(10);

  private final LoadConfig config;
  private final Measurement measurement;
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final PdClient pd;
  private final Cluster cluster;
  private final Routes routes;

  /**
   * @param name the cluster's name in the report
   * @param endpoints addresses of PD members
   */
  ClusterTarget(String name, LoadConfig config, List<String> endpoints) {
    this.config = config;
    try {
      this.pd = GrpcPdClient.connect(channels, endpoints, Clock.system(), PD_TIMEOUT);
    } catch (RuntimeException e) {
      channels.close();
      throw e;
    }
    this.cluster = new Cluster(channels, pd, Clock.system());
    Keyspace keyspace = config.mode() == LoadConfig.Mode.TXN ? Keyspace.TXN_V1 : Keyspace.RAW_V1;
    this.routes = new ClusterRoutes(new Router(cluster, keyspace));
    this.measurement = new Measurement(name, new StoreCpuTime(pd));
  }

  /** Writes all keys once. */
  void load(Progress progress) throws InterruptedException {
    try (Rutile db = Rutile.connect(pd.leaderAddress())) {
      new Loader(config, db).load(progress);
    }
  }

  @Override
  public Measurement measurement() {
    return measurement;
  }

  @Override
  public void run(int warmupSeconds, int seconds, Progress progress) throws InterruptedException {
    Futures.await(routes.locate(KeyChooser.key(0))); // Fails if the cluster has no region yet.
    new LoadRun(measurement, config, routes, pd, channels).run(warmupSeconds, seconds, progress);
  }

  @Override
  public void close() {
    cluster.close(Duration.ZERO);
    pd.close();
    channels.close();
  }
}
