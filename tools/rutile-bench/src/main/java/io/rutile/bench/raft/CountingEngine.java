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
  private final Map<ByteBuffer, byte[]> states = new HashMap<>();

  /** The number of batches written. Guarded by {@code this}. */
  private long changes;

  CountingEngine(KvEngine engine) {
    super(engine);
    this.engine = engine;
  }

  @Override
  public synchronized long changes() {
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
      flushStates();
      engine.write(counting.batch, sync);
    }
    List<byte[]> puts = counting.states;
    for (int i = 0; i < puts.size(); i += 2) {
      states.put(ByteBuffer.wrap(puts.get(i)), puts.get(i + 1));
    }
    changes++;
  }

  private synchronized void flushStates() {
    if (!states.isEmpty()) {
      try (WriteBatch batch = engine.newWriteBatch()) {
        states.forEach((key, value) -> batch.put(Cf.RAFT, key.array(), value));
        engine.write(batch, false);
      }
      states.clear();
    }
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    flushStates();
    return super.get(cf, key);
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    flushStates();
    return super.multiGet(cf, keys);
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    flushStates();
    return super.iterator(cf, lower, upper, options);
  }

  @Override
  public PrefixCursor nearby(Cf cf) {
    flushStates();
    return super.nearby(cf);
  }

  @Override
  public PrefixCursor versions() {
    flushStates();
    return super.versions();
  }

  @Override
  public EngineSnapshot snapshot() {
    flushStates();
    return super.snapshot();
  }

  /** A batch that counts data puts and buffers Raft CF puts. Owned by one thread. */
  private static final class CountingBatch implements WriteBatch {
    private final WriteBatch batch;

    /** Alternating keys and values, ordered after everything in {@link #batch}. */
    private final List<byte[]> states = new ArrayList<>();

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
        states.add(key);
        states.add(value);
      } else {
        ordered().put(cf, key, value);
      }
    }

    /** Returns the underlying batch, after adding the buffered puts to preserve their order. */
    private WriteBatch ordered() {
      for (int i = 0; i < states.size(); i += 2) {
        batch.put(Cf.RAFT, states.get(i), states.get(i + 1));
      }
      states.clear();
      return batch;
    }

    @Override
    public void delete(Cf cf, byte[] key) {
      ordered().delete(cf, key);
    }

    @Override
    public void deleteRange(Cf cf, byte[] start, byte[] end) {
      ordered().deleteRange(cf, start, end);
    }

    @Override
    public int count() {
      return batch.count() + states.size() / 2 + values;
    }

    @Override
    public long sizeBytes() {
      return batch.sizeBytes() + valueBytes;
    }

    @Override
    public void setSavePoint() {
      ordered().setSavePoint();
      valuesAtSavePoint = values;
    }

    @Override
    public void rollbackToSavePoint() {
      states.clear();
      batch.rollbackToSavePoint();
      values = valuesAtSavePoint;
    }

    @Override
    public void popSavePoint() {
      ordered().popSavePoint();
    }

    @Override
    public void clear() {
      batch.clear();
      states.clear();
      values = 0;
      valueBytes = 0;
    }

    @Override
    public void close() {
      batch.close();
    }
  }
}
