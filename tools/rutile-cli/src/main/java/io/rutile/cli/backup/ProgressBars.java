package io.rutile.cli.backup;

import io.rutile.backup.coordinator.CoordinatorContext;
import io.rutile.backup.coordinator.ProgressListener;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;

/** Draws a bar for each phase on standard error, if that is a terminal. */
final class ProgressBars implements ProgressListener {
  private static final int UPDATE_MILLIS = 500;

  /** Creates the coordinator context for a command. Its virtual threads end with the process. */
  static CoordinatorContext newContext() {
    boolean terminal = System.console() != null && System.console().isTerminal();
    return CoordinatorContext.system(
        Thread::startVirtualThread, terminal ? new ProgressBars() : NONE);
  }

  @Override
  public Phase begin(String name, long total) {
    ProgressBar bar =
        new ProgressBarBuilder()
            .setTaskName(name)
            .setInitialMax(total)
            .setStyle(ProgressBarStyle.ASCII)
            .setUpdateIntervalMillis(UPDATE_MILLIS)
            .build();
    return new Phase() {
      @Override
      public void step() {
        bar.step();
      }

      @Override
      public void close() {
        bar.close();
      }
    };
  }
}
