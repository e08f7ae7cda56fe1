package io.rutile.pd.retention;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.gc.GcScope;
import io.rutile.pd.gc.RetentionRound;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs GC for {@code gc.retention}, as periodic {@link RetentionRound}s, while this member is the
 * PD leader. Owned by its virtual thread.
 */
public final class RetentionWorker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionWorker.class);

  /**
   * The maximum interval between rounds, which is TiDB's default. A round scans every region, so it
   * wakes hibernated ones.
   */
  private static final Duration MAX_INTERVAL = Duration.ofMinutes(10);

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  private record Term(long number, RetentionRound round) {}

  private final Supplier<@Nullable LeaderSession> sessions;
  private final ChannelPool channels;
  private final String ownUrl;
  private final Clock clock;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread = Thread.ofVirtual().name("gc-retention").unstarted(this::run);
  private @Nullable Long lastRoundNanos;
  private @Nullable Term term;

  public RetentionWorker(
      Supplier<@Nullable LeaderSession> sessions,
      ChannelPool channels,
      String ownUrl,
      Clock clock) {
    this.sessions = sessions;
    this.channels = channels;
    this.ownUrl = ownUrl;
    this.clock = clock;
  }

  public void start() {
    thread.start();
  }

  private void run() {
    try {
      while (!closed.await(1, TimeUnit.SECONDS)) {
        LeaderSession session = sessions.get();
        if (session != null && session.isBootstrapped()) {
          runIfDue(session);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void runIfDue(LeaderSession session) {
    Duration retention = session.config().current().gc().retention().duration();
    if (term == null || term.number != session.term()) {
      term =
          new Term(
              session.term(),
              new RetentionRound(clock, session.gc(), session.meta(), this::resolveLocks));
    }
    RetentionRound round = term.round;
    try {
      round.publish(retention);
      if (!retention.isZero() && isDue(retention) && isInUse(session)) {
        lastRoundNanos = clock.monotonicNanos();
        round.advance(retention, session.oracle().current());
      }
    } catch (RuntimeException e) {
      if (closed.getCount() > 0) {
        LOG.atWarn()
            .addKeyValue("error", e.getMessage())
            .setCause(e instanceof RutileException ? null : e)
            .log("failed to advance the GC safe point, will retry");
      }
    }
  }

  private boolean isDue(Duration retention) {
    long intervalNanos = Math.min(retention.toNanos() / 2, MAX_INTERVAL.toNanos());
    return lastRoundNanos == null || clock.monotonicNanos() - lastRoundNanos >= intervalNanos;
  }

  /**
   * Whether the cluster has data or has run GC before. An empty cluster has no garbage, and may be
   * waiting for the restore of an incremental backup or a log, which needs the safe point to be
   * below the full backup.
   */
  private static boolean isInUse(LeaderSession session) {
    return session.cluster().usage().hasData()
        || session.gc().allStates().stream().anyMatch(state -> state.gcSafePoint() != 0);
  }

  private Map<GcScope, Long> resolveLocks(Map<GcScope, Long> targets) {
    List<String> self = List.of(ChannelPool.withoutScheme(ownUrl));
    try (PdClient pd = GrpcPdClient.connect(channels, self, clock, CONNECT_TIMEOUT)) {
      return new OldLockResolver(new Cluster(channels, pd, clock), targets).resolve();
    }
  }

  @Override
  public void close() {
    closed.countDown();
    thread.interrupt();
  }
}
