package io.rutile.meta.peer;

import io.grpc.Channel;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;

/**
 * Creates channels to members. Only the addressed member of this cluster accepts a channel's calls.
 * Thread-safe.
 */
public record MemberChannels(ChannelPool pool, MemberIdentity self) {
  /**
   * The flow control window of a forwarded stream. It is small, because a stream whose client stops
   * reading buffers a whole window.
   */
  public static final int FORWARDING_WINDOW_BYTES = 64 << 10;

  public Channel to(long memberId, String url) {
    return pool.channel(new ServerTarget(self.clusterId(), 0, memberId, url));
  }
}
