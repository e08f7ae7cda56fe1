package io.rutile.bench.load;

import io.rutile.client.pd.PdClient;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.rpc.channel.ChannelPool;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One benchmark run against a target: warm-up, measurement and drain. It survives failures of
 * stores and PD, which it counts as errors.
 */
final class LoadRun implements BatchStream.Receiver {
  private static final long REROUTE_DELAY_MILLIS = 10;
  private static final long FAILURE_BACKOFF_MILLIS = 100;

  /** How often a waiting worker checks whether the run is over. */
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long the workers get to finish their batches before the requests are abandoned. */
  private static final long DRAIN_TIMEOUT_SECONDS = 15;

  private final LoadConfig config;
  private final Routes routes;
  private final @Nullable PdClient pd;
  private final ChannelPool channels;
  private final Commands commands;
  private final Measurement measurement;
  private final ConcurrentHashMap<String, BatchStream> streams = new ConcurrentHashMap<>();
  private final List<LoadWorker> workers = new ArrayList<>();
  private final BackgroundCommits backgroundCommits = new BackgroundCommits(this);
  private final CountDownLatch running;

  /** Schedules retries, and drops those that arrive after the run has ended. */
  private final ScheduledExecutorService timer =
      new ScheduledThreadPoolExecutor(
          1,
          Thread.ofPlatform().name("bench-timer").daemon().factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  private volatile boolean finished;

  /**
   * @param pd the source of timestamps; null where none are needed
   */
  LoadRun(
      Measurement measurement,
      LoadConfig config,
      Routes routes,
      @Nullable PdClient pd,
      ChannelPool channels) {
    this.config = config;
    this.routes = routes;
    this.pd = pd;
    this.channels = channels;
    this.commands = new Commands(config);
    this.measurement = measurement;
    this.running = new CountDownLatch(config.threads());
    KeyChooser.Zipf zipf = KeyChooser.Zipf.of(config.keys());
    for (int worker = 0; worker < config.threads(); worker++) {
      workers.add(new LoadWorker(worker, this, new KeyChooser(config, zipf, worker)));
    }
  }

  void run(int warmupSeconds, int seconds, Progress progress) throws InterruptedException {
    try {
      timer.scheduleWithFixedDelay(
          () -> streams.values().forEach(BatchStream::checkTimeout), 1, 1, TimeUnit.SECONDS);
      workers.forEach(LoadWorker::sendNextBatch);
      progress.runPhases(measurement, warmupSeconds, seconds, () -> false);
      finished = true;
      running.await(DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } finally {
      timer.shutdownNow();
      streams.values().forEach(BatchStream::finish);
    }
  }

  LoadConfig config() {
    return config;
  }

  Routes routes() {
    return routes;
  }

  Commands commands() {
    return commands;
  }

  Measurement measurement() {
    return measurement;
  }

  BackgroundCommits backgroundCommits() {
    return backgroundCommits;
  }

  boolean isFinished() {
    return finished;
  }

  void onWorkerFinished() {
    running.countDown();
  }

  BatchStream stream(String address, int worker) {
    int connection = worker % config.connections();
    String key = address + '#' + connection;
    BatchStream stream = streams.get(key);
    if (stream != null && !stream.isBroken()) {
      return stream;
    }
    return streams.compute(
        key,
        (unused, current) ->
            current == null || current.isBroken()
                ? new BatchStream(channels.channel(address, connection), this)
                : current);
  }

  /** Calls back with the first of {@code count} consecutive timestamps. */
  void withTimestamps(int count, LongConsumer callback) {
    if (pd == null) {
      callback.accept(1);
      return;
    }
    pd.tsoBatch(count)
        .whenComplete((range, cause) -> {
          if (range == null) {
            measurement.recordError(cause);
            retryAfterBackoff(() -> withTimestamps(count, callback));
          } else {
            callback.accept(range.first());
          }
        });
  }

  /** Calls back after this delay or sooner, so the caller must check the clock again. */
  void schedule(long nanos, Runnable retry) {
    timer.schedule(retry, Math.min(nanos, MAX_WAIT_NANOS), TimeUnit.NANOSECONDS);
  }

  /** Runs {@code retry} once the lookup of the key's region has succeeded or failed. */
  void retryAfterLocating(byte[] key, Runnable retry) {
    routes
        .locate(key)
        .whenComplete((found, cause) -> {
          if (cause == null) {
            timer.execute(retry);
          } else {
            measurement.recordError(cause);
            retryAfterBackoff(retry);
          }
        });
  }

  /** Handles a region error. Calls {@code giveUp} if no retry can succeed, else {@code retry}. */
  void retryAfterRegionError(
      Destination destination, Response response, Runnable retry, Runnable giveUp) {
    routes
        .onRegionError(destination, Commands.regionError(response))
        .whenComplete((unused, cause) -> {
          if (cause == null) {
            measurement.recordRetry();
            timer.schedule(retry, REROUTE_DELAY_MILLIS, TimeUnit.MILLISECONDS);
          } else {
            measurement.recordError(cause);
            giveUp.run();
          }
        });
  }

  /** Runs {@code retry} after the backoff that applies when a server is down. */
  void retryAfterBackoff(Runnable retry) {
    timer.schedule(retry, FAILURE_BACKOFF_MILLIS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void onResponse(int worker, int slot, Response response) {
    if (slot >= BackgroundCommits.FIRST_SLOT) {
      backgroundCommits.onResponse(BatchStream.id(worker, slot), response);
    } else {
      workers.get(worker).onResponse(slot, response);
    }
  }

  @Override
  public void onBroken(BatchStream stream, Throwable cause) {
    workers.forEach(worker -> worker.recoverFrom(stream, cause));
    backgroundCommits.recoverFrom(stream);
  }
}
