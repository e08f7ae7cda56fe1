package io.rutile.verify.cluster;

import io.grpc.StatusRuntimeException;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.client.UnavailableException;
import io.rutile.client.pd.PdClient;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.txn.storage.TxnKv;
import io.rutile.verify.workload.Clients;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs clients in real time, against real servers. As in the simulation, only one client runs at a
 * time and they yield at the same points, so they share the model without locks. While PD is
 * unavailable, all clients wait.
 */
final class GrpcWorld extends World {
  /**
   * Transactional requests are idempotent, so a client can time out early and try another store.
   */
  private static final Duration TXN_TIMEOUT = Duration.ofSeconds(5);

  private static final long PD_RETRY_NANOS = 100 * MILLI;

  private static final long ROUTE_TTL_NANOS = 500 * MILLI;

  /**
   * Async commit picks a commit_ts just above an earlier timestamp, so it can equal the next
   * start_ts. If that transaction rolls back on the same key, a TiKV leader keeps tracking its
   * lock, and the region's resolved ts or its change feeds freeze. Beside TiKV, clients therefore
   * use only every so many timestamps.
   */
  private static final int TIKV_TIMESTAMP_STRIDE = 64;

  private final Endpoints endpoints;
  private final int timestampStride;
  private final Semaphore completions = new Semaphore(0);
  private List<RegionInfo> regions = List.of();
  private long regionsLoadedNanos;

  GrpcWorld(Endpoints endpoints, Coverage coverage, SplittableRandom random, Probes probes) {
    super(Clock.system(), random, probes);
    this.endpoints = endpoints;
    this.timestampStride = coverage.hasTikv() ? TIKV_TIMESTAMP_STRIDE : 1;
  }

  @Override
  APIVersion api() {
    return endpoints.api();
  }

  @Override
  long timestamp() {
    return callPd(pd -> pd.tsoBatch(timestampStride)).last();
  }

  @Override
  @Nullable RegionInfo locate(byte[] key) {
    if (regions.isEmpty() || now() - regionsLoadedNanos > ROUTE_TTL_NANOS) {
      regions =
          callPd(pd -> pd.scanRegions(Bytes.EMPTY, Bytes.EMPTY, 0)).stream()
              .filter(info -> info.leader() != null && info.leader().getId() != 0)
              .map(info -> RegionInfo.ofMeta(info.region(), info.leader()))
              .toList();
      regionsLoadedNanos = now();
    }
    return regions.stream().filter(region -> region.contains(key)).findFirst().orElse(null);
  }

  /** Repeats a request until PD responds. */
  <T> T callPd(Function<PdClient, CompletionStage<T>> request) {
    return Fiber.blockOn(() -> {
      while (true) {
        try {
          return PdClient.await(request.apply(endpoints.pd()));
        } catch (RuntimeException e) {
          if (!Clients.isTolerable(e)) {
            throw e;
          }
          LockSupport.parkNanos(PD_RETRY_NANOS);
        }
      }
    });
  }

  @Override
  <R> @Nullable R callTxnOnce(
      Fiber self,
      byte[] key,
      BiFunction<TxnKv, Context, CompletionStage<R>> request,
      Function<R, @Nullable Error> regionError) {
    RegionInfo region = locate(key);
    R response = null;
    if (region != null) {
      Context context = context(region, region.leaderHint(), key);
      try {
        response =
            call(
                region.leaderStoreId(),
                TXN_TIMEOUT,
                store -> store.join(request.apply(store.txn(), context)));
      } catch (SimRpc.Unavailable e) {
        // The caller retries.
      }
    }
    if (response != null && regionError.apply(response) == null) {
      return response;
    }
    backOff(self);
    return null;
  }

  /**
   * Calls a store, while other fibers run.
   *
   * @throws SimRpc.Unavailable if no response arrives
   */
  <R> R call(long storeId, Duration timeout, Function<GrpcStore, R> handler) {
    return runBlocking(() -> {
      try {
        return handler.apply(new GrpcStore(endpoints.stores().apply(storeId), timeout));
      } catch (StatusRuntimeException | UnavailableException e) {
        throw new SimRpc.Unavailable("store " + storeId + " (" + e.getMessage() + ")");
      }
    });
  }

  /** Runs blocking work on its own thread, while other fibers run. */
  <R> R runBlocking(Supplier<R> work) {
    FutureTask<R> task = new FutureTask<>(work::get);
    Thread thread =
        Thread.startVirtualThread(() -> {
          task.run();
          completions.release();
        });
    try {
      Fiber.current().await(task::isDone);
    } finally {
      thread.interrupt(); // Cancels the work if the fiber was abandoned.
    }
    if (task.state() == Future.State.SUCCESS) {
      return task.resultNow();
    }
    throw task.exceptionNow() instanceof RuntimeException e
        ? e
        : new IllegalStateException(task.exceptionNow());
  }

  @Override
  void advance(long untilNanos) {
    try {
      if (completions.tryAcquire(untilNanos - now(), TimeUnit.NANOSECONDS)) {
        completions.drainPermits();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the clients were interrupted", e);
    }
  }
}
