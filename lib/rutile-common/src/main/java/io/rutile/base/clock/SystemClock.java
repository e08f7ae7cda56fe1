package io.rutile.base.clock;

import java.util.ServiceLoader;

/**
 * The JDK's clocks, which are good enough for timeouts. Leases need a clock that also counts the
 * time during which the machine is suspended. {@code rutile-base}, which every server includes,
 * provides such a clock through {@link ServiceLoader}.
 */
final class SystemClock implements Clock {
  static final Clock INSTANCE =
      ServiceLoader.load(Clock.class, Clock.class.getClassLoader())
          .findFirst()
          .orElseGet(SystemClock::new);

  private SystemClock() {}

  @Override
  public long wallMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public long monotonicNanos() {
    return System.nanoTime();
  }
}
