package io.rutile.store.transport;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.rate.RateLimiter;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.snapshot.SnapshotSource;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Raft over gRPC: one {@code BatchRaft} stream to each store that carries the messages of all
 * regions, and a stream of its own for each snapshot. What a loop's turn has for a store goes out
 * in one frame; a link that is down or whose queue is full drops messages, since Raft sends again.
 *
 * <p>Called by store loops; nothing here blocks. Snapshots are read and sent by virtual threads;
 * how many at a time is the limit of whoever asks for them.
 */
public final class GrpcRaftTransport implements RaftTransport {
  private final ChannelPool channels;
  private final PdGateway pd;
  private final LongConsumer unreachable;
  private final ConcurrentHashMap<Long, StoreLink> links = new ConcurrentHashMap<>();
  private final ExecutorService senders =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("snap-send-", 0).factory());
  private final Timers timers;
  private final RateLimiter snapshotRate;
  private volatile long snapshotBytesPerSecond;
  private volatile int frameMessagesMax = 256;

  /**
   * @param channels belongs to the caller
   * @param timers belongs to the caller
   * @param snapshotBytesPerSecond limit for all snapshots that are sent together, {@code
   *     server.snap-io-max-bytes-per-sec}; 0 for none
   * @param unreachable told the id of a store whose link broke
   */
  public GrpcRaftTransport(
      ChannelPool channels,
      PdGateway pd,
      Clock clock,
      Timers timers,
      long snapshotBytesPerSecond,
      LongConsumer unreachable) {
    this.channels = channels;
    this.pd = pd;
    this.timers = timers;
    this.snapshotBytesPerSecond = snapshotBytesPerSecond;
    this.snapshotRate = new RateLimiter(() -> this.snapshotBytesPerSecond, clock);
    this.unreachable = unreachable;
  }

  /** Changes the limit for all snapshots that are sent together; 0 for none. */
  public void setSnapshotBytesPerSecond(long changed) {
    snapshotBytesPerSecond = changed;
  }

  /** Changes how many messages are sent to a store together. */
  public void setFrameMessagesMax(int changed) {
    frameMessagesMax = changed;
  }

  @Override
  public int send(long storeId, List<RaftMessage> messages) {
    return link(storeId).send(messages);
  }

  @Override
  public void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done) {
    StoreLink link = link(head.getToPeer().getStoreId());
    senders.execute(() -> {
      boolean sent = false;
      try (source) {
        sent = new SnapshotSend(channels, link, snapshotRate, timers).run(head, source);
      } finally {
        done.accept(sent);
      }
    });
  }

  @Override
  public void close() {
    senders.shutdownNow();
    links.values().forEach(StoreLink::close);
  }

  private StoreLink link(long storeId) {
    StoreLink link = links.get(storeId);
    return link != null
        ? link
        : links.computeIfAbsent(
            storeId,
            id -> new StoreLink(id, channels, pd, timers, () -> frameMessagesMax, unreachable));
  }
}
