package io.rutile.verify.workload;

import io.rutile.client.Bytes;
import io.rutile.client.RutileClientException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Continuously writes one key in each region, to measure how long writes are unavailable. The pause
 * between writes is far below an election timeout.
 */
public final class WriteAvailabilityProbe {
  private static final int REGIONS = Keys.SPLITS.size() + 1;
  private static final long PAUSE_MILLIS = 10;

  private final Connections connections;
  private final String name;
  private final Clients clients = new Clients();
  private final AtomicLong[] acknowledgedNanos = new AtomicLong[REGIONS];

  public WriteAvailabilityProbe(Connections connections, String name) {
    this.connections = connections;
    this.name = name;
    for (int i = 0; i < REGIONS; i++) {
      acknowledgedNanos[i] = new AtomicLong(System.nanoTime());
    }
  }

  public void start() {
    for (int i = 0; i < REGIONS; i++) {
      int region = i;
      clients.start("probe-" + i, () -> step(region));
    }
  }

  private void step(int region) throws InterruptedException {
    long from = System.nanoTime();
    try {
      connections.raw().put(Bytes.of(Keys.key(name, region)), Bytes.of(Long.toString(from)));
      acknowledgedNanos[region].set(from);
    } catch (RutileClientException e) {
      if (!Clients.isTolerable(e)) {
        throw e;
      }
    }
    TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
  }

  /** Whether every region has acknowledged a write that began after {@code nanos}. */
  public boolean hasWrittenAfter(long nanos) {
    clients.check();
    for (AtomicLong acknowledged : acknowledgedNanos) {
      if (acknowledged.get() - nanos <= 0) {
        return false;
      }
    }
    return true;
  }

  public void end() {
    clients.end();
  }
}
