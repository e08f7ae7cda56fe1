package io.rutile.rpc.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.rutile.base.clock.Clock;
import io.rutile.base.log.LogThrottle;
import io.rutile.base.memory.MemoryQuota;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits what the connections of a port hold below the level of messages: unfinished TLS handshakes
 * and records, HTTP/1 heads, HTTP/2 frames and header blocks, and the queues of full sockets. Each
 * handler that keeps such state reports it to its connection's {@link Account}.
 *
 * <p>Together they may take half of the pool, and a twelfth even when messages have filled it.
 * Beyond that, the connection whose count has been unchanged for longest is closed. Connections
 * from other servers go last. Any client can pose as one, so the newest of them goes first.
 *
 * <p>Thread-safe. A connection that holds nothing takes no lock.
 */
public final class ConnectionBuffers {
  /** Bytes on the heap count this many times, because it has less room than the pool. */
  static final int HEAP_WEIGHT = 4;

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionBuffers.class);
  private static final long QUEUED_WRITE_BYTES = 128L * HEAP_WEIGHT;

  private final MemoryQuota pool;
  private final LogThrottle warnings = new LogThrottle(Clock.system(), Duration.ofMinutes(1));

  // Guarded by the monitor.
  private final SequencedSet<Account> clients = new LinkedHashSet<>();
  private final SequencedSet<Account> peers = new LinkedHashSet<>();
  private long totalBytes;

  public ConnectionBuffers(MemoryQuota pool) {
    this.pool = pool;
  }

  /** For a new connection, which has yet to be {@linkplain Account#attach attached}. */
  public Account newAccount() {
    return new Account();
  }

  /** Returns the connections to close, which no longer count. */
  private synchronized List<Account> update(Account account, long bytes) {
    if (account.removed) {
      return List.of();
    }
    long ceiling = totalBytes;
    charge(account, bytes);
    long guaranteed = pool.limitBytes() / 12;
    List<Account> victims = new ArrayList<>();
    while (totalBytes > Math.max(ceiling, guaranteed)
        && (totalBytes > pool.limitBytes() / 2 || pool.isUsedUp())) {
      Account victim = account.chargedBytes > guaranteed ? account : nextVictim();
      remove(victim);
      victims.add(victim);
    }
    return victims;
  }

  private Account nextVictim() {
    return clients.isEmpty()
        ? peers.reversed().stream().filter(peer -> peer.chargedBytes > 0).findFirst().orElseThrow()
        : clients.getFirst();
  }

  private void charge(Account account, long bytes) {
    pool.charge(bytes - account.chargedBytes);
    totalBytes += bytes - account.chargedBytes;
    account.chargedBytes = bytes;
    if (bytes == 0) {
      clients.remove(account);
    } else if (!peers.contains(account)) {
      clients.addLast(account);
    }
  }

  private synchronized void remove(Account account) {
    charge(account, 0);
    peers.remove(account);
    account.removed = true;
  }

  private synchronized void addPeer(Account account) {
    if (!account.removed) {
      clients.remove(account);
      peers.add(account);
    }
  }

  /** One connection, recounted after each batch of reads. Owned by its event loop. */
  public final class Account extends ChannelInboundHandlerAdapter {
    private final List<LongSupplier> holders = new ArrayList<>();
    private @Nullable ChannelHandlerContext context;
    private long countedBytes;

    // Guarded by the outer monitor.
    private long chargedBytes;
    private boolean removed;

    private Account() {}

    public void attach(Channel channel) {
      context = channel.pipeline().addFirst(this).context(this);
      channel.closeFuture().addListener(_ -> remove(this));
    }

    /** Adds the bytes that one handler holds. */
    public void include(LongSupplier heldBytes) {
      holders.add(heldBytes);
    }

    /** The connection carries a stream between the cluster's servers. */
    public void markPeer() {
      addPeer(this);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
      ctx.fireChannelReadComplete();
      recount();
    }

    /** May close this connection or others. */
    public void recount() {
      ChannelOutboundBuffer queue =
          context == null ? null : context.channel().unsafe().outboundBuffer();
      if (queue == null) {
        return; // closed
      }
      // Larger responses are counted by their senders.
      long bytes =
          queue.isEmpty()
              ? 0
              : queue.size() * QUEUED_WRITE_BYTES
                  + Math.min(queue.totalPendingWriteBytes(), HttpBuffers.FREE_RESPONSE_BYTES);
      for (int i = 0; i < holders.size(); i++) {
        bytes += holders.get(i).getAsLong();
      }
      if (bytes != countedBytes) {
        countedBytes = bytes;
        update(this, bytes).forEach(Account::close);
      }
    }

    /** Any thread. Skips the graceful shutdowns of TLS and HTTP/2, which wait for the client. */
    private void close() {
      ChannelHandlerContext head = Objects.requireNonNull(context);
      long closed = warnings.record();
      if (closed > 0) {
        LOG.atWarn()
            .addKeyValue("closed", closed)
            .addKeyValue("last_client", head.channel().remoteAddress())
            .log("closing stalled connections: they hold too many network buffers");
      }
      var _ = head.close();
    }
  }
}
