package io.rutile.txn.request;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ForwardingPrefixCursor;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.IncompleteReadException;
import io.rutile.engine.api.NeighborLookup;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.Buckets;
import io.rutile.region.RegionSnapshot;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a region snapshot for one request, and meters the request's reads. Every few hundred
 * entries, or more often if they are slow to read, it calls {@link #checkpoint}, where the request
 * may be suspended or aborted. Read loops therefore need no checks of their own.
 *
 * <p>Owned by the thread that runs the request. Closing it leaves the underlying snapshot open.
 */
public final class RequestSnapshot extends ForwardingReader implements RegionSnapshot {
  /** The maximum number of steps (lookups and cursor moves) between two checkpoints. */
  private static final int MAX_STEPS_PER_CHECK = Threshold.of(256);

  private static final int INITIAL_STEPS_PER_CHECK = Threshold.of(16);

  /** Checkpoints get more frequent if two are further apart than this, as on disk reads. */
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final int STEP_BUDGET = Threshold.of(4096);

  /** The cost of opening a cursor over a range, in steps. */
  private static final int OPEN_STEPS = 8;

  /** The state that only a write command needs. */
  private record CommandState(MemoryAccount memory, NeighborLookup locks) {}

  private record Prefetched(Cf cf, byte[] key, byte @Nullable [] value) {}

  private final RegionSnapshot snapshot;
  private final boolean hasStepBudget;
  private final @Nullable LongSupplier checkpoint;
  private final @Nullable CommandState command;
  private SortedTree<byte[]> unreplicatedLocks;
  private @Nullable Prefetched prefetched;
  private long steps;
  private long checkedSteps;
  private int stepsPerCheck = INITIAL_STEPS_PER_CHECK;
  private long checkedNanos;
  private boolean abandoned;

  private RequestSnapshot(
      RegionSnapshot snapshot,
      boolean hasStepBudget,
      @Nullable LongSupplier checkpoint,
      @Nullable CommandState command) {
    super(snapshot);
    this.snapshot = snapshot;
    this.hasStepBudget = hasStepBudget;
    this.checkpoint = checkpoint;
    this.command = command;
    this.unreplicatedLocks = snapshot.unreplicatedLocks();
  }

  /**
   * Wraps a snapshot for a read.
   *
   * @param hasStepBudget whether a read that takes too many steps is aborted with {@link
   *     IncompleteReadException}, so that it can restart on the pool
   * @param checkpoint see {@link Dispatcher#checkpoint}
   */
  public static RequestSnapshot forRead(
      RegionSnapshot snapshot, boolean hasStepBudget, LongSupplier checkpoint) {
    return new RequestSnapshot(snapshot, hasStepBudget, checkpoint, null);
  }

  /**
   * Wraps a snapshot for a write command, which reads its locks in one forward pass. The command
   * may keep what it looks up, such as the values that a pessimistic lock request returns, so each
   * record is charged to {@code memory}.
   */
  public static RequestSnapshot forCommand(
      RegionSnapshot snapshot, boolean hasStepBudget, MemoryAccount memory) {
    return new RequestSnapshot(
        snapshot,
        hasStepBudget,
        null,
        new CommandState(memory, new NeighborLookup(snapshot, Cf.LOCK)));
  }

  /** Makes the leader's in-memory pessimistic locks visible through this snapshot. */
  public void setUnreplicatedLocks(SortedTree<byte[]> locks) {
    unreplicatedLocks = locks;
  }

  /** Serves gets of this key with a value that was already looked up in the same snapshot. */
  public void setPrefetched(Cf cf, byte[] key, byte @Nullable [] value) {
    prefetched = new Prefetched(cf, key, value);
  }

  /**
   * Whether the request has exceeded its step budget, or the pool has decided to restart it. If so,
   * its result must be discarded, even if it caught the exception.
   */
  public boolean isAbandoned() {
    return abandoned;
  }

  /**
   * A yield point, at which the request may be suspended, or aborted with an exception. Work that
   * reads no entries must call it explicitly.
   */
  public void checkpoint() {
    try {
      if (checkpoint != null) {
        checkedNanos = checkpoint.getAsLong();
      }
    } catch (IncompleteReadException e) {
      abandoned = true;
      throw e;
    }
  }

  /** Wraps another region's snapshot, so that reading it calls this request's checkpoint too. */
  public RequestSnapshot forOtherRegion(RegionSnapshot other) {
    return forRead(
        other,
        false,
        () -> {
          checkpoint();
          return checkedNanos;
        });
  }

  private void countSteps(int count) {
    steps += count;
    if (steps - checkedSteps >= stepsPerCheck) {
      check();
    }
  }

  private void check() {
    long previous = checkedNanos;
    checkedSteps = steps;
    checkpoint();
    boolean slow = previous != 0 && checkedNanos - previous > CHECK_INTERVAL_NANOS;
    stepsPerCheck =
        Math.clamp(slow ? stepsPerCheck / 8 : stepsPerCheck * 2L, 1, MAX_STEPS_PER_CHECK);
    if (hasStepBudget && steps > STEP_BUDGET) {
      abandoned = true;
      throw CacheOnlyReads.isActive() ? CacheOnlyReads.abandon() : new IncompleteReadException();
    }
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    if (prefetched != null && cf == prefetched.cf && Arrays.equals(key, prefetched.key)) {
      return prefetched.value;
    }
    countSteps(1);
    if (command == null) {
      return snapshot.get(cf, key);
    }
    byte[] value =
        cf == Cf.LOCK && Bytes.inRange(key, startKey(), endKey())
            ? command.locks.get(key)
            : snapshot.get(cf, key);
    if (value != null) {
      command.memory.reserve(value.length);
    }
    return value;
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    countSteps(keys.size());
    return snapshot.multiGet(cf, keys);
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return new MeteredIterator(snapshot.iterator(cf, lower, upper, options));
  }

  /**
   * Opens an in-place cursor. The caller must report the entries that it reads to {@link
   * InPlaceCursor#charge}.
   */
  @Override
  public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    countSteps(OPEN_STEPS);
    return snapshot.inPlaceCursor(cf, lower, upper, options).withMeter(this::countSteps);
  }

  @Override
  public PrefixCursor prefixCursor(Cf cf) {
    return new MeteredPrefixCursor(snapshot.prefixCursor(cf));
  }

  @Override
  public PrefixCursor versionCursor() {
    return new MeteredPrefixCursor(snapshot.versionCursor());
  }

  @Override
  public void cacheRow(Cf cf, byte[] key, CachedRow row) {
    snapshot.cacheRow(cf, key, row);
  }

  @Override
  public long regionId() {
    return snapshot.regionId();
  }

  @Override
  public byte[] startKey() {
    return snapshot.startKey();
  }

  @Override
  public byte[] endKey() {
    return snapshot.endKey();
  }

  @Override
  public long term() {
    return snapshot.term();
  }

  @Override
  public long dataVersion() {
    return snapshot.dataVersion();
  }

  @Override
  public long lastIndex() {
    return snapshot.lastIndex();
  }

  @Override
  public boolean maxTsSynced() {
    return snapshot.maxTsSynced();
  }

  @Override
  public @Nullable Buckets buckets() {
    return snapshot.buckets();
  }

  @Override
  public long flashbackStartTs() {
    return snapshot.flashbackStartTs();
  }

  @Override
  public SortedTree<byte[]> unreplicatedLocks() {
    return unreplicatedLocks;
  }

  @Override
  public void close() {
    if (command != null) {
      command.locks.close();
    }
  }

  private final class MeteredPrefixCursor extends ForwardingPrefixCursor {
    MeteredPrefixCursor(PrefixCursor cursor) {
      super(cursor);
    }

    @Override
    public boolean seek(byte[] key, int prefix) {
      countSteps(1);
      return super.seek(key, prefix);
    }

    @Override
    public int trySteps(byte[] key, int prefix, int maxSteps) {
      int result = super.trySteps(key, prefix, maxSteps);
      countSteps(result < 0 ? ~result : result);
      return result;
    }

    @Override
    public boolean next() {
      countSteps(1);
      return super.next();
    }
  }

  private final class MeteredIterator implements EngineIterator {
    private final EngineIterator cursor;

    MeteredIterator(EngineIterator cursor) {
      this.cursor = cursor;
    }

    @Override
    public boolean valid() {
      return cursor.valid();
    }

    @Override
    public boolean seek(byte[] key) {
      countSteps(1);
      return cursor.seek(key);
    }

    @Override
    public boolean seekForPrev(byte[] key) {
      countSteps(1);
      return cursor.seekForPrev(key);
    }

    @Override
    public boolean seekToFirst() {
      countSteps(1);
      return cursor.seekToFirst();
    }

    @Override
    public boolean seekToLast() {
      countSteps(1);
      return cursor.seekToLast();
    }

    @Override
    public boolean next() {
      countSteps(1);
      return cursor.next();
    }

    @Override
    public boolean prev() {
      countSteps(1);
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
