package io.rutile.pd.access;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.error.LogThrottle;
import io.rutile.meta.MetaKv;
import io.rutile.meta.RaftMetaStore;
import io.rutile.meta.RaftProgress;
import io.rutile.proto.accesspb.Policy;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.access.AccessPolicy;
import io.rutile.rpc.access.RequestFilter;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the access policy from this member's own replica, so it works without a leader.
 *
 * <p>The local copy is used once the member has replayed its log and is a voter; a new member
 * becomes a voter when it has caught up. Until then the client port allows only health checks, and
 * the peer port, through which the policy arrives, accepts any trusted certificate.
 *
 * <p>Thread-safe.
 */
public final class MemberAccess implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MemberAccess.class);
  private static final Duration INTERVAL = Duration.ofMillis(200);

  private final AccessControl clientPort;
  private final AccessControl peerPort;
  private final LogThrottle failures;
  private final ThreadTimers timers = new ThreadTimers("pd-access");
  private volatile Runnable refresh = () -> {};

  public MemberAccess(Clock clock, RequestFilter filter) {
    this.clientPort = new AccessControl(clock, filter);
    this.peerPort = new AccessControl(clock, RequestFilter.REJECT_ALL);
    this.failures = new LogThrottle(clock, Duration.ofMinutes(1));
    peerPort.update(Policy.getDefaultInstance());
  }

  public AccessControl clientPort() {
    return clientPort;
  }

  public AccessControl peerPort() {
    return peerPort;
  }

  /** Whether the member has applied every log entry that it knows to be committed. */
  public static boolean hasReplayed(RaftMetaStore store) {
    RaftProgress progress = store.progress();
    return progress.applied() >= progress.commit();
  }

  public static Policy stored(MetaKv meta) {
    return AccessPolicy.parse(meta.get(AccessPolicy.KEY));
  }

  /** Loads the policy now if the local replica is ready, and then polls it for changes. */
  public void follow(RaftMetaStore store, long memberId) {
    MetaKv meta = new MetaKv(store);
    refresh =
        () -> {
          if (clientPort.isLoaded() || (hasReplayed(store) && store.isVoter(memberId))) {
            Policy policy = stored(meta);
            peerPort.update(policy);
            clientPort.update(policy);
          }
        };
    poll();
  }

  /** Applies a change without waiting for the next poll. */
  public synchronized void refresh() {
    refresh.run();
  }

  private void poll() {
    try {
      refresh();
    } catch (RuntimeException e) {
      if (failures.record() > 0) {
        LOG.error("failed to refresh the access policy, the last one stays in force", e);
      }
    }
    timers.after(INTERVAL.toNanos(), this::poll);
  }

  @Override
  public void close() {
    timers.close();
  }
}
