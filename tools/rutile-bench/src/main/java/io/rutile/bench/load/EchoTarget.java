package io.rutile.bench.load;

import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;

/** The network baseline: an {@link EchoServer} in a separate process. */
final class EchoTarget implements Target {
  private final LoadConfig config;
  private final Measurement measurement = new Measurement("gRPC echo");
  private final EchoProcess server;
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);

  EchoTarget(LoadConfig config) {
    this.config = config;
    this.server = EchoProcess.start(config);
  }

  @Override
  public Measurement measurement() {
    return measurement;
  }

  @Override
  public void run(int warmupSeconds, int seconds, Progress progress) throws InterruptedException {
    Routes routes = new SingleServer(server.address());
    new LoadRun(measurement, config, routes, null, channels).run(warmupSeconds, seconds, progress);
  }

  @Override
  public void close() {
    channels.close();
    server.close();
  }
}
