package io.rutile.client.internal.rpc;

import com.google.protobuf.MessageLite;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.rpc.netty.EventLoops;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends the requests for a store on one {@link BatchStream}, and replaces the stream when it
 * breaks. RPCs without a batch codec go as unary calls. So do large requests, so that they neither
 * delay the others nor take the stream down by exceeding the store's message limit. The streams end
 * with the channels.
 */
public final class BatchTransport implements Transport {
  private static final int MAX_BATCHED_BYTES = 1 << 20;

  private final ChannelPool channels;
  private final EventLoops loops;
  private final Transport unary;
  private final Map<ServerTarget, BatchStream> streams = new ConcurrentHashMap<>();

  public BatchTransport(ChannelPool channels, EventLoops loops) {
    this.channels = channels;
    this.loops = loops;
    this.unary = new UnaryTransport(channels);
  }

  @Override
  public <Q extends MessageLite, R> Call<R> send(ServerTarget store, Rpc<Q, R> rpc, Q request) {
    Rpc.BatchCodec<Q, R> codec = rpc.batchCodec();
    return codec == null || request.getSerializedSize() > MAX_BATCHED_BYTES
        ? unary.send(store, rpc, request)
        : stream(store).send(codec, request);
  }

  @Override
  public void retireStream(ServerTarget store) {
    BatchStream stream = streams.remove(store);
    if (stream != null) {
      stream.retire();
    }
  }

  private BatchStream stream(ServerTarget store) {
    BatchStream stream = streams.get(store);
    if (stream != null && stream.isOpen()) {
      return stream;
    }
    return streams.compute(
        store,
        (key, current) ->
            current != null && current.isOpen()
                ? current
                : BatchStream.open(channels.channel(store), loops.group().next()));
  }
}
