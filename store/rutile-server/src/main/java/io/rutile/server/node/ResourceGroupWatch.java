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
 * Tells the transaction layer of PD's resource groups, and how busy this process is, every five
 * seconds. What PD said last stays while it does not answer.
 *
 * <p>Runs on the store's timer and on the threads of the PD client, one look at a time.
 */
final class ResourceGroupWatch implements AutoCloseable {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Supplier<CompletionStage<List<ResourceGroup>>> source;
  private final ResourceGroups groups;
  private final Clock clock;
  private final Timers timers;
  private long lookedNanos;
  private long usedNanos;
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
    this.lookedNanos = clock.monotonicNanos();
    this.usedNanos = processorNanos();
  }

  void look() {
    groups.adjust(load());
    Async.whenComplete(
        source.get(),
        (all, failure) -> {
          if (!closed) {
            next = timers.after(INTERVAL_NANOS, this::look);
          }
          if (failure == null) {
            groups.update(all);
          }
        });
  }

  /** Share of the processors that this process took since the last look. */
  private double load() {
    long now = clock.monotonicNanos();
    long used = processorNanos();
    double passed = Math.max(1, now - lookedNanos);
    double load = (used - usedNanos) / passed / Runtime.getRuntime().availableProcessors();
    lookedNanos = now;
    usedNanos = used;
    return load;
  }

  private static long processorNanos() {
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
