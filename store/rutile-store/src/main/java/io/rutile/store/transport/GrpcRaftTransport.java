package io.rutile.store.transport;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.rate.RateLimiter;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.snapshot.SnapshotSource;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The Raft transport over gRPC. For each store, it has a few {@code BatchRaft} streams that the
 * store loops share, one stream for liveness heartbeats, and one for each snapshot. A loop
 * iteration's messages for a store are batched into frames ({@code BatchRaftMessage}s). A link that
 * is down or whose queue is full drops messages, since Raft retransmits.
 *
 * <p>Thread-safe; never blocks. Snapshots are read and sent by virtual threads, and the caller
 * limits their concurrency.
 */
public final class GrpcRaftTransport implements RaftTransport {
  /** Notified of link failures, on any thread. */
  public interface Listener {
    /** The link for Raft messages broke. Called once per outage. */
    void onUnreachable(long storeId);

    /** The store does not serve liveness heartbeats. */
    default void onHeartbeatsUnsupported(long storeId) {}
  }

  /** The streams to one store; each connects on first use. */
  private record Links(List<StoreLink> raft, HeartbeatLink heartbeats) {}

  private final StoreStream.Dialer dialer;
  private final Listener listener;
  private final MemoryQuota queues = new MemoryQuota(Share.RAFT_SEND_QUEUES.bytes());
  private final ConcurrentHashMap<Long, Links> links = new ConcurrentHashMap<>();
  private final ExecutorService senders =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("snap-send-", 0).factory());
  private final RateLimiter snapshotRate;
  private volatile long snapshotBytesPerSecond;
  private volatile long snapshotBudget;
  private volatile int maxFrameMessages = 256;
  private volatile int connections = 1;

  /**
   * Creates the transport. The caller keeps ownership of {@code channels} and {@code timers}.
   *
   * @param snapshotBytesPerSecond the combined limit for outgoing snapshots, {@code
   *     server.snap-io-max-bytes-per-sec}; 0 for none
   */
  public GrpcRaftTransport(
      ChannelPool channels,
      PdGateway pd,
      Clock clock,
      Timers timers,
      long snapshotBytesPerSecond,
      Listener listener) {
    this.dialer = new StoreStream.Dialer(channels, pd, timers);
    this.snapshotBytesPerSecond = snapshotBytesPerSecond;
    this.snapshotRate = new RateLimiter(this::snapshotLimit, clock);
    this.listener = listener;
  }

  /** Changes the combined limit for outgoing snapshots; 0 for none. */
  public void setSnapshotBytesPerSecond(long limit) {
    snapshotBytesPerSecond = limit;
  }

  /** Temporarily throttles snapshots below their limit; 0 for no extra throttling. */
  public void setSnapshotBudget(long bytesPerSecond) {
    snapshotBudget = bytesPerSecond;
  }

  private long snapshotLimit() {
    return RateLimiter.stricter(snapshotBytesPerSecond, snapshotBudget);
  }

  /** Sets the number of Raft connections to each store, before the first message is sent. */
  public void setConnections(int count) {
    connections = count;
  }

  public void setMaxFrameMessages(int limit) {
    maxFrameMessages = limit;
  }

  @Override
  public int send(int loop, long storeId, List<RaftMessage> messages) {
    List<StoreLink> raft = links(storeId).raft();
    return raft.get(loop % raft.size()).send(messages);
  }

  @Override
  public void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done) {
    StoreLink link = links(head.getToPeer().getStoreId()).raft().getFirst();
    senders.execute(() -> {
      boolean sent = false;
      try (source) {
        sent = new SnapshotSend(link, snapshotRate, dialer.timers()).run(head, source);
      } finally {
        done.accept(sent);
      }
    });
  }

  @Override
  public void sendHeartbeat(Heartbeat heartbeat) {
    links(heartbeat.getToStoreId()).heartbeats().send(heartbeat);
  }

  @Override
  public void onHeardFrom(long storeId) {
    Links existing = links.get(storeId);
    if (existing != null) {
      existing.raft().forEach(StoreLink::onStoreAlive);
      existing.heartbeats().onStoreAlive();
    }
  }

  @Override
  public void close() {
    senders.shutdownNow();
    for (Links storeLinks : links.values()) {
      storeLinks.raft().forEach(StoreLink::close);
      storeLinks.heartbeats().close();
    }
  }

  private Links links(long storeId) {
    Links existing = links.get(storeId);
    return existing != null ? existing : links.computeIfAbsent(storeId, this::newLinks);
  }

  private Links newLinks(long storeId) {
    return new Links(
        IntStream.range(0, connections)
            .mapToObj(i ->
                new StoreLink(
                    storeId, i, dialer, queues, () -> maxFrameMessages, listener::onUnreachable))
            .toList(),
        new HeartbeatLink(storeId, dialer, listener::onHeartbeatsUnsupported));
  }
}
