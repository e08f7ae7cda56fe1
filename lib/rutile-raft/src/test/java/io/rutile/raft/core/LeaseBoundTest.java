package io.rutile.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LeaseBoundTest {
  private final LeaseBound bound = new LeaseBound();

  @Test
  void prolongsOnlyForMessagesSentAfterEmbargoBeganAndWhileItLasts() {
    bound.setEmbargo(new LeaseBound.Embargo(10, 100, 5));
    assertThat(bound.prolongs(11, 9, 104)).isTrue();
    assertThat(bound.prolongs(10, 9, 104)).isFalse();
    assertThat(bound.prolongs(11, 9, 105)).isFalse();
    assertThat(bound.prolongs(11, 4, 104)).as("a shorter lease").isFalse();
  }

  @Test
  void zeroLengthEmbargoNeverProlongsLease() {
    bound.setEmbargo(new LeaseBound.Embargo(10, 100, 0));
    assertThat(bound.prolongs(11, 9, 99)).isFalse();
  }
}
