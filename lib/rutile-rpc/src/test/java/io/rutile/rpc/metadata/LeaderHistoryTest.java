package io.rutile.rpc.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LeaderHistoryTest {
  private final LeaderHistory first = LeaderHistory.EMPTY.withNewLeader(-11, 0);

  @Test
  void aRestoredCopyIncludesNeitherLaterTimestampsNorLaterLeaders() {
    LeaderHistory restored = LeaderHistory.parse(first.withNewLeader(33, 1_000).text());

    assertThat(restored.includes(-11, 999)).isTrue();
    assertThat(restored.includes(-11, 1_001)).isFalse();
    assertThat(restored.includes(22, 999)).isFalse();
    assertThat(restored.includes(33, 5_000)).isTrue();
  }

  @Test
  void missingManyLeadersIsNotMistakenForDataLoss() {
    LeaderHistory history = first;
    for (int leader = 1; leader <= 100; leader++) {
      history = LeaderHistory.parse(history.withNewLeader(leader, leader * 1_000L).text());
    }

    assertThat(history.past()).hasSizeLessThan(50);
    assertThat(history.includes(-11, 999)).isTrue();
    assertThat(history.includes(500, 99_000)).isFalse();
  }
}
