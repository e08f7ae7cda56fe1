package io.rutile.engine.memory;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CorruptFile;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineMetric;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.EngineStatistics;
import io.rutile.engine.api.FileIntegrity;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.SstCompression;
import io.rutile.engine.api.SstReader;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.batch.EncodedBatch;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory engine that simulates power loss: {@link #crash} closes it and returns the engine
 * that a restarted process would find.
 *
 * <p>The state is an immutable tree per CF, published by one volatile write, so a snapshot is a
 * reference and readers never wait. The engine also keeps the durable state and the state after
 * each later write. As with a WAL, a power loss keeps the durable state and some prefix of those
 * writes, each batch whole or not at all. Beyond {@value #MAX_UNSYNCED_WRITES} unsynced writes, the
 * oldest become durable, just as a real WAL eventually reaches the disk.
 *
 * <p>SST files are real files at the callers' paths, so that they can be copied and corrupted like
 * RocksDB's. Writers are serialized; any thread may read.
 */
public final class MemoryKvEngine implements KvEngine {
  private static final int MAX_UNSYNCED_WRITES = 1024;

  private final ArrayDeque<MemoryState> unsynced = new ArrayDeque<>();
  private final MemoryFaults faults = new MemoryFaults(this::deleteRangeOf);
  private MemoryState durable;
  private volatile MemoryState current;
  private volatile long changes;
  private volatile boolean closed;

  public MemoryKvEngine() {
    this(MemoryState.EMPTY);
  }

  private MemoryKvEngine(MemoryState state) {
    this.durable = state;
    this.current = state;
  }

  /**
   * Simulates a power loss. Closes this engine, and returns one with everything that was synced and
   * a random prefix of the later writes.
   */
  public synchronized MemoryKvEngine crash(RandomGenerator random) {
    requireOpen();
    markClosed();
    int survivors = random.nextInt(unsynced.size() + 1);
    MemoryState survivor = durable;
    for (int i = 0; i < survivors; i++) {
      survivor = unsynced.removeFirst();
    }
    return successor(survivor);
  }

  /** Simulates a process restart: returns an engine with everything written so far. */
  public synchronized MemoryKvEngine restart() {
    requireOpen();
    markClosed();
    return successor(current);
  }

  private MemoryKvEngine successor(MemoryState state) {
    MemoryKvEngine next = new MemoryKvEngine(state);
    next.faults.inherit(faults);
    return next;
  }

  /**
   * Simulates a file that spans {@code range}, in which the entries in {@code badBlock} are
   * corrupt.
   */
  public void corruptFile(Cf cf, KeyRange range, KeyRange badBlock) {
    faults.addFile(cf, range, badBlock);
  }

  /**
   * Corrupts the current value of {@code key} in the default CF. The read error does not identify a
   * file.
   */
  public void corruptBlob(byte[] key) {
    faults.addBlob(key, Objects.requireNonNull(current.tree(Cf.DEFAULT).get(key)));
  }

  /**
   * Makes the corrupt files and blobs readable again. A file stays corrupt until it is rechecked.
   */
  public void recoverFiles() {
    faults.recover();
  }

  @Override
  public FileIntegrity integrity() {
    return faults;
  }

  private synchronized void deleteRangeOf(CorruptFile file) {
    KeyRange range = file.range();
    publish(
        current.with(file.cf(), current.tree(file.cf()).removeRange(range.start(), range.end())),
        true);
  }

  /** Returns a copy of the current state, like a disk snapshot. This engine stays open. */
  public synchronized MemoryKvEngine copy() {
    return new MemoryKvEngine(current);
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    requireOpen();
    return read(current, cf, key);
  }

  @Override
  public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return PoisoningCursor.withLookAhead(iterator(cf, lower, upper, options));
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    requireOpen();
    return iterator(current, cf, lower, upper);
  }

  @Override
  public EngineSnapshot snapshot() {
    requireOpen();
    return new Snapshot(this, current);
  }

  @Override
  public long changeCount() {
    return changes;
  }

  @Override
  public WriteBatch newWriteBatch() {
    return new EncodedBatch();
  }

  @Override
  public synchronized void write(WriteBatch batch, boolean sync) {
    requireOpen();
    publish(current.after(EncodedBatch.of(batch)), sync);
  }

  @Override
  public synchronized void sync() {
    requireOpen();
    publish(current, true);
  }

  @Override
  public void flush() {
    sync();
  }

  @Override
  public void compactRange(Cf cf, byte[] start, byte[] end, boolean bottommost) {
    requireOpen();
  }

  /** A tree counts as one file that is never entirely within a range, so nothing is deleted. */
  @Override
  public void deleteFilesInRange(Cf cf, byte[] start, byte[] end) {
    requireOpen();
  }

  @Override
  public SstWriter newSstWriter(Cf cf, Path file, SstCompression compression) {
    requireOpen();
    return new MemorySstWriter(file);
  }

  @Override
  public SstReader openSst(Path file) {
    requireOpen();
    return new MemorySstReader(file, this::isClosed);
  }

  @Override
  public synchronized void ingest(Cf cf, KeyRange range, List<Path> files, boolean move) {
    requireOpen();
    SortedTree<byte[]> tree = current.tree(cf);
    for (Path file : files) {
      tree = MemorySst.read(file).applyTo(tree);
    }
    publish(current.with(cf, tree), true);
    if (move) {
      files.forEach(MemorySst::delete);
    }
  }

  @Override
  public synchronized void runWithIngestBlocked(Runnable work) {
    requireOpen();
    work.run();
  }

  @Override
  public long approximateSize(Cf cf, byte[] start, byte[] end) {
    requireOpen();
    SortedTree<byte[]> tree = current.tree(cf);
    long bytes = 0;
    for (SortedTree.Node<byte[]> node = tree.ceilingEntry(start);
        node != null && Bytes.inRange(node.key, start, end);
        node = tree.higherEntry(node.key)) {
      bytes += node.key.length + node.value.length;
    }
    return bytes;
  }

  @Override
  public long approximateKeys(Cf cf, byte[] start, byte[] end) {
    requireOpen();
    SortedTree<byte[]> tree = current.tree(cf);
    long keys = 0;
    for (SortedTree.Node<byte[]> node = tree.ceilingEntry(start);
        node != null && Bytes.inRange(node.key, start, end);
        node = tree.higherEntry(node.key)) {
      keys++;
    }
    return keys;
  }

  @Override
  public EngineStatistics statistics() {
    requireOpen();
    long used = 0;
    for (Cf cf : Cf.values()) {
      used += approximateSize(cf, Bytes.EMPTY, Bytes.EMPTY);
    }
    EngineMetric size =
        new EngineMetric("tikv_engine_size_bytes", Map.of("db", "kv"), (double) used);
    return new EngineStatistics(Map.of(), List.of(size), used, 0, 0, 0);
  }

  @Override
  public synchronized void close() {
    markClosed();
  }

  private synchronized void publish(MemoryState next, boolean sync) {
    boolean changed = next != current;
    if (sync) {
      unsynced.clear();
      durable = next;
    } else if (next != current) {
      unsynced.addLast(next);
      if (unsynced.size() > MAX_UNSYNCED_WRITES) {
        durable = unsynced.removeFirst();
      }
    }
    current = next;
    faults.onChange(next);
    if (changed) {
      changes++;
    }
  }

  private void markClosed() {
    closed = true;
  }

  private boolean isClosed() {
    return closed;
  }

  private void requireOpen() {
    if (closed) {
      throw new EngineException(EngineException.Kind.CLOSED, "the engine is closed");
    }
  }

  private byte @Nullable [] read(MemoryState state, Cf cf, byte[] key) {
    byte[] value = state.tree(cf).get(key);
    if (value == null) {
      return null;
    }
    faults.onRead(cf, key, value);
    return value.clone();
  }

  private EngineIterator iterator(MemoryState state, Cf cf, byte[] lower, byte[] upper) {
    return new MemoryIterator(
        state.tree(cf),
        lower,
        upper,
        this::isClosed,
        (key, value) -> faults.onRead(cf, key, value));
  }

  private static final class Snapshot implements EngineSnapshot {
    private final MemoryKvEngine engine;
    private final MemoryState state;
    private volatile boolean closed;

    Snapshot(MemoryKvEngine engine, MemoryState state) {
      this.engine = engine;
      this.state = state;
    }

    @Override
    public byte @Nullable [] get(Cf cf, byte[] key) {
      requireOpen();
      return engine.read(state, cf, key);
    }

    @Override
    public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
      return PoisoningCursor.withLookAhead(iterator(cf, lower, upper, options));
    }

    @Override
    public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
      requireOpen();
      return engine.iterator(state, cf, lower, upper);
    }

    @Override
    public void close() {
      closed = true;
    }

    private void requireOpen() {
      if (closed || engine.closed) {
        throw new EngineException(EngineException.Kind.CLOSED, "the snapshot is closed");
      }
    }
  }
}
