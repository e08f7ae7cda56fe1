package io.rutile.txn.testing;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.pool.TaskPools;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.storage.TxnStorage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A transaction layer over one region on a {@link MemoryKvEngine}, with a manual clock and a
 * counter as its TSO.
 */
public final class TestStorage implements AutoCloseable {
  private static final long START_MILLIS = 1_700_000_000_000L;

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final ManualTimers clock = new ManualTimers(START_MILLIS);
  private final AtomicLong oracle = new AtomicLong(TimeStamp.compose(START_MILLIS, 0));
  private final SingleEngineKv raftKv;
  private final TxnStorage storage;

  public TestStorage(APIVersion version) {
    this(version, Bytes.EMPTY, Bytes.EMPTY);
  }

  /** Uses a region of the encoded keys [start, end). */
  public TestStorage(APIVersion version, byte[] start, byte[] end) {
    this(version, start, end, MemoryQuota.unlimited());
  }

  /** Limits the memory for responses. */
  public TestStorage(APIVersion version, MemoryQuota memory) {
    this(version, Bytes.EMPTY, Bytes.EMPTY, memory);
  }

  private TestStorage(APIVersion version, byte[] start, byte[] end, MemoryQuota memory) {
    raftKv = new SingleEngineKv(engine, start, end);
    storage =
        TxnStorage.start(
            new StorageOptions(
                StorageOptions.Settings.defaults(version, 2),
                raftKv,
                engine,
                count -> CompletableFuture.completedFuture(oracle.addAndGet(count)),
                DeadlockTransport.NONE,
                clock,
                clock,
                TaskPools.threads(clock, new MetricRegistry()),
                new MetricRegistry(),
                memory));
  }

  public TxnStorage storage() {
    return storage;
  }

  public SingleEngineKv raftKv() {
    return raftKv;
  }

  public ManualTimers clock() {
    return clock;
  }

  public MemoryKvEngine engine() {
    return engine;
  }

  /** Returns the next timestamp. */
  public long tso() {
    return oracle.incrementAndGet();
  }

  /** Waits for the response, and fails the test on a timeout. */
  public static <R> R await(CompletionStage<R> stage) {
    try {
      return stage.toCompletableFuture().get(20, TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError("no response", e);
    }
  }

  @Override
  public void close() {
    storage.close();
    engine.close();
  }
}
