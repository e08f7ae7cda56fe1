package io.rutile.cli;

import com.sun.management.GarbageCollectionNotificationInfo;
import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/**
 * Returns unused heap to the operating system while a server is busy.
 *
 * <p>Short of a full GC, Java 25's G1 shrinks the heap only in a periodic collection, and skips
 * that if any other collection ran within {@code G1PeriodicGCInterval}. A server that never idles
 * would keep what each burst added. So while the heap is oversized, this class shortens the
 * interval, and G1's next check starts a concurrent cycle. G1 has already scheduled that check, so
 * the configured interval still spaces the cycles.
 *
 * <p>Garbage in the old generation looks like use, and G1 marks only when that grows. So a heap
 * that has outgrown its start also gets a cycle after each change of its size, and then ever more
 * rarely.
 *
 * <p>Owned by: the JVM's notification thread.
 */
final class HeapTrimmer {
  /** Set by the launcher unless the operator has sized the heap. */
  static final String PROPERTY = "rutile.heap.trim";

  private static final String INTERVAL = "G1PeriodicGCInterval";
  private static final String PERIODIC_CAUSE = "G1 Periodic Collection";
  private static final long MIN_GAIN_BYTES = 32 << 20;

  /** The most intervals between two cycles of a heap whose size does not change. */
  private static final int MAX_INTERVALS = 16;

  private final HotSpotDiagnosticMXBean vm =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
  private final long intervalMillis = option(INTERVAL);
  private final long youngBytes = option("NewSize");
  private final long minUsedPercent = 100 - option("MaxHeapFreeRatio");
  private boolean armed;
  private long lastCommitted;
  private long cycleMillis;
  private int intervals = 1;

  private HeapTrimmer() {}

  static void installIfEnabled() {
    if (Boolean.getBoolean(PROPERTY)) {
      new HeapTrimmer().install();
    }
  }

  private void install() {
    if (intervalMillis == 0) {
      return;
    }
    for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      if (collector.getName().equals("G1 Young Generation")
          && collector instanceof NotificationEmitter emitter) {
        emitter.addNotificationListener((event, _) -> afterCollection(event), null, null);
      }
    }
  }

  private void afterCollection(Notification event) {
    GarbageCollectionNotificationInfo collection =
        GarbageCollectionNotificationInfo.from((CompositeData) event.getUserData());
    long nowMillis = collection.getGcInfo().getEndTime();
    boolean periodic = collection.getGcCause().equals(PERIODIC_CAUSE);
    long committed = Runtime.getRuntime().totalMemory();
    if (periodic) {
      cycleMillis = nowMillis;
      intervals = Math.min(2 * intervals, MAX_INTERVALS);
    }
    if (committed != lastCommitted) {
      lastCommitted = committed;
      intervals = 1;
    }
    boolean unexamined =
        committed > youngBytes + 2 * MIN_GAIN_BYTES
            && nowMillis - cycleMillis >= intervals * intervalMillis;
    boolean trims = !periodic && (unexamined || isOversized(committed));
    if (trims != armed) {
      armed = trims;
      vm.setVMOption(INTERVAL, Long.toString(trims ? 1 : intervalMillis));
    }
  }

  private boolean isOversized(long committed) {
    long used = committed - Runtime.getRuntime().freeMemory();
    return used * 100 < (committed - youngBytes - MIN_GAIN_BYTES) * minUsedPercent;
  }

  private long option(String name) {
    return Long.parseLong(vm.getVMOption(name).getValue());
  }
}
