package io.rutile.txn.deadrows;

import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DeadRanges;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingBatch;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * An engine whose snapshots have {@link DeadRanges}. Every write to the write CF must go through
 * it. Deleting write records revives no row, because GC removes a Delete last; dropping whole files
 * may. Thread-safe.
 */
public final class DeadRowEngine extends ForwardingEngine {
  private static final byte PUT = 'P';

  private final DeadRangeIndex index = new DeadRangeIndex();

  public DeadRowEngine(KvEngine engine) {
    super(engine);
  }

  @Override
  public EngineSnapshot snapshot() {
    DeadRanges ranges = index.forNextSnapshot();
    return new Snapshot(super.snapshot(), ranges);
  }

  @Override
  public WriteBatch newWriteBatch() {
    return new Batch(super.newWriteBatch());
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    Batch watched = ForwardingBatch.as(Batch.class, batch);
    if (!watched.hasRecords) {
      super.write(watched.batch(), sync);
      return;
    }
    long write = index.beginWrite();
    try {
      if (!index.isEmpty()) {
        watched.puts.forEach(key -> index.onPut(KeyCodec.originKey(key)));
      }
      super.write(watched.batch(), sync);
    } finally {
      index.endWrite(write);
    }
  }

  @Override
  public void ingest(Cf cf, List<Path> files, boolean move) {
    changeFiles(cf, () -> super.ingest(cf, files, move));
  }

  @Override
  public void deleteFilesInRange(Cf cf, byte[] start, byte[] end) {
    changeFiles(cf, () -> super.deleteFilesInRange(cf, start, end));
  }

  private void changeFiles(Cf cf, Runnable change) {
    if (cf != Cf.WRITE) {
      change.run();
      return;
    }
    long write = index.beginWrite();
    try {
      index.clear();
      change.run();
    } finally {
      index.endWrite(write);
    }
  }

  private static final class Batch extends ForwardingBatch {
    /** Includes Puts that were rolled back, which does no harm. */
    final List<byte[]> puts = new ArrayList<>();

    boolean hasRecords;

    Batch(WriteBatch batch) {
      super(batch);
    }

    @Override
    public void put(Cf cf, byte[] key, byte[] value) {
      super.put(cf, key, value);
      if (cf == Cf.WRITE && key.length > 0 && key[0] == KeyCodec.DATA_PREFIX) {
        hasRecords = true;
        if (value.length > 0 && value[0] == PUT) {
          puts.add(key);
        }
      }
    }

    @Override
    public void deleteRange(Cf cf, byte[] start, byte[] end) {
      super.deleteRange(cf, start, end);
      hasRecords |= cf == Cf.WRITE;
    }

    @Override
    public void clear() {
      super.clear();
      puts.clear();
      hasRecords = false;
    }
  }

  private static final class Snapshot extends ForwardingReader implements EngineSnapshot {
    private final EngineSnapshot snapshot;
    private final DeadRanges ranges;

    Snapshot(EngineSnapshot snapshot, DeadRanges ranges) {
      super(snapshot);
      this.snapshot = snapshot;
      this.ranges = ranges;
    }

    @Override
    public DeadRanges deadRanges() {
      return ranges;
    }

    @Override
    public void close() {
      snapshot.close();
    }
  }
}
