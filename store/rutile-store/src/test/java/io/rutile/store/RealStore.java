package io.rutile.store;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.thread.Fatal;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.NoTransport;
import io.rutile.store.testing.SimDisk;
import io.rutile.store.testing.SimPd;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Runs one store with real threads, for tests that supply their own engine and Raft log. */
final class RealStore {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(40);

  /** The store's storage, owned by the test. */
  record Data(KvEngine engine, RaftLog log, SimDisk disk) {
    Data(KvEngine engine, RaftLog log) {
      this(engine, log, new SimDisk());
    }
  }

  private RealStore() {}

  static Store open(
      Path directory,
      RaftstoreConfig config,
      Data data,
      PdGateway pd,
      APIVersion version,
      Fatal fatal) {
    return Store.open(
        new StoreOptions(
            config,
            data.engine(),
            data.log(),
            pd,
            new NoTransport(),
            Clock.system(),
            io.rutile.proto.metapb.Store.newBuilder().setAddress("127.0.0.1:1").build(),
            version,
            directory.resolve("snap"),
            1,
            data.disk(),
            TxnHooks.NONE,
            List.of(),
            new MetricRegistry(),
            fatal,
            ImportedFiles.NONE,
            Optional::empty));
  }

  /** Waits until the condition holds, and fails on timeout. */
  static void await(String description, BooleanSupplier condition) {
    long end = System.nanoTime() + TIMEOUT_NANOS;
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        throw new AssertionError("timed out waiting for " + description);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }

  /** Waits until the only region has a leader, and returns its request context. */
  static RegionContext context(SimPd pd) {
    await("a leader", () -> pd.locate(SimClient.bytes("a")) != null);
    RegionHeartbeatRequest location = pd.locate(SimClient.bytes("a"));
    if (location == null) {
      throw new AssertionError("the region is gone");
    }
    return SimClient.context(location);
  }

  /** Puts a key, with a timeout. */
  static CompletableFuture<Applied> put(Store store, RegionContext context, String key, int bytes) {
    return store
        .propose(
            context,
            WriteBatchData.of(
                List.of(new Modify.Put(Cf.DEFAULT, SimClient.bytes(key), new byte[bytes]))))
        .toCompletableFuture()
        .orTimeout(TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
  }

  /** Takes a snapshot, retrying until the peer has been elected. */
  static RegionSnapshot awaitSnapshot(Store store, RegionContext context) {
    long end = System.nanoTime() + TIMEOUT_NANOS;
    while (true) {
      try {
        return store
            .snapshot(context, ReadGuard.LEADER)
            .toCompletableFuture()
            .orTimeout(TIMEOUT_NANOS, TimeUnit.NANOSECONDS)
            .join();
      } catch (CompletionException e) {
        if (System.nanoTime() - end > 0) {
          throw e;
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
      }
    }
  }
}
