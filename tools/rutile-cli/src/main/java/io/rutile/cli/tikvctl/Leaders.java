package io.rutile.cli.tikvctl;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.debug.DebugClient;
import io.rutile.client.debug.DebugException;
import io.rutile.client.internal.route.RegionWalk;
import io.rutile.client.internal.route.RegionWalk.Slice;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.Optional;

/**
 * Calls the leader of each region in a range of encoded keys, retrying across splits, merges and
 * failovers.
 */
record Leaders(PdClient pd, ChannelPool channels) {
  /** The retry timeout, which is longer than a leader election takes. */
  static final Duration TIMEOUT = Duration.ofSeconds(25);

  /** A call to one region. It must be idempotent. */
  @FunctionalInterface
  interface Call {
    /** Returns the reason to retry, or empty on success. */
    Optional<String> send(DebugClient store, Slice slice);
  }

  /**
   * @throws TikvCtlException if a region keeps rejecting the call
   */
  void forEach(KeyRange range, Call call) {
    Optional<String> failure = walk().run(range.start(), range.end(), slice -> send(slice, call));
    if (failure.isPresent()) {
      throw new TikvCtlException(failure.get());
    }
  }

  private Optional<String> send(Slice slice, Call call) {
    Store leader = PdClient.await(pd.getStore(slice.leader().getStoreId()));
    try {
      return call.send(new DebugClient(channels, pd.clusterId(), leader), slice);
    } catch (DebugException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private RegionWalk walk() {
    return new RegionWalk(
        (from, to, limit) -> PdClient.await(pd.scanRegions(from, to, limit)),
        Clock.system(),
        TIMEOUT);
  }

  /** Returns the slice's start as a user key, or empty if it is the region's start. */
  static ByteString startKey(Slice slice) {
    return userKey(slice.start(), slice.region().getStartKey());
  }

  /** Returns the slice's end as a user key, or empty if it is the region's end. */
  static ByteString endKey(Slice slice) {
    return userKey(slice.end(), slice.region().getEndKey());
  }

  private static ByteString userKey(ByteString bound, ByteString regionBound) {
    return bound.equals(regionBound)
        ? ByteString.EMPTY
        : ByteString.copyFrom(KeyCodec.decodeBound(bound.toByteArray()));
  }
}
