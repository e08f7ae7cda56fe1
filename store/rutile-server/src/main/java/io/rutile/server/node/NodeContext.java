package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.thread.Fatal;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.TikvConfig;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * The context shared by all components of a store. Closing it closes everything passed to {@link
 * #register}, in reverse order. Used by the thread that starts and stops the store.
 *
 * @param config the configuration at startup
 * @param fatal ends the process when an owner thread of the store dies
 */
record NodeContext(
    LiveConfig live,
    TikvConfig config,
    Clock clock,
    MetricRegistry metrics,
    MemoryQuota memory,
    Fatal fatal,
    Deque<AutoCloseable> components)
    implements AutoCloseable {
  static NodeContext of(LiveConfig live, Fatal fatal) {
    TikvConfig config = live.current();
    MetricRegistry metrics = new MetricRegistry();
    MemoryQuota memory = new MemoryQuota(config.grpc().memoryQuotaBytes());
    var context =
        new NodeContext(live, config, Clock.system(), metrics, memory, fatal, new ArrayDeque<>());
    context.applyAndWatchConfig(
        current -> metrics.setOmitZeroSeries(current.server().simplifyMetrics()));
    context.applyAndWatchConfig(current -> memory.setLimitBytes(current.grpc().memoryQuotaBytes()));
    return context;
  }

  <T extends AutoCloseable> T register(T component) {
    components.push(component);
    return component;
  }

  void onStop(AutoCloseable step) {
    components.push(step);
  }

  /** Applies the configuration now, and after each online change. */
  void applyAndWatchConfig(Consumer<TikvConfig> apply) {
    apply.accept(config);
    live.onChange(apply);
  }

  @Override
  public void close() {
    StartupTask.closeAll(components);
  }
}
