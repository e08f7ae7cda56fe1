package io.rutile.client.internal.rpc;

import com.google.protobuf.MessageLite;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.netty.EventLoops;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends all requests for a store on one {@link BatchStream}, and replaces the stream when it
 * breaks. Large requests go as unary calls, so that they neither delay the others nor take the
 * stream down by exceeding the store's message limit. The streams end with the channels.
 */
public final class BatchTransport implements Transport {
  private static final int BATCHED_BYTES_MAX = 1 << 20;

  private final ChannelPool channels;
  private final EventLoops loops;
  private final Transport unary;
  private final Map<String, BatchStream> streams = new ConcurrentHashMap<>();

  public BatchTransport(ChannelPool channels, EventLoops loops) {
    this.channels = channels;
    this.loops = loops;
    this.unary = new UnaryTransport(channels);
  }

  @Override
  public <Q extends MessageLite, A> Call<A> send(String address, Rpc<Q, A> rpc, Q request) {
    Rpc.Slot<Q, A> slot = rpc.slot();
    return slot == null || request.getSerializedSize() > BATCHED_BYTES_MAX
        ? unary.send(address, rpc, request)
        : stream(address).send(slot, request);
  }

  private BatchStream stream(String address) {
    BatchStream stream = streams.get(address);
    if (stream != null && stream.isOpen()) {
      return stream;
    }
    return streams.compute(
        address,
        (key, current) ->
            current != null && current.isOpen()
                ? current
                : BatchStream.open(channels.channel(address), loops.group().next()));
  }
}
