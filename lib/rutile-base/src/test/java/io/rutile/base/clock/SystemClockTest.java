package io.rutile.base.clock;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class SystemClockTest {
  @Test
  void monotonicTimeNeverGoesBack() {
    long last = Clock.system().monotonicNanos();
    for (int i = 0; i < 100_000; i++) {
      long now = Clock.system().monotonicNanos();
      assertThat(now).isGreaterThanOrEqualTo(last);
      last = now;
    }
  }

  /** The kernel's uptime includes time spent suspended, which a lease clock must count too. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void monotonicTimeIsTheTimeSinceBoot() throws IOException {
    double before = uptimeSeconds();
    double seconds = Clock.system().monotonicNanos() / 1e9;
    assertThat(seconds).isBetween(before - 0.1, uptimeSeconds() + 0.1);
  }

  private static double uptimeSeconds() throws IOException {
    return Double.parseDouble(Files.readString(Path.of("/proc/uptime")).split(" ")[0]);
  }
}
