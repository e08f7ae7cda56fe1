package io.rutile.bench.jmh;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.concurrency.ConcurrencyView.Guard;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The table of memory locks while some commits are under way: what a reader of a key that is free
 * pays, and what an async commit of one key pays, against an ordered map of the JDK.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 2, time = 1)
@Measurement(iterations = 3, time = 1)
@Fork(1)
public class MemoryLockBenchmark {
  private static final int KEYS = 1024;
  private static final int UNDER_WAY = 64;

  private final ConcurrencyManager manager =
      new ConcurrencyManager(1, new ManualTimers(0), Duration.ofSeconds(60));
  private final ConcurrentSkipListMap<byte[], Lock> map = new ConcurrentSkipListMap<>(Bytes.ORDER);
  private final byte[][] keys = new byte[KEYS][];
  private final Lock lock = Lock.builder(LockType.PUT, new byte[] {'p'}, 1).minCommitTs(2).build();
  private int turn;

  @Setup
  public void prepare() {
    for (int i = 0; i < KEYS; i++) {
      keys[i] = ByteBuffer.allocate(24).putInt(i * 0x9E3779B9).array();
    }
    for (int i = 0; i < UNDER_WAY; i++) {
      byte[] key = ByteBuffer.allocate(28).putInt(i * 0x61C88647).array();
      manager.lockKey(key).publish(maxTs -> lock);
      map.put(key, lock);
    }
  }

  private byte[] next() {
    return keys[turn++ & KEYS - 1];
  }

  @Benchmark
  public boolean yardstickFind() {
    return map.get(next()) == null;
  }

  @Benchmark
  public void checkKey() {
    manager.checkKey(
        next(),
        (key, found) -> {
          throw new IllegalStateException("nobody has this key");
        });
  }

  @Benchmark
  public Lock publishAndLeave() {
    try (Guard guard = manager.lockKey(next())) {
      return Objects.requireNonNull(guard.publish(maxTs -> lock));
    }
  }
}
