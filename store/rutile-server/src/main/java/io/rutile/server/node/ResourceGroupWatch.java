package io.rutile.server.node;

import com.sun.management.OperatingSystemMXBean;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.proto.resourcemanager.ResourceGroup;
import io.rutile.txn.groups.ResourceGroups;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Updates the transaction layer with PD's resource groups and this process's CPU load, every five
 * seconds. While PD is unavailable, the last groups stay in force.
 *
 * <p>Runs on the store's timer and the PD client's threads, one poll at a time.
 */
final class ResourceGroupWatch implements AutoCloseable {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Supplier<CompletionStage<List<ResourceGroup>>> source;
  private final ResourceGroups groups;
  private final Clock clock;
  private final Timers timers;
  private long lastPollNanos;
  private long lastCpuNanos;
  private volatile boolean closed;
  private volatile Timers.Timeout next = () -> false;

  ResourceGroupWatch(
      Supplier<CompletionStage<List<ResourceGroup>>> source,
      ResourceGroups groups,
      Clock clock,
      Timers timers) {
    this.source = source;
    this.groups = groups;
    this.clock = clock;
    this.timers = timers;
    this.lastPollNanos = clock.monotonicNanos();
    this.lastCpuNanos = processCpuNanos();
  }

  void poll() {
    groups.adjust(cpuLoad());
    Async.whenComplete(
        source.get(),
        (fetched, failure) -> {
          if (!closed) {
            next = timers.after(INTERVAL_NANOS, this::poll);
          }
          if (failure == null) {
            groups.update(fetched);
          }
        });
  }

  /** The share of all CPUs that this process has used since the last poll. */
  private double cpuLoad() {
    long now = clock.monotonicNanos();
    long used = processCpuNanos();
    double elapsed = Math.max(1, now - lastPollNanos);
    double load = (used - lastCpuNanos) / elapsed / Runtime.getRuntime().availableProcessors();
    lastPollNanos = now;
    lastCpuNanos = used;
    return load;
  }

  private static long processCpuNanos() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getProcessCpuTime()
        : 0;
  }

  @Override
  public void close() {
    closed = true;
    next.cancel();
  }
}
