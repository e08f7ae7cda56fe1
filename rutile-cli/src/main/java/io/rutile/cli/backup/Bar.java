package io.rutile.cli.backup;

import io.rutile.backup.coordinator.Progress;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/** How far a command is, on standard error if somebody looks at it. */
final class Bar implements Progress {
  private static final int UPDATE_MILLIS = 500;

  private final @Nullable ProgressBar bar;

  /**
   * @param total parts as far as they are known
   */
  Bar(String task, long total) {
    this.bar =
        System.console() == null || !System.console().isTerminal()
            ? null
            : new ProgressBarBuilder()
                .setTaskName(task)
                .setInitialMax(total)
                .setStyle(ProgressBarStyle.ASCII)
                .setUpdateIntervalMillis(UPDATE_MILLIS)
                .build();
  }

  @Override
  public void step() {
    if (bar != null) {
      bar.step();
    }
  }

  @Override
  public void close() {
    if (bar != null) {
      bar.close();
    }
  }
}
