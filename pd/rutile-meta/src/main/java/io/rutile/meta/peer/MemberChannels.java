package io.rutile.meta.peer;

import io.grpc.Channel;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;

/** Channels whose calls only one member of this cluster accepts. Thread-safe. */
public record MemberChannels(ChannelPool pool, MemberIdentity self) {
  /** A forwarded stream whose client stops reading buffers a whole window, so that is small. */
  public static final int FORWARDING_WINDOW_BYTES = 64 << 10;

  public Channel to(long memberId, String url) {
    return pool.channel(new ServerTarget(self.clusterId(), 0, memberId, url));
  }
}
