package io.rutile.pd.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionStorage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.SupersededRegions;
import io.rutile.pd.heartbeat.HeartbeatStreams;
import io.rutile.pd.schedule.Coordinator;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single thread that updates the cluster's state and makes scheduling decisions. It handles
 * commands in order, builds and publishes the next {@link ClusterImage} (an immutable snapshot of
 * that state), and ticks the scheduling coordinator. Its only blocking I/O is to the local region
 * file. A single-threaded simulation calls {@link #runOnce} instead of starting the thread, and
 * {@link #call} then runs its task inline.
 *
 * <p>The queue needs no explicit bound: heartbeats {@linkplain #report block} while it is long, and
 * the other commands come at most a few per request.
 */
public final class ClusterLoop implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterLoop.class);

  /** The maximum number of commands handled before the image is published and timers run. */
  private static final int MAX_BATCH_SIZE = 1024;

  private static final int LARGE_REPORT_BYTES = 4 << 10;
  private static final long TICK_NANOS = 10_000_000L;
  private static final long KEEP_ALIVE_NANOS = 60_000_000_000L;

  private final Clock clock;
  private final HeartbeatStreams streams;
  private final RegionStorage storage;
  private final LinkedBlockingQueue<ClusterCommand> queue = new LinkedBlockingQueue<>();
  private volatile ClusterImage image;
  private volatile boolean running = true;
  private ClusterImage nextImage;
  private @Nullable Coordinator coordinator;
  private volatile @Nullable Thread thread;
  private long nextTickNanos;
  private long nextKeepAliveNanos;

  /**
   * The {@link SupersededRegions} as of the last heartbeat stream keep-alive. Entries that are
   * still present at the next keep-alive expire.
   */
  private SupersededRegions superseded = SupersededRegions.NONE;

  public ClusterLoop(
      Clock clock, PdConfig config, HeartbeatStreams streams, RegionStorage storage) {
    this.clock = clock;
    this.streams = streams;
    this.storage = storage;
    long now = clock.monotonicNanos();
    this.nextImage = new ClusterImage(config, LongTree.empty(), storage.load(), now);
    this.image = nextImage;
    this.nextTickNanos = now;
    this.nextKeepAliveNanos = now + KEEP_ALIVE_NANOS;
  }

  /** Sets the coordinator. Call before the loop starts. */
  public void setCoordinator(Coordinator coordinator) {
    this.coordinator = coordinator;
  }

  /** Adds a store that was loaded from disk. Call before the loop starts. */
  public void load(StoreInfo store) {
    nextImage = nextImage.withStore(store);
    image = nextImage;
  }

  /** Seeds the region map, unless it already has regions. Call before the loop starts. */
  public void seed(List<Region> regions) {
    RegionImage seeded = nextImage.regions();
    if (seeded.size() > 0) {
      return;
    }
    for (Region meta : regions) {
      RegionInfo region = RegionInfo.inherited(meta, null);
      if (seeded.staleReason(region) == null) {
        seeded = storage.put(seeded, region);
      }
    }
    nextImage = nextImage.withRegions(seeded);
    image = nextImage;
  }

  public void start() {
    thread = Thread.ofPlatform().name("pd-cluster").daemon().start(this::run);
  }

  /** The most recently published image. Thread-safe. */
  public ClusterImage image() {
    return image;
  }

  /** Queues a command. Thread-safe. */
  public void offer(ClusterCommand command) {
    queue.add(command);
  }

  /** Queues a heartbeat, and waits until it is handled if it is large or the queue is long. */
  public void report(ClusterCommand heartbeat, int serializedBytes) {
    queue.add(heartbeat);
    if (serializedBytes >= LARGE_REPORT_BYTES || queue.size() > 2 * MAX_BATCH_SIZE) {
      call(() -> true).join();
    }
  }

  /** Runs {@code work} on the loop's thread. The future fails if the loop stops first. */
  public <T> CompletableFuture<T> call(Supplier<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    ClusterCommand.Call call =
        new ClusterCommand.Call(
            () -> {
              try {
                result.complete(work.get());
              } catch (RuntimeException | Error e) {
                result.completeExceptionally(e);
              }
            },
            () ->
                result.completeExceptionally(new CancellationException("PD leader stepped down")));
    if (thread == null && running) {
      handle(call);
      return result;
    }
    queue.add(call);
    if (!running && queue.remove(call)) {
      call.onAbandoned().run();
    }
    return result;
  }

  private void run() {
    while (running) {
      try {
        if (!runOnce()) {
          ClusterCommand command = queue.poll(TICK_NANOS, TimeUnit.NANOSECONDS);
          if (command != null) {
            handle(command);
          }
        }
      } catch (InterruptedException e) {
        return;
      } catch (RuntimeException | Error e) {
        LOG.error("PD failed to process a heartbeat or scheduling task and skipped it", e);
      }
    }
  }

  /** Runs one iteration: pending commands, then due timers. Returns whether there was a command. */
  public boolean runOnce() {
    int handled = 0;
    ClusterCommand command = queue.poll();
    while (command != null) {
      handle(command);
      handled++;
      command = handled < MAX_BATCH_SIZE ? queue.poll() : null;
    }
    long now = clock.monotonicNanos();
    nextImage = nextImage.withTime(now);
    image = nextImage;
    if (now - nextTickNanos >= 0) {
      nextTickNanos = now + TICK_NANOS;
      storage.flush();
      if (coordinator != null) {
        coordinator.onTick(nextImage);
      }
    }
    if (now - nextKeepAliveNanos >= 0) {
      nextKeepAliveNanos = now + KEEP_ALIVE_NANOS;
      streams.keepAlive();
      nextImage = nextImage.withRegions(nextImage.regions().expireSuperseded(superseded));
      superseded = nextImage.regions().superseded();
    }
    return handled > 0;
  }

  private void handle(ClusterCommand command) {
    switch (command) {
      case ClusterCommand.RegionReport report -> handle(report);
      case ClusterCommand.StoreReport report -> handle(report);
      case ClusterCommand.StorePut put -> put(put.store());
      case ClusterCommand.StoreUpdate update -> {
        StoreInfo store = nextImage.store(update.storeId());
        if (store != null) {
          put(update.change().apply(store));
        }
      }
      case ClusterCommand.StoreDrop drop -> {
        nextImage = nextImage.withoutStore(drop.storeId());
        image = nextImage;
      }
      case ClusterCommand.AllRegionsDrop drop -> {
        nextImage
            .regions()
            .tree()
            .forEach(
                Bytes.EMPTY,
                region -> {
                  storage.delete(region.id());
                  return true;
                });
        nextImage = nextImage.withRegions(RegionImage.EMPTY);
        image = nextImage;
      }
      case ClusterCommand.RegionDrop drop -> {
        storage.delete(drop.regionId());
        nextImage = nextImage.withRegions(nextImage.regions().remove(drop.regionId()));
        image = nextImage;
      }
      case ClusterCommand.ConfigChange change -> {
        nextImage = nextImage.withConfig(change.config());
        image = nextImage;
      }
      case ClusterCommand.BucketsReport report -> handle(report.buckets());
      case ClusterCommand.Call call -> {
        nextImage = nextImage.withTime(clock.monotonicNanos());
        image = nextImage;
        call.work().run();
      }
    }
  }

  private void put(StoreInfo store) {
    nextImage = nextImage.withStore(store);
    image = nextImage;
  }

  private void handle(ClusterCommand.StoreReport report) {
    StoreInfo store = nextImage.store(report.stats().getStoreId());
    if (store == null) {
      return;
    }
    put(store.withHeartbeat(report.stats(), report.wallNanos(), clock.monotonicNanos()));
    if (coordinator != null) {
      coordinator.onStore(nextImage, report.stats());
    }
  }

  private void handle(ClusterCommand.RegionReport report) {
    RegionHeartbeatRequest request = report.request();
    try {
      String error = RegionReports.validate(request);
      if (error == null) {
        error = accept(request);
      }
      if (error != null) {
        streams.sendError(report.sink(), request.getLeader(), error);
      }
    } finally {
      report.onHandled().run();
    }
  }

  private @Nullable String accept(RegionHeartbeatRequest request) {
    RegionImage regions = nextImage.regions();
    RegionInfo known = regions.region(request.getRegion().getId());
    RegionInfo region = RegionReports.toRegion(request, known);
    String staleReason = regions.staleReason(region);
    if (staleReason != null) {
      return staleReason;
    }
    if (known != null && RegionReports.changesRangeWithinEpoch(known, region)) {
      return "region key range changed without a new epoch version: " + region + ", known " + known;
    }
    if (known != null) {
      region = RegionReports.withMergedSizes(region, known, regions);
    }
    nextImage =
        nextImage.withRegions(storage.put(regions, region)).withTime(clock.monotonicNanos());
    if (coordinator != null) {
      coordinator.onRegion(nextImage, region);
    }
    return null;
  }

  private void handle(Buckets buckets) {
    RegionInfo region = nextImage.regions().region(buckets.getRegionId());
    if (region == null || !region.isReported()) {
      return;
    }
    Buckets known = region.flow().buckets();
    if (known == null || known.getVersion() <= buckets.getVersion()) {
      nextImage =
          nextImage.withRegions(
              nextImage.regions().put(region.withFlow(region.flow().withBuckets(buckets))));
      if (coordinator != null) {
        coordinator.onBuckets(buckets);
      }
    }
  }

  @Override
  public void close() {
    running = false;
    Thread loop = thread;
    if (loop != null) {
      try {
        loop.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    for (ClusterCommand command = queue.poll(); command != null; command = queue.poll()) {
      if (command instanceof ClusterCommand.Call call) {
        call.onAbandoned().run();
      }
    }
    storage.release(nextImage.regions());
  }
}
