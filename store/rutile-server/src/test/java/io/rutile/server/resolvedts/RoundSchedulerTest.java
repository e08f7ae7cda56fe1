package io.rutile.server.resolvedts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualTimers;
import io.rutile.proto.metapb.Region;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Rounds complete instantly here, unless a test holds them. */
class RoundSchedulerTest {
  private final ManualTimers clock = new ManualTimers(0);
  private final long startNanos = clock.monotonicNanos();
  private final List<String> rounds = new ArrayList<>();
  private boolean followed;
  private boolean enabled = true;
  private boolean held;
  private Duration interval = Duration.ofSeconds(20);
  private final RoundScheduler scheduler =
      new RoundScheduler(
          clock,
          clock,
          () -> new ResolvedTsSettings(enabled, interval, 1 << 20),
          new Follower(),
          this::round);

  private final class Follower implements ResolvedTsSubscribers {
    @Override
    public boolean isEmpty() {
      return !followed;
    }

    @Override
    public boolean isSubscribed(long regionId) {
      return followed;
    }

    @Override
    public Duration interval() {
      return Duration.ofSeconds(3);
    }

    @Override
    public void onResolved(Region region, long timestamp) {}
  }

  private void round() {
    long second = Duration.ofNanos(clock.monotonicNanos() - startNanos).toSeconds();
    rounds.add((scheduler.beginRound() ? "all " : "followed ") + second);
    if (!held) {
      scheduler.onRoundEnded();
    }
  }

  private void advance(int seconds) {
    for (int i = 0; i < seconds; i++) {
      clock.advanceNanos(Duration.ofSeconds(1).toNanos());
    }
  }

  @Test
  void roundsFollowTheIntervalByDefault() {
    scheduler.start();
    advance(45);
    assertThat(rounds).containsExactly("all 20", "all 40");
  }

  @Test
  void aWaitingReadGetsARoundFiveSecondsAfterTheLast() {
    scheduler.start();
    advance(2);
    scheduler.requestEarlyRound();
    scheduler.requestEarlyRound();
    advance(10);
    assertThat(rounds).containsExactly("all 5");
    scheduler.requestEarlyRound();
    advance(1);
    assertThat(rounds).containsExactly("all 5", "all 12");
  }

  /**
   * The request is dropped, because a read that is still waiting after the round will request
   * another one.
   */
  @Test
  void aRequestDuringARoundDoesNotMoveTheNextOneEarlier() {
    held = true;
    scheduler.start();
    advance(20);
    scheduler.requestEarlyRound();
    scheduler.onRoundEnded();
    advance(19);
    assertThat(rounds).containsExactly("all 20");
    advance(1);
    assertThat(rounds).containsExactly("all 20", "all 40");
  }

  @Test
  void waitingReadDoesNotLengthenAShortInterval() {
    interval = Duration.ofSeconds(2);
    scheduler.start();
    scheduler.requestEarlyRound();
    advance(3);
    assertThat(rounds).containsExactly("all 2");
  }

  /** Rounds for waiting reads and rounds for change feeds do not delay each other. */
  @Test
  void followedRegionsGetExtraRounds() {
    scheduler.start();
    advance(1);
    followed = true;
    scheduler.onSubscribed();
    advance(3);
    scheduler.requestEarlyRound();
    advance(5);
    assertThat(rounds).containsExactly("followed 4", "all 5", "followed 8");
  }

  @Test
  void newSubscriptionsDoNotPostponeTheNextRound() {
    scheduler.start();
    followed = true;
    for (int i = 0; i < 7; i++) {
      scheduler.onSubscribed();
      advance(1);
    }
    assertThat(rounds).containsExactly("followed 3", "followed 6");
  }

  @Test
  void whenDisabledOnlyFollowedRegionsGetRounds() {
    enabled = false;
    scheduler.start();
    advance(60);
    assertThat(rounds).isEmpty();
    followed = true;
    scheduler.onSubscribed();
    advance(3);
    assertThat(rounds).containsExactly("followed 63");
  }

  @Test
  void noRoundStartsAfterClose() {
    scheduler.start();
    scheduler.close();
    scheduler.requestEarlyRound();
    scheduler.onSubscribed();
    scheduler.onRoundEnded();
    advance(60);
    assertThat(rounds).isEmpty();
  }
}
