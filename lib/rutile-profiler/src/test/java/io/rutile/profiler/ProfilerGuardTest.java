package io.rutile.profiler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class ProfilerGuardTest {
  @Test
  void reportNamesTheMethodThatUsedTheCpu() {
    try (ProfilerGuard guard = ProfilerGuard.start(1000)) {
      spinRecognizably();
      ProfileReport report = guard.stop();
      assertThat(new String(report.flameGraph(), StandardCharsets.UTF_8))
          .containsIgnoringCase("<!DOCTYPE html>")
          .contains("spinRecognizably")
          .contains("@media (max-width: 60em)", "name.substring(0, chars - 2) + '..'");
      // The string table of a pprof message holds names as plain UTF-8.
      assertThat(new String(report.pprof(), StandardCharsets.ISO_8859_1))
          .contains("spinRecognizably");
    }
  }

  @Test
  void svgStartsAtTheRootAndEscapesItsTitle() {
    try (ProfilerGuard guard = ProfilerGuard.start(1000)) {
      spinRecognizably();
      String svg = new String(guard.stop().svg("a < b & c"), StandardCharsets.UTF_8);
      assertThat(svg).startsWith("<svg ").contains("a &lt; b &amp; c", "ProfilerGuardTest");
      assertThat(svg.indexOf("all (100.00%)")).isLessThan(svg.indexOf("spinRecognizably"));
    }
  }

  @Test
  void allocationsAreAttributedToTheAllocatingMethod() {
    try (ProfilerGuard guard = ProfilerGuard.start(ProfileEvent.ALLOCATION, 100)) {
      int size = 0;
      for (int i = 0; i < 200; i++) {
        size += allocateRecognizably().length;
      }
      assertThat(size).isPositive();
      assertThat(text(guard.stop().collapsed())).contains("allocateRecognizably");
    }
  }

  private static byte[] allocateRecognizably() {
    return new byte[1 << 20];
  }

  @Test
  void lockWaitsAreAttributedToTheWaitingMethod() throws Exception {
    CountDownLatch held = new CountDownLatch(1);
    Object lock = new Object();
    try (ProfilerGuard guard = ProfilerGuard.start(ProfileEvent.LOCK, 100)) {
      Thread holder =
          new Thread(() -> {
            synchronized (lock) {
              held.countDown();
              spinRecognizably();
            }
          });
      holder.start();
      held.await();
      waitRecognizably(lock);
      holder.join();
      assertThat(text(guard.stop().collapsed())).contains("waitRecognizably");
    }
  }

  private static void waitRecognizably(Object lock) {
    synchronized (lock) {
      assertThat(lock).isNotNull();
    }
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  @Test
  void aVirtualThreadMayTakeAProfile() throws Exception {
    FutureTask<ProfileReport> report =
        new FutureTask<>(() -> {
          try (ProfilerGuard guard = ProfilerGuard.start(1000)) {
            spinRecognizably();
            return guard.stop();
          }
        });
    Thread.startVirtualThread(report);
    assertThat(text(report.get().flameGraph())).contains("spinRecognizably");
  }

  @Test
  void onlyOneProfileRunsAtATime() {
    try (ProfilerGuard first = ProfilerGuard.start(100)) {
      assertThatThrownBy(() -> ProfilerGuard.start(100))
          .isInstanceOf(ProfilerException.class)
          .hasMessageContaining("already");
      first.stop();
    }
    ProfilerGuard.start(100).close();
  }

  @Test
  void rejectsAFrequencyOutOfRangeAndLeavesNothingRunning() {
    assertThatThrownBy(() -> ProfilerGuard.start(0))
        .isInstanceOf(ProfilerException.class)
        .hasMessageContaining("1..10000");
    assertThatThrownBy(() -> ProfilerGuard.start(ProfilerGuard.MAX_FREQUENCY + 1))
        .isInstanceOf(ProfilerException.class);
    ProfilerGuard.start(ProfilerGuard.DEFAULT_FREQUENCY).close();
  }

  private static void spinRecognizably() {
    long end = System.nanoTime() + 500_000_000L;
    long state = 1;
    while (System.nanoTime() < end) {
      for (int i = 0; i < 10_000; i++) {
        state = state * 6364136223846793005L + 1442695040888963407L;
      }
    }
    assertThat(state).isNotZero();
  }
}
