package io.rutile.pd.member;

import io.rutile.base.clock.ThreadTimers;
import io.rutile.meta.MetaStore;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning while this member does not count toward the quorum. Receiving a leader's
 * heartbeats does not prove that it counts, so the check is a linearizable read, which needs
 * connectivity in both directions and an up-to-date log.
 *
 * <p>Owned by: its timer thread.
 */
public final class ReadinessWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReadinessWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final int CHECKS_PER_WARNING = 3;

  private final MetaStore store;
  private final long memberId;
  private final ThreadTimers timers = new ThreadTimers("pd-readiness");
  private CompletableFuture<Void> read;
  private int failedChecks;

  public ReadinessWatch(MetaStore store, long memberId) {
    this.store = store;
    this.memberId = memberId;
    this.read = store.readBarrier().toCompletableFuture();
  }

  public void start() {
    timers.after(
        INTERVAL.toNanos(),
        () -> {
          check();
          start();
        });
  }

  private void check() {
    String reason = notReadyReason();
    if (reason == null) {
      if (failedChecks > 0) {
        LOG.info("this PD member is ready");
      }
      failedChecks = 0;
    } else if (failedChecks++ % CHECKS_PER_WARNING == 0) {
      LOG.atWarn()
          .addKeyValue("reason", reason)
          .addKeyValue("leader_id", Long.toUnsignedString(store.leadership().leaderId()))
          .log("this PD member is not ready");
    }
    read.cancel(false);
    read = store.readBarrier().toCompletableFuture();
  }

  private @Nullable String notReadyReason() {
    if (read.state() == Future.State.SUCCESS) {
      return store.isVoter(memberId) ? null : "it has not been promoted to a voter yet";
    }
    long leaderId = store.leadership().leaderId();
    if (leaderId == 0) {
      return "there is no leader; check that a majority of the members run and reach each other";
    }
    return store.members().stream().anyMatch(member -> member.getId() == leaderId)
        ? "it has not caught up with the leader; check that they reach each other's peer URLs"
        : "it cannot respond to the leader, which joined while it was down; check the leader's peer"
            + " URL, or transfer leadership to an older member";
  }

  @Override
  public void close() {
    timers.close();
  }
}
