package io.rutile.pd.resource;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class TokenBucketTest {
  private static final long SECOND = 1_000_000_000L;

  private static TokenBucket.Grant grant(double tokens, long trickleMillis, long burst) {
    return new TokenBucket.Grant(tokens, trickleMillis, burst);
  }

  @Test
  void grantsAvailableTokensAtOnceAndTricklesTheRest() {
    TokenBucket bucket = new TokenBucket(100, 200, 50, 0);
    assertThat(bucket.acquire(1, 30, 5_000, 0)).isEqualTo(grant(30, 0, 200));
    assertThat(bucket.acquire(1, 1_000, 5_000, 0)).isEqualTo(grant(520, 5_000, 200));
    assertThat(bucket.acquire(1, 1_000, 5_000, 0)).isEqualTo(grant(0, 5_000, 200));
    assertThat(bucket.acquire(1, 100, 5_000, 6 * SECOND)).isEqualTo(grant(100, 0, 200));
  }

  @Test
  void accumulatesAtMostTheBurstLimit() {
    TokenBucket bucket = new TokenBucket(100, 200, 0, 0);
    bucket.acquire(1, 0, 1_000, 1_000 * SECOND);
    assertThat(bucket.tokens()).isEqualTo(200);
    TokenBucket defaultBurst = new TokenBucket(100, 0, 0, 0);
    defaultBurst.acquire(1, 0, 1_000, 1_000 * SECOND);
    assertThat(defaultBurst.tokens()).isEqualTo(100);
  }

  @Test
  void unlimitedAndModeratedGroupsExceedTheirRate() {
    assertThat(new TokenBucket(1, -1, 0, 0).acquire(1, 1e9, 1_000, 0)).isEqualTo(grant(1e9, 0, -1));
    assertThat(new TokenBucket(1_000, -2, 0, 0).acquire(1, 1e9, 1_000, 0))
        .isEqualTo(grant(11_000, 1_000, 11_000));
  }

  @Test
  void competingClientsGetEqualShares() {
    TokenBucket bucket = new TokenBucket(1_000, 1_000, 0, 0);
    double[] sums = new double[2];
    for (int round = 0; round < 20; round++) {
      for (int client = 0; client < 2; client++) {
        TokenBucket.Grant grant = bucket.acquire(client, 10_000, 5_000, round * 5L * SECOND);
        assertThat(grant.tokens()).isGreaterThanOrEqualTo(1_250);
        sums[client] += grant.tokens();
      }
    }
    assertThat(sums[0] / sums[1]).isBetween(0.8, 1.25);
    assertThat(sums[0] + sums[1]).isLessThan(1_000 * 110);
  }

  @Test
  void anUnusedShareGoesToTheOtherClient() {
    TokenBucket bucket = new TokenBucket(1_000, 1_000, 0, 0);
    double minGranted = Double.MAX_VALUE;
    for (int round = 0; round < 20; round++) {
      assertThat(bucket.acquire(1, 500, 5_000, round * 5L * SECOND).tokens()).isEqualTo(500);
      double greedy = bucket.acquire(2, 10_000, 5_000, round * 5L * SECOND).tokens();
      minGranted = round < 5 ? minGranted : Math.min(minGranted, greedy);
    }
    assertThat(minGranted).isGreaterThan(4_000);
  }

  /** Whatever the pattern of requests, the tokens granted over time do not exceed the fill rate. */
  @Test
  void neverGrantsMoreThanTheFillRate() {
    for (long seed = 1; seed <= 50; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      double rate = random.nextDouble(1, 1_000);
      int clients = random.nextInt(1, 4);
      TokenBucket bucket = new TokenBucket(rate, 0, 0, 0);
      long now = 0;
      double granted = 0;
      long period = 5_000;
      for (int i = 0; i < 2_000; i++) {
        now += random.nextLong(SECOND);
        granted +=
            bucket
                .acquire(random.nextInt(clients), random.nextDouble(10_000), period, now)
                .tokens();
        assertThat(granted)
            .as("seed %d", seed)
            .isLessThanOrEqualTo(rate * (now / 1e9 + 2L * clients * period / 1e3));
      }
    }
  }
}
