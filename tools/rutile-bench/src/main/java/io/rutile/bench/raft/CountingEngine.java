package io.rutile.bench.raft;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An engine that counts values instead of storing them, so that the benchmark measures only
 * replication. The store's own metadata goes to the underlying engine. Apply states, which change
 * with every write, are buffered until a read or another metadata write. Thread-safe.
 */
final class CountingEngine extends ForwardingEngine {
  private final KvEngine engine;

  /** Buffered puts to {@link Cf#RAFT}. Guarded by this. */
  private final Map<ByteBuffer, byte[]> bufferedRaftPuts = new HashMap<>();

  /** The number of batches written. Guarded by {@code this}. */
  private long changes;

  CountingEngine(KvEngine engine) {
    super(engine);
    this.engine = engine;
  }

  @Override
  public synchronized long changeCount() {
    return changes;
  }

  @Override
  public WriteBatch newWriteBatch() {
    return new CountingBatch(engine.newWriteBatch());
  }

  @Override
  public synchronized void write(WriteBatch batch, boolean sync) {
    if (!(batch instanceof CountingBatch counting)) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "the batch belongs to a different engine");
    }
    if (counting.batch.count() > 0) {
      flushApplyStates();
      engine.write(counting.batch, sync);
    }
    List<byte[]> puts = counting.bufferedRaftPuts;
    for (int i = 0; i < puts.size(); i += 2) {
      bufferedRaftPuts.put(ByteBuffer.wrap(puts.get(i)), puts.get(i + 1));
    }
    changes++;
  }

  private synchronized void flushApplyStates() {
    if (!bufferedRaftPuts.isEmpty()) {
      try (WriteBatch batch = engine.newWriteBatch()) {
        bufferedRaftPuts.forEach((key, value) -> batch.put(Cf.RAFT, key.array(), value));
        engine.write(batch, false);
      }
      bufferedRaftPuts.clear();
    }
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    flushApplyStates();
    return super.get(cf, key);
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    flushApplyStates();
    return super.multiGet(cf, keys);
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    flushApplyStates();
    return super.iterator(cf, lower, upper, options);
  }

  @Override
  public PrefixCursor prefixCursor(Cf cf) {
    flushApplyStates();
    return super.prefixCursor(cf);
  }

  @Override
  public PrefixCursor versionCursor() {
    flushApplyStates();
    return super.versionCursor();
  }

  @Override
  public EngineSnapshot snapshot() {
    flushApplyStates();
    return super.snapshot();
  }

  /** A batch that counts data puts and buffers Raft CF puts. Owned by one thread. */
  private static final class CountingBatch implements WriteBatch {
    private final WriteBatch batch;

    /** Alternating keys and values, ordered after everything in {@link #batch}. */
    private final List<byte[]> bufferedRaftPuts = new ArrayList<>();

    private int values;
    private long valueBytes;
    private int valuesAtSavePoint;

    CountingBatch(WriteBatch batch) {
      this.batch = batch;
    }

    @Override
    public void setLane(int lane) {
      batch.setLane(lane);
    }

    @Override
    public void put(Cf cf, byte[] key, byte[] value) {
      if (cf == Cf.DEFAULT) {
        values++;
        valueBytes += key.length + value.length;
      } else if (cf == Cf.RAFT) {
        bufferedRaftPuts.add(key);
        bufferedRaftPuts.add(value);
      } else {
        flushBufferedPuts().put(cf, key, value);
      }
    }

    /** Returns the underlying batch, after adding the buffered puts to preserve their order. */
    private WriteBatch flushBufferedPuts() {
      for (int i = 0; i < bufferedRaftPuts.size(); i += 2) {
        batch.put(Cf.RAFT, bufferedRaftPuts.get(i), bufferedRaftPuts.get(i + 1));
      }
      bufferedRaftPuts.clear();
      return batch;
    }

    @Override
    public void delete(Cf cf, byte[] key) {
      flushBufferedPuts().delete(cf, key);
    }

    @Override
    public void deleteRange(Cf cf, byte[] start, byte[] end) {
      flushBufferedPuts().deleteRange(cf, start, end);
    }

    @Override
    public int count() {
      return batch.count() + bufferedRaftPuts.size() / 2 + values;
    }

    @Override
    public long sizeBytes() {
      return batch.sizeBytes() + valueBytes;
    }

    @Override
    public void setSavePoint() {
      flushBufferedPuts().setSavePoint();
      valuesAtSavePoint = values;
    }

    @Override
    public void rollbackToSavePoint() {
      bufferedRaftPuts.clear();
      batch.rollbackToSavePoint();
      values = valuesAtSavePoint;
    }

    @Override
    public void popSavePoint() {
      flushBufferedPuts().popSavePoint();
    }

    @Override
    public void clear() {
      batch.clear();
      bufferedRaftPuts.clear();
      values = 0;
      valueBytes = 0;
    }

    @Override
    public void close() {
      batch.close();
    }
  }
}
