package io.rutile.server.node;

import io.rutile.base.clock.ThreadTimers;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.DirectFrames;
import io.rutile.rpc.channel.Gzip;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.server.CallProxy;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.config.TikvConfig;
import io.rutile.store.transport.GrpcRaftTransport;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store's networking resources: event loops, timers, TLS identity and connections.
 *
 * @param tls null without TLS
 * @param directFrames whether small messages bypass gRPC's HTTP/2 framing, in both directions
 */
record StoreNetwork(
    EventLoops loops,
    ThreadTimers timers,
    @Nullable TlsIdentity tls,
    ChannelPool channels,
    boolean directFrames) {
  static final String THREAD_NAME = "grpc-server";

  private static final Logger LOG = LoggerFactory.getLogger(StoreNetwork.class);

  static StoreNetwork open(NodeContext context) throws IOException {
    TikvConfig config = context.config();
    EventLoops loops =
        context.register(EventLoops.create(THREAD_NAME, config.server().transportThreads()));
    ThreadTimers timers = context.register(new ThreadTimers("store-timer"));
    TlsIdentity tls =
        config
            .security()
            .tls()
            .map(files -> context.register(TlsIdentity.load(files)))
            .orElse(null);
    ChannelPool channels = context.register(new ChannelPool(ChannelOptions.of(tls), loops));
    boolean directFrames = config.server().directFrames() && DirectFrames.isSupported();
    if (directFrames) {
      channels.allowDirectSenders();
    } else if (config.server().directFrames()) {
      LOG.warn("direct frames are disabled: unsupported gRPC or Netty version");
    }
    return new StoreNetwork(loops, timers, tls, channels, directFrames);
  }

  ChannelPool forwardingChannels(NodeContext context) {
    return context.register(
        ChannelPool.forForwarding(
            ChannelOptions.of(tls).withWindow(CallProxy.WINDOW_BYTES), loops));
  }

  GrpcRaftTransport raftTransport(
      NodeContext context, ClientPdGateway pd, GrpcRaftTransport.Listener listener) {
    // PD may not support compressed requests, so with compression Raft uses separate connections.
    Gzip gzip = context.config().grpc().gzip();
    ChannelPool pool =
        gzip == null
            ? channels
            : context.register(new ChannelPool(ChannelOptions.of(tls).withGzip(gzip), loops));
    long snapshotRate = context.config().raftstore().snapshots().ioMaxBytesPerSecond();
    var transport =
        new GrpcRaftTransport(pool, pd, context.clock(), timers, snapshotRate, listener);
    transport.setConnections(context.config().raftstore().pools().raftConnections());
    context.applyAndWatchConfig(current -> {
      transport.setSnapshotBytesPerSecond(current.raftstore().snapshots().ioMaxBytesPerSecond());
      transport.setMaxFrameMessages(current.raftstore().pools().messagesPerFrame());
    });
    return transport;
  }
}
