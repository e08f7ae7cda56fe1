package io.rutile.bench.load;

import io.rutile.client.pd.PdClient;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.HostPort;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.DoubleSupplier;

/**
 * The CPU seconds that a cluster's stores have used, from their {@code /metrics}. NaN if a store
 * does not report it, or has restarted and so reset its counter.
 */
final class StoreCpuTime implements DoubleSupplier {
  private static final String METRIC = "process_cpu_seconds_total ";
  private static final String START_METRIC = "process_start_time_seconds ";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final PdClient pd;
  private final Map<String, Double> startTimes = new HashMap<>();
  private final HttpClient client = HttpClient.newBuilder().connectTimeout(TIMEOUT).build();

  StoreCpuTime(PdClient pd) {
    this.pd = pd;
  }

  @Override
  public double getAsDouble() {
    List<Store> stores;
    try {
      stores = pd.getAllStores(true).join();
    } catch (CompletionException e) {
      return Double.NaN;
    }
    double seconds = 0;
    for (Store store : stores) {
      seconds += cpuSeconds(store.getStatusAddress());
    }
    return seconds;
  }

  private double cpuSeconds(String address) {
    try {
      HttpRequest request =
          HttpRequest.newBuilder(HostPort.httpUri("http://" + address + "/metrics"))
              .timeout(TIMEOUT)
              .build();
      String metrics = client.send(request, HttpResponse.BodyHandlers.ofString()).body();
      Double startTime = value(metrics, START_METRIC);
      boolean restarted = !startTime.equals(startTimes.computeIfAbsent(address, k -> startTime));
      return restarted ? Double.NaN : value(metrics, METRIC);
    } catch (IOException | IllegalArgumentException e) {
      return Double.NaN;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Double.NaN;
    }
  }

  private static double value(String metrics, String metric) {
    return metrics
        .lines()
        .filter(line -> line.startsWith(metric))
        .mapToDouble(line -> Double.parseDouble(line.substring(metric.length())))
        .findFirst()
        .orElse(Double.NaN);
  }
}
