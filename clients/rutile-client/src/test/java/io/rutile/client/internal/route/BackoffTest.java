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
  void aStoreIsNotBlamedForAnAttemptThatTheDeadlineCutShort() {
    meetLockAt(9_900);
    nowMillis = 10_020;
    assertTimesOut(backoff.pauseForLeader(SILENT, null), LOCKED);
  }

  @Test
  void pdIsNotBlamedForARequestThatTheDeadlineCutShort() {
    meetLockAt(9_900);
    CompletableFuture<Long> timestamp = backoff.awaitPd(new CompletableFuture<>());
    nowMillis = 10_020;
    assertTimesOut(timestamp, LOCKED);
  }

  @Test
  void aStoreThatHadTimeToRespondIsBlamed() {
    meetLockAt(9_000);
    nowMillis = 10_020;
    assertTimesOut(backoff.pauseForLeader(SILENT, null), SILENT);
  }

  @Test
  void aWaiterThatIsAdmittedJustBeforeItsDeadlineReportsTheLock() {
    CompletableFuture<Boolean> admission = new CompletableFuture<>();
    CompletableFuture<Long> timestamp =
        backoff
            .awaitLock(admission, LOCKED, KEY)
            .thenCompose(admitted -> backoff.awaitPd(new CompletableFuture<>()));
    nowMillis = 9_990;
    admission.complete(true);
    nowMillis = 10_020;
    assertTimesOut(timestamp, LOCKED);
  }

  @Test
  void aRedirectDoesNotHideASilentStore() {
    nowMillis = 9_900;
    backoff.redirect("not leader").join();
    nowMillis = 10_020;
    assertTimesOut(backoff.pauseForLeader(SILENT, null), SILENT);
  }

  private void meetLockAt(long millis) {
    nowMillis = millis;
    backoff.pauseForLock(LOCKED, KEY).join();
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
