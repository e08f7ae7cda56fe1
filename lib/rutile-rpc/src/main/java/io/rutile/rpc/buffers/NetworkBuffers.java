package io.rutile.rpc.buffers;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.internal.PlatformDependent;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.LogThrottle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the network buffers of a process's incoming connections. Every call and connection
 * allocates through its own {@link BufferAccount}, so the count is exact.
 *
 * <p>When usage exceeds three quarters of the direct memory, calls and connections are evicted
 * (ended) to free their buffers. Stalled ones, which hold buffers without making progress, go
 * first, longest stall first. Next come the calls of the connection that holds the most, large and
 * new calls first. Old calls are evicted last, because they carry a client's other requests, and so
 * that at least some of many concurrent uploads finish. A connection is closed only if it is
 * stalled itself. Calls and connections that are marked as coming from other cluster nodes (peers)
 * are never evicted.
 *
 * <p>Pausing reads from a socket would not help, because freeing buffers requires reading its
 * window updates and the rest of its partial messages.
 *
 * <p>Thread-safe. The monitor is taken only above the limit.
 */
public final class NetworkBuffers {
  private static final Logger LOG = LoggerFactory.getLogger(NetworkBuffers.class);

  public static final NetworkBuffers PROCESS =
      new NetworkBuffers(PlatformDependent.maxDirectMemory(), Clock.system());

  /** After this long without progress, a call with large buffers is stalled. */
  private static final long STALL_NANOS = Duration.ofMillis(250).toNanos();

  /** The stall threshold for small calls and for connections, which must survive a GC pause. */
  private static final long LONG_STALL_NANOS = Duration.ofSeconds(5).toNanos();

  /**
   * A candidate for eviction.
   *
   * @param stalledNanos how long it has been stalled; 0 if it is not
   */
  private record Holder(
      BufferAccount account, long stalledNanos, long connectionBytes, boolean large) {}

  private static final Comparator<Holder> EVICTION_ORDER =
      Comparator.comparingLong(Holder::stalledNanos)
          .thenComparingLong(Holder::connectionBytes)
          .thenComparing(Holder::large)
          .thenComparingInt(holder -> holder.account().streamId)
          .reversed();

  final LongAdder total = new LongAdder();
  private final Map<BufferAccount, Channel> connections = new ConcurrentHashMap<>();
  private final Clock clock;
  private final LogThrottle warnings;
  private final long limitBytes;

  /**
   * Higher than the eviction limit, because evicted buffers are freed with a delay. The memory
   * above the hard limit is reserved for other cluster nodes and outgoing connections.
   */
  private final long hardLimitBytes;

  public NetworkBuffers(long directBytes, Clock clock) {
    this.clock = clock;
    this.warnings = new LogThrottle(clock, Duration.ofMinutes(1));
    this.limitBytes = directBytes / 4 * 3;
    this.hardLimitBytes = directBytes / 8 * 7;
  }

  /** Gives a new connection its allocator. Call it before the first read. */
  public BufferAccount open(Channel channel) {
    BufferAccount account =
        new BufferAccount(this, null, 0, () -> channel.eventLoop().execute(() -> abort(channel)));
    channel.config().setAllocator(account);
    connections.put(account, channel);
    channel.closeFuture().addListener(_ -> connections.remove(account));
    return account;
  }

  /**
   * Closes a connection, skipping the graceful shutdowns of TLS and HTTP/2, which would wait for
   * the client.
   */
  public static void abort(Channel channel) {
    ChannelHandlerContext head = channel.pipeline().firstContext();
    var _ = head == null ? channel.close() : head.close();
  }

  public long usedBytes() {
    return total.sum();
  }

  boolean isHalfFull() {
    return total.sum() > limitBytes / 2;
  }

  long nowNanos() {
    return clock.monotonicNanos();
  }

  /** Evicts holders if the total is over the limit. Returns false if still over the hard limit. */
  boolean makeRoom() {
    if (total.sum() <= limitBytes) {
      return true;
    }
    evict();
    return total.sum() <= hardLimitBytes;
  }

  private synchronized void evict() {
    List<Holder> holders = new ArrayList<>();
    long freedBytes = 0;
    for (BufferAccount connection : connections.keySet()) {
      freedBytes += collectCandidates(connection, holders);
    }
    // Read the total last, so that buffers freed meanwhile do not cause unnecessary evictions.
    long remaining = total.sum() - freedBytes;
    if (remaining <= limitBytes) {
      return;
    }
    holders.sort(EVICTION_ORDER);
    // Free a little more than needed, so that the next allocation does not start another pass.
    long target = limitBytes - limitBytes / 32;
    for (int i = 0; i < holders.size() && remaining > target; i++) {
      BufferAccount victim = holders.get(i).account();
      remaining -= victim.bytes();
      victim.evict();
      long evicted = warnings.record();
      if (evicted > 0) {
        Channel client = connections.get(victim.connection);
        LOG.atWarn()
            .addKeyValue("last_client", client == null ? null : client.remoteAddress())
            .addKeyValue("evicted", evicted)
            .addKeyValue("limit_bytes", limitBytes)
            .log("network buffers are full; ending stalled calls and connections, then new calls");
      }
    }
  }

  /**
   * Adds a connection's eviction candidates to the list. Returns the bytes held by its already
   * evicted accounts, which are about to be freed.
   */
  private static long collectCandidates(BufferAccount connection, List<Holder> holders) {
    List<BufferAccount> accounts = new ArrayList<>(connection.calls);
    accounts.add(connection);
    long connectionBytes = accounts.stream().mapToLong(BufferAccount::bytes).sum();
    long freedBytes = 0;
    for (BufferAccount account : accounts) {
      boolean isCall = account.streamId > 0;
      long idleNanos = account.stalledNanos();
      boolean stalled = idleNanos >= (isCall && account.isLarge() ? STALL_NANOS : LONG_STALL_NANOS);
      if (account.isEvicted() || connection.isEvicted()) {
        freedBytes += account.bytes();
      } else if (!account.isPeer() && (stalled || (isCall && account.bytes() > 0))) {
        holders.add(
            new Holder(account, stalled ? idleNanos : 0, connectionBytes, account.isLarge()));
      }
    }
    return freedBytes;
  }
}
