package io.rutile.client.internal.route;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.Clock;
import io.rutile.client.pd.PdClient;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests which reason a timeout reports. */
class BackoffTest {
  private static final byte[] KEY = {'k'};
  private static final String LOCKED = "key \"k\" is locked";
  private static final String SILENT = "store 1: no response";

  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private volatile long nowMillis;
  private final Backoff backoff =
      new Backoff(new Cluster(channels, healthyPd(), manualClock()), Duration.ofSeconds(10));

  @AfterEach
  void close() {
    channels.close();
  }

  @Test
  void aLockComesBeforeAnAttemptThatTheDeadlineCutShort() {
    backoff.pauseForLock(LOCKED, KEY).join();
    backoff.redirect("not leader").join();
    passDeadline();
    assertTimesOut(
        backoff.pauseForLeader(SILENT, null), LOCKED + " (last attempt: " + SILENT + ")");
  }

  @Test
  void aWaiterThatWasAdmittedReportsBothTheLockAndASilentPd() {
    CompletableFuture<Boolean> admission = new CompletableFuture<>();
    CompletableFuture<Long> timestamp =
        backoff
            .awaitLock(admission, LOCKED, KEY)
            .thenCompose(admitted -> backoff.awaitPd(new CompletableFuture<>()));
    admission.complete(true);
    passDeadline();
    assertTimesOut(timestamp, LOCKED + " (last attempt: no response from PD)");
  }

  @Test
  void aLockIsReportedOnce() {
    passDeadline();
    assertTimesOut(backoff.pauseForLock(LOCKED, KEY), LOCKED);
  }

  @Test
  void withoutALockOnlyTheLastFailureIsReported() {
    backoff.redirect("not leader").join();
    passDeadline();
    assertTimesOut(backoff.pauseForLeader(SILENT, null), SILENT);
  }

  private void passDeadline() {
    nowMillis = 10_020;
  }

  private static void assertTimesOut(CompletableFuture<?> request, String reason) {
    assertThatThrownBy(request::join).cause().hasMessage("timed out after 10000 ms: " + reason);
  }

  private static PdClient healthyPd() {
    return (PdClient)
        Proxy.newProxyInstance(
            PdClient.class.getClassLoader(),
            new Class<?>[] {PdClient.class},
            (proxy, leaderFailure, arguments) -> Optional.empty());
  }

  private Clock manualClock() {
    return new Clock() {
      @Override
      public long wallMillis() {
        return nowMillis;
      }

      @Override
      public long monotonicNanos() {
        return TimeUnit.MILLISECONDS.toNanos(nowMillis);
      }
    };
  }
}
