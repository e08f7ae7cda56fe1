package io.rutile.txn.read;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.RegionSnapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A region snapshot that ends a read for which there is no use any more: now and then, while it is
 * read, it runs a check that throws then. So no read has to think of this, whatever its loops are.
 * Owned by the thread that runs the read; closing it closes nothing.
 */
final class WatchedSnapshot extends ForwardingSnapshot {
  /** Looks and moves from one check to the next: some tenths of a millisecond. */
  private static final int STEPS = 256;

  private final Runnable check;
  private int steps;

  WatchedSnapshot(RegionSnapshot snapshot, Runnable check) {
    super(snapshot);
    this.check = check;
  }

  private void step(int count) {
    steps += count;
    if (steps >= STEPS) {
      steps = 0;
      check.run();
    }
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    step(1);
    return super.get(cf, key);
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    step(keys.size());
    return super.multiGet(cf, keys);
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return new Cursor(super.iterator(cf, lower, upper, options));
  }

  /** Looks and moves are not counted here: the check comes whenever the cursor is taken hold of. */
  @Override
  public InPlaceCursor inPlace(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return super.inPlace(cf, lower, upper, options).checkedBy(check);
  }

  @Override
  public EngineIterator nearby(Cf cf) {
    return new Cursor(super.nearby(cf));
  }

  @Override
  public EngineIterator versions() {
    return new Cursor(super.versions());
  }

  private final class Cursor implements EngineIterator {
    private final EngineIterator cursor;

    Cursor(EngineIterator cursor) {
      this.cursor = cursor;
    }

    @Override
    public boolean valid() {
      return cursor.valid();
    }

    @Override
    public boolean seek(byte[] key) {
      step(1);
      return cursor.seek(key);
    }

    @Override
    public boolean seek(byte[] key, int prefix) {
      step(1);
      return cursor.seek(key, prefix);
    }

    @Override
    public boolean seekForPrev(byte[] key) {
      step(1);
      return cursor.seekForPrev(key);
    }

    @Override
    public boolean seekToFirst() {
      step(1);
      return cursor.seekToFirst();
    }

    @Override
    public boolean seekToLast() {
      step(1);
      return cursor.seekToLast();
    }

    @Override
    public boolean next() {
      step(1);
      return cursor.next();
    }

    @Override
    public boolean prev() {
      step(1);
      return cursor.prev();
    }

    @Override
    public byte[] key() {
      return cursor.key();
    }

    @Override
    public byte[] value() {
      return cursor.value();
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
