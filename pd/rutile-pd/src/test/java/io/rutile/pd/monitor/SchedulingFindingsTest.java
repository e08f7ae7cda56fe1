package io.rutile.pd.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.cluster.StoreProgress.Action;
import io.rutile.pd.cluster.StoreProgress.Progress;
import io.rutile.pd.schedule.StallDetector.Stall;
import io.rutile.pd.schedule.StallDetector.Work;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SchedulingFindingsTest {
  private static final Map<Long, Progress> REMOVING =
      Map.of(4L, new Progress(Action.REMOVING, 0.43, 100, 720));

  @Test
  void aRemovalShowsItsTimeLeft() {
    assertThat(SchedulingFindings.of(List.of(), REMOVING))
        .extracting(Finding::summary)
        .containsExactly("Store 4 is being removed: 43% done, about 12 min left");
  }

  @Test
  void aRebalanceShowsItsSlowestReceiver() {
    Map<Long, Progress> receivers =
        Map.of(
            1L,
            new Progress(Action.BALANCING, 0.9, 100, 60),
            2L,
            new Progress(Action.BALANCING, 0.25, 100, 720));

    assertThat(SchedulingFindings.of(List.of(), receivers))
        .extracting(Finding::summary)
        .containsExactly("Replicas are being rebalanced: 25% done, about 12 min left");
  }

  @Test
  void stalledRemovalShowsReasonInsteadOfProgress() {
    assertThat(SchedulingFindings.of(List.of(new Stall(Work.REMOVAL, 4, "no room")), REMOVING))
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.summary()).isEqualTo("Removing store 4 is making no progress");
          assertThat(finding.details()).containsExactly("no room");
        });
  }
}
