package io.rutile.base.clock.boot;

import io.rutile.base.clock.Clock;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The system clock. {@link System#nanoTime} stops while a machine or VM is suspended, after which a
 * leader would trust a lease that expired long ago. On Linux this reads {@code CLOCK_BOOTTIME}
 * instead, which includes suspended time and costs the same.
 */
public final class BootClock implements Clock {
  private static final int CLOCK_BOOTTIME = 7;
  private static final @Nullable MethodHandle CLOCK_GETTIME = linkClockGettime();

  @Override
  public long wallMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public long monotonicNanos() {
    if (CLOCK_GETTIME == null) {
      return System.nanoTime();
    }
    long[] time = new long[2];
    int status;
    try { // The JIT is only guaranteed to make a direct call if the handle is a constant.
      status = (int) CLOCK_GETTIME.invokeExact(CLOCK_BOOTTIME, MemorySegment.ofArray(time));
    } catch (Throwable e) {
      throw new IllegalStateException("failed to read the time since boot", e);
    }
    if (status != 0) {
      throw new IllegalStateException("failed to read the time since boot");
    }
    return TimeUnit.SECONDS.toNanos(time[0]) + time[1];
  }

  @Override
  public long threadCpuNanos() {
    long nanos = Threads.BEAN.getCurrentThreadCpuTime();
    return nanos < 0 ? monotonicNanos() : nanos;
  }

  /** Defers loading JMX, which most commands never need. */
  private static final class Threads {
    static final ThreadMXBean BEAN = ManagementFactory.getThreadMXBean();
  }

  /**
   * Returns a handle to {@code clock_gettime}, or null if CLOCK_BOOTTIME is unavailable. The choice
   * is made once, because its values are not comparable with {@link System#nanoTime}.
   */
  @SuppressWarnings("restricted") // One call into the C library.
  private static @Nullable MethodHandle linkClockGettime() {
    if (!System.getProperty("os.name").equals("Linux")) {
      return null;
    }
    try {
      MethodHandle clock =
          Linker.nativeLinker()
              .downcallHandle(
                  Linker.nativeLinker().defaultLookup().findOrThrow("clock_gettime"),
                  FunctionDescriptor.of(
                      ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.ADDRESS),
                  Linker.Option.critical(true));
      return (int) clock.invokeExact(CLOCK_BOOTTIME, MemorySegment.ofArray(new long[2])) == 0
          ? clock
          : null;
    } catch (Throwable e) {
      return null;
    }
  }
}
