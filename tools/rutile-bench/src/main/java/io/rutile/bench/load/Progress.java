package io.rutile.bench.load;

import io.rutile.base.clock.Clock;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/** Times the phases of a run, and shows their progress on standard error. */
class Progress {
  private static final long STEP_MILLIS = 200;

  private final boolean showBars;
  private final Consumer<String> phaseLog;

  /**
   * @param showBars whether there is a terminal for progress bars
   * @param phaseLog receives a line at the start of each phase if there is no terminal
   */
  Progress(boolean showBars, Consumer<String> phaseLog) {
    this.showBars = showBars;
    this.phaseLog = showBars ? _ -> {} : phaseLog;
  }

  void logPhase(String phase) {
    phaseLog.accept(phase);
  }

  /**
   * Sleeps through the warm-up and the measurement, if any. Returns early if the run is aborted.
   */
  void runPhases(Measurement measurement, int warmupSeconds, int seconds, BooleanSupplier aborted)
      throws InterruptedException {
    long total = TimeUnit.SECONDS.toMillis(warmupSeconds + seconds);
    try (@Nullable ProgressBar bar = open(measurement.name(), total, " ms")) {
      if (warmupSeconds > 0) {
        logPhase(measurement.name() + ": warming up for " + warmupSeconds + " s");
      }
      sleepWithProgress(TimeUnit.SECONDS.toMillis(warmupSeconds), bar, null, aborted);
      if (seconds > 0) {
        logPhase(measurement.name() + ": measuring for " + seconds + " s");
        measurement.start();
        sleepWithProgress(TimeUnit.SECONDS.toMillis(seconds), bar, measurement, aborted);
        measurement.stop();
      }
    }
  }

  /** Opens a progress bar, which the caller must close. Returns null if bars are not shown. */
  @Nullable ProgressBar open(String task, long total, String unit) {
    if (!showBars) {
      return null;
    }
    return new ProgressBarBuilder()
        .setTaskName(String.format(Locale.ROOT, "%-22s", task))
        .setInitialMax(total)
        .setUnit(unit, 1)
        .setStyle(ProgressBarStyle.ASCII)
        .setUpdateIntervalMillis((int) STEP_MILLIS)
        .build();
  }

  private static void sleepWithProgress(
      long millis,
      @Nullable ProgressBar bar,
      @Nullable Measurement measurement,
      BooleanSupplier aborted)
      throws InterruptedException {
    Clock clock = Clock.system();
    long end = clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(millis);
    for (long remainingMillis = millis; remainingMillis > 0 && !aborted.getAsBoolean(); ) {
      long step = Math.min(STEP_MILLIS, remainingMillis);
      if (!clock.awaitMonotonic(clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(step))) {
        throw new InterruptedException("interrupted while waiting for a run");
      }
      if (bar != null) {
        bar.stepBy(step);
        bar.setExtraMessage(measurement == null ? "warm-up" : status(measurement));
      }
      remainingMillis = TimeUnit.NANOSECONDS.toMillis(end - clock.monotonicNanos());
    }
  }

  private static String status(Measurement measurement) {
    String rate = String.format(Locale.ROOT, "%,.0f ops/s", measurement.perSecond());
    return measurement.errors() == 0 ? rate : rate + ", " + measurement.errors() + " errors";
  }
}
