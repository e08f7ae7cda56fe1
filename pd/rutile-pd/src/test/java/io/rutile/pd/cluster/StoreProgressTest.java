package io.rutile.pd.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.cluster.StoreProgress.Action;
import io.rutile.pd.cluster.StoreProgress.Observation;
import io.rutile.pd.cluster.StoreProgress.Progress;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoreProgressTest {
  private final StoreProgress progress = new StoreProgress();
  private long nanos;

  private void observeAfter10Seconds(Observation... observations) {
    nanos += StoreProgress.SAMPLE_NANOS;
    progress.update(List.of(observations), nanos);
  }

  private static Observation removing(long id, double sizeMib) {
    return new Observation(id, Action.REMOVING, sizeMib, 0);
  }

  private static Observation preparing(long id, double sizeMib, double shareMib) {
    return new Observation(id, Action.PREPARING, sizeMib, shareMib);
  }

  @Test
  void removalIsMeasuredAgainstTheInitialSize() {
    observeAfter10Seconds(removing(1, 1000));
    assertThat(progress.ofStore(1))
        .isEqualTo(new Progress(Action.REMOVING, 0, 0, Double.MAX_VALUE));
    observeAfter10Seconds(removing(1, 900));
    observeAfter10Seconds(removing(1, 800));
    assertThat(progress.ofStore(1)).isEqualTo(new Progress(Action.REMOVING, 0.2, 10, 80));
    observeAfter10Seconds();
    assertThat(progress.ofStore(1)).isNull();
  }

  @Test
  void preparingProgressIsRelativeToCurrentTargetSize() {
    observeAfter10Seconds(preparing(4, 0, 100));
    observeAfter10Seconds(preparing(4, 50, 200));
    assertThat(progress.ofStore(4)).isEqualTo(new Progress(Action.PREPARING, 0.25, 5, 30));
    observeAfter10Seconds(removing(4, 50));
    assertThat(progress.ofStore(4))
        .isEqualTo(new Progress(Action.REMOVING, 0, 0, Double.MAX_VALUE));
  }

  @Test
  void onlyTheLastTenMinutesCountForTheSpeed() {
    for (int i = 0; i <= StoreProgress.MAX_SAMPLES; i++) {
      observeAfter10Seconds(removing(1, i == 0 ? 10_000 : 5_000));
    }
    assertThat(progress.ofStore(1))
        .isEqualTo(new Progress(Action.REMOVING, 0.5, 0, Double.MAX_VALUE));
  }

  @Test
  void storesWithTheSameActionAreAveraged() {
    observeAfter10Seconds(removing(1, 100), removing(2, 100), preparing(3, 1, 2));
    observeAfter10Seconds(removing(1, 80), removing(2, 50), preparing(3, 1, 2));
    assertThat(progress.ofAction("removing"))
        .isEqualTo(new Progress(Action.REMOVING, 0.35, 3.5, 25));
    assertThat(progress.ofAction("dancing")).isNull();
  }
}
