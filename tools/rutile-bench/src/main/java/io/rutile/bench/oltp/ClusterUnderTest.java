package io.rutile.bench.oltp;

import io.rutile.base.clock.Clock;
import io.rutile.proto.metapb.Store;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A cluster under measurement, with the process IDs of its stores if they are known. */
record ClusterUnderTest(String name, Database database, Sessions sessions, List<Long> storePids) {
  private static final String ALLOCATED_BYTES_METRIC = "jvm_memory_allocated_bytes_total ";

  /** One measurement. */
  record Round(double perSecond, Cost perTransaction) {}

  /**
   * Runs and measures one round. The metrics are fetched outside the measured interval, since
   * fetching them costs CPU too.
   */
  Round measure(SysbenchWorkload load, long nanos, int rate) {
    double allocatedBefore = allocatedBytes();
    Cost before = Cost.of(storePids).withAllocatedBytes(allocatedBefore);
    long start = Clock.system().monotonicNanos();
    long transactions = sessions.run(load, nanos, rate);
    double seconds = (Clock.system().monotonicNanos() - start) / 1e9;
    Cost after = Cost.of(storePids).withAllocatedBytes(allocatedBytes());
    return new Round(transactions / seconds, after.perTransaction(before, transactions));
  }

  private double allocatedBytes() {
    List<Store> stores = storePids.isEmpty() ? List.of() : database.stores();
    return stores.stream()
        .mapToDouble(ClusterUnderTest::allocatedBytes)
        .reduce(Double::sum)
        .orElse(Double.NaN);
  }

  private static double allocatedBytes(Store store) {
    try {
      URLConnection metrics =
          URI.create("http://" + store.getStatusAddress() + "/metrics").toURL().openConnection();
      metrics.setConnectTimeout((int) Database.TIMEOUT.toMillis());
      metrics.setReadTimeout((int) Database.TIMEOUT.toMillis());
      try (InputStream body = metrics.getInputStream()) {
        return Cost.parseField(
            new String(body.readAllBytes(), StandardCharsets.UTF_8).lines().toList(),
            ALLOCATED_BYTES_METRIC);
      }
    } catch (IOException e) {
      return Double.NaN;
    }
  }
}
