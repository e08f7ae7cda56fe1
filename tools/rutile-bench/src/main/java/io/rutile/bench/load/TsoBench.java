package io.rutile.bench.load;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import io.rutile.bench.error.BenchException;
import io.rutile.bench.flags.SecondsConverter;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.TsoRange;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import tools.jackson.databind.json.JsonMapper;

/**
 * {@code rutile bench tso}: requests timestamps from PD over one connection. Callers run in a
 * closed loop, and the client batches their concurrent requests.
 */
@Command(
    name = "tso",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Benchmarks TSO allocation from PD over one connection.")
final class TsoBench implements Callable<Integer> {
  private static final Duration PD_TIMEOUT = Duration.ofSeconds(10);

  @Spec @Nullable CommandSpec spec;

  @Option(
      names = "--pd",
      split = ",",
      defaultValue = "${env:RUTILE_PD:-127.0.0.1:2379}",
      description = "PD endpoints (default: the variable RUTILE_PD, or 127.0.0.1:2379).")
  List<String> pd = List.of();

  @Option(
      names = "--callers",
      defaultValue = "64",
      description = "Number of concurrent closed-loop callers (default: ${DEFAULT-VALUE}).")
  int callers;

  @Option(
      names = "--count",
      defaultValue = "100",
      description = "Number of timestamps per request (default: ${DEFAULT-VALUE}).")
  int count;

  @Option(
      names = "--warmup",
      converter = SecondsConverter.class,
      defaultValue = "3",
      description = "Warm-up time in seconds (default: ${DEFAULT-VALUE}).")
  int warmupSeconds;

  @Option(
      names = "--duration",
      converter = SecondsConverter.class,
      defaultValue = "10",
      description = "Duration of a measurement in seconds (default: ${DEFAULT-VALUE}).")
  int durationSeconds;

  @Option(names = "--json", description = "Print the result as JSON.")
  boolean json;

  @Override
  public Integer call() throws InterruptedException {
    Measurement calls = new Measurement("calls");
    LongAdder nonMonotonic = new LongAdder();
    AtomicBoolean stop = new AtomicBoolean();
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        PdClient client = GrpcPdClient.connect(channels, pd, Clock.system(), PD_TIMEOUT)) {
      List<Thread> threads = new ArrayList<>();
      for (int i = 0; i < callers; i++) {
        threads.add(Thread.startVirtualThread(() -> loop(client, calls, nonMonotonic, stop)));
      }
      CountDownLatch sleepLatch = new CountDownLatch(1);
      sleepLatch.await(warmupSeconds, TimeUnit.SECONDS);
      calls.start();
      sleepLatch.await(durationSeconds, TimeUnit.SECONDS);
      calls.stop();
      stop.set(true);
      for (Thread thread : threads) {
        thread.join();
      }
    }
    if (nonMonotonic.sum() > 0) {
      throw new BenchException(
          ErrorCategory.BUG,
          nonMonotonic.sum() + " timestamps were not greater than an earlier one");
    }
    print(calls);
    return 0;
  }

  private void loop(
      PdClient client, Measurement calls, LongAdder nonMonotonic, AtomicBoolean stop) {
    long last = 0;
    while (!stop.get()) {
      long start = System.nanoTime();
      try {
        TsoRange range = client.tsoBatch(count).join();
        calls.recordSuccess(System.nanoTime() - start);
        if (range.first() <= last) {
          nonMonotonic.increment();
        }
        last = range.first() + count - 1;
      } catch (CompletionException e) {
        calls.recordError();
      }
    }
  }

  private void print(Measurement calls) {
    double perSecond = calls.perSecond() * count;
    if (spec == null) {
      throw new IllegalStateException("not run by picocli");
    }
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      Map<String, Object> map = new LinkedHashMap<>();
      map.put("timestampsPerSecond", Math.round(perSecond));
      map.put("calls", calls.toMap());
      out.println(JsonMapper.shared().writeValueAsString(map));
    } else {
      out.printf(
          Locale.ROOT,
          "tso: %d callers x %d timestamps, 1 connection, %d s: %.0f timestamps/s%n",
          callers,
          count,
          durationSeconds,
          perSecond);
      out.println(Measurement.tableHeader());
      out.println(calls.toRow());
    }
    out.flush();
  }
}
