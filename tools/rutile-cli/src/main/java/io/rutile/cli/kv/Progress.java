package io.rutile.cli.kv;

import io.rutile.base.clock.Clock;
import io.rutile.base.text.Texts;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Prints the progress of a bulk operation every two seconds. Owned by the command's thread. */
final class Progress implements LongConsumer {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final String verb;
  private final Clock clock;
  private final Consumer<String> out;
  private long reportedNanos;
  private boolean shown;

  /**
   * @param verb the verb for progress lines, such as "Imported"
   */
  Progress(String verb, Clock clock, Consumer<String> out) {
    this.verb = verb;
    this.clock = clock;
    this.out = out;
    this.reportedNanos = clock.monotonicNanos();
  }

  @Override
  public void accept(long keys) {
    long now = clock.monotonicNanos();
    if (now - reportedNanos >= INTERVAL_NANOS) {
      reportedNanos = now;
      shown = true;
      out.accept(describe(keys) + " so far");
    }
  }

  boolean wasShown() {
    return shown;
  }

  String describe(long keys) {
    return Texts.format("%s %,d %s", verb, keys, keys == 1 ? "key" : "keys");
  }
}
