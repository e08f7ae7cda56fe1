package io.rutile.cli.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressTest {
  @Test
  void aLineAppearsEveryTwoSeconds() {
    ManualClock clock = new ManualClock(0);
    List<String> lines = new ArrayList<>();
    Progress progress = new Progress("Imported", clock, lines::add);

    for (long keys = 1000; keys <= 5000; keys += 1000) {
      clock.advanceMillis(1000);
      progress.accept(keys);
    }

    assertThat(lines).containsExactly("Imported 2,000 keys so far", "Imported 4,000 keys so far");
  }
}
