package io.rutile.pd.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

class FreeSpaceTest {
  private static final long GIB = 1L << 30;

  @Test
  void singleReportChangesMeanOnlySlightly() {
    FreeSpace space = FreeSpace.UNKNOWN;
    for (int i = 0; i < 60; i++) {
      space = space.with(100 * GIB);
    }
    assertThat(space.meanBytes()).isCloseTo(100.0 * GIB, within(1.0));
    double after = space.with(90 * GIB).meanBytes();
    assertThat(after).isBetween(99.5 * GIB, 99.9 * GIB);
  }

  @Test
  void oldReportsAreDropped() {
    FreeSpace space = FreeSpace.UNKNOWN.with(5 * GIB);
    assertThat(space.meanBytes()).isEqualTo(5.0 * GIB);
    for (int i = 0; i < 60; i++) {
      space = space.with(7 * GIB);
    }
    assertThat(space.meanBytes()).isCloseTo(7.0 * GIB, within(1.0));
  }

  @Test
  void meanIsZeroBeforeFirstReport() {
    assertThat(FreeSpace.UNKNOWN.meanBytes()).isZero();
  }
}
