package io.rutile.rpc.http;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.base.error.LogThrottle;
import io.rutile.rpc.buffers.NetworkBuffers;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the connections of one port within their share of the process's file descriptors.
 *
 * <p>At the limit, a new connection replaces an existing one, preferably one that has long been
 * idle. Rejecting the new one instead would let an application that leaks connections lock out all
 * other clients, including the other stores' Raft streams. The victim is chosen from a fixed-size
 * sample, so the cost per connection does not depend on the limit.
 *
 * <p>Thread-safe.
 */
public final class ConnectionLimit {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);
  private static final int SAMPLE_SIZE = 32;
  private static final int MIN_CONNECTIONS = 16;

  /**
   * A connection that has sent nothing yet is treated as if it had already been idle for this long
   * when it opened.
   */
  private static final long INITIAL_IDLE_NANOS = Duration.ofSeconds(10).toNanos();

  private final int max;
  private final Clock clock = Clock.system();
  private final LogThrottle warnings = new LogThrottle(clock, Duration.ofMinutes(1));

  // Guarded by the monitor.
  private final List<Connection> open = new ArrayList<>();
  private final RandomGenerator random = Randoms.system().create("connection-limit");

  public ConnectionLimit(int max) {
    this.max = max;
  }

  /** The process's limit of open files, divided by {@code divisor}. */
  public static int shareOfOpenFiles(int divisor) {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            && unix.getMaxFileDescriptorCount() > 0
        ? Math.clamp(unix.getMaxFileDescriptorCount() / divisor, MIN_CONNECTIONS, Integer.MAX_VALUE)
        : Integer.MAX_VALUE;
  }

  /** Returns a limit of one connection per {@code bytes} of heap. */
  public static int shareOfHeap(int bytes) {
    return Math.clamp(Runtime.getRuntime().maxMemory() / bytes, MIN_CONNECTIONS, Integer.MAX_VALUE);
  }

  /**
   * Registers a new connection, and closes another if the limit is reached. Call it on the
   * connection's event loop.
   *
   * @param hasCalls whether the connection has open calls; may be called from any thread
   */
  public void admit(Channel channel, BooleanSupplier hasCalls) {
    Connection connection = new Connection(channel, hasCalls);
    channel.pipeline().addFirst(connection);
    Connection victim = add(connection);
    channel.closeFuture().addListener(_ -> remove(connection));
    if (victim == null) {
      return;
    }
    long closed = warnings.record();
    if (closed > 0) {
      LOG.atWarn()
          .addKeyValue("address", channel.localAddress())
          .addKeyValue("limit", max)
          .addKeyValue("closed", closed)
          .addKeyValue("last_client", victim.channel.remoteAddress())
          .log(
              "too many connections, closing idle ones; look for a leak, or raise ulimit -n"
                  + " and the heap size");
    }
    NetworkBuffers.abort(victim.channel);
  }

  private synchronized @Nullable Connection add(Connection connection) {
    Connection victim = null;
    if (open.size() >= max) {
      victim = chooseVictim();
      remove(victim);
    }
    connection.index = open.size();
    open.add(connection);
    return victim;
  }

  /**
   * Samples the connections, and splits them into those with and without open calls. Returns the
   * longest idle one of the larger group. Leaked connections dominate the sample, and they all fall
   * into the same group.
   */
  private Connection chooseVictim() {
    List<Connection> withCalls = new ArrayList<>();
    List<Connection> withoutCalls = new ArrayList<>();
    for (int i = 0; i < Math.min(SAMPLE_SIZE, open.size()); i++) {
      // Sample randomly, because the connections that predate a leak are adjacent in the list.
      Connection sampled = open.get(open.size() <= SAMPLE_SIZE ? i : random.nextInt(open.size()));
      (sampled.hasCalls.getAsBoolean() ? withCalls : withoutCalls).add(sampled);
    }
    return Collections.min(
        withCalls.size() > withoutCalls.size() ? withCalls : withoutCalls,
        (a, b) -> Long.signum(a.lastReadNanos - b.lastReadNanos));
  }

  private synchronized void remove(Connection connection) {
    if (connection.index >= 0) {
      open.getLast().index = connection.index;
      open.set(connection.index, open.getLast());
      open.removeLast();
      connection.index = -1;
    }
  }

  private final class Connection extends ChannelInboundHandlerAdapter {
    private final Channel channel;
    private final BooleanSupplier hasCalls;
    private volatile long lastReadNanos = clock.monotonicNanos() - INITIAL_IDLE_NANOS;

    /** Its index in {@link #open}; negative once removed. */
    private int index;

    Connection(Channel channel, BooleanSupplier hasCalls) {
      this.channel = channel;
      this.hasCalls = hasCalls;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
      lastReadNanos = clock.monotonicNanos();
      ctx.fireChannelRead(bytes);
    }
  }
}
