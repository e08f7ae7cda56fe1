package io.rutile.server.resolvedts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualTimers;
import io.rutile.proto.metapb.Region;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Rounds complete instantly here, unless a test holds them.
 */
class RoundTimesTest {
  private final ManualTimers clock = new ManualTimers(0);
  private final long from = clock.monotonicNanos();
  private final List<String> began = new ArrayList<>();
  private boolean followed;
  private boolean enabled = true;
  private boolean held;
  private Duration interval = Duration.ofSeconds(20);
  private final RoundTimes times =
      new RoundTimes(
          clock,
          clock,
          () -> new ResolvedTsSettings(enabled, interval, 1 << 20),
          new Follower(),
          this::round);

  private final class Follower implements Followers {
    @Override
    public boolean isEmpty() {
      return !followed;
    }

    @Override
    public boolean follows(long regionId) {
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
    long second = Duration.ofNanos(clock.monotonicNanos() - from).toSeconds();
    began.add((times.beginForAll() ? "all " : "followed ") + second);
    if (!held) {
      times.ended();
    }
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      clock.advanceNanos(Duration.ofSeconds(1).toNanos());
    }
  }

  @Test
  void whileNobodyWaitsTheIntervalCounts() {
    times.start();
    pass(45);
    assertThat(began).containsExactly("all 20", "all 40");
  }

  @Test
  void whoWaitsWaitsForFiveSecondsAfterTheLastRoundAtMost() {
    times.start();
    pass(2);
    times.hurry();
    times.hurry();
    pass(10);
    assertThat(began).containsExactly("all 5");
    times.hurry();
    pass(1);
    assertThat(began).containsExactly("all 5", "all 12");
  }

  /**
   * No new round starts right away: a read that is still waiting will request one again.
   */
  @Test
  void whoAsksDuringARoundPutsNothingForward() {
    held = true;
    times.start();
    pass(20);
    times.hurry();
    times.ended();
    pass(19);
    assertThat(began).containsExactly("all 20");
    pass(1);
    assertThat(began).containsExactly("all 20", "all 40");
  }

  @Test
  void aShorterIntervalStays() {
    interval = Duration.ofSeconds(2);
    times.start();
    times.hurry();
    pass(3);
    assertThat(began).containsExactly("all 2");
  }

  /**
   * Waiting reads and followers do not delay each other's rounds.
   */
  @Test
  void whoFollowsARegionHasRoundsInBetween() {
    times.start();
    pass(1);
    followed = true;
    times.onFollowed();
    pass(3);
    times.hurry();
    pass(5);
    assertThat(began).containsExactly("followed 4", "all 5", "followed 8");
  }

  @Test
  void newSubscriptionsDoNotPostponeTheNextRound() {
    times.start();
    followed = true;
    for (int i = 0; i < 7; i++) {
      times.onFollowed();
      pass(1);
    }
    assertThat(began).containsExactly("followed 3", "followed 6");
  }

  @Test
  void withoutSafeTimestampsOnlyFollowersHaveRounds() {
    enabled = false;
    times.start();
    pass(60);
    assertThat(began).isEmpty();
    followed = true;
    times.onFollowed();
    pass(3);
    assertThat(began).containsExactly("followed 63");
  }

  @Test
  void nothingBeginsOnceItIsClosed() {
    times.start();
    times.close();
    times.hurry();
    times.onFollowed();
    times.ended();
    pass(60);
    assertThat(began).isEmpty();
  }
}
