package io.rutile.txn.locktable;

import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Modify;
import io.rutile.region.RegionSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory pessimistic locks of one region, for one term and one epoch version.
 *
 * <p>Losing such a lock is safe, because prewrite then checks for conflicts itself. Keeping a lock
 * too long is unsafe, because prewrite trusts any lock that it finds. In a later term or version
 * another leader may have written the key, so a table is never used beyond its own term and
 * version; see {@code specs/LockTable.tla}.
 *
 * <p>Any thread may read. A key's lock changes only under the key's latch.
 */
public final class LockTable {
  /** The heap overhead of a lock, beyond its key and record. */
  private static final int OVERHEAD_BYTES = 80;

  private final Context region;
  private final long term;
  private final LockBudget budget;

  private volatile SortedTree<byte[]> locks = SortedTree.empty();
  private long bytes;
  private boolean closed;
  private @Nullable CompletionStage<?> replication;

  /**
   * @param region identifies the region, its epoch and this store's peer
   */
  LockTable(Context region, long term, LockBudget budget) {
    this.region = region;
    this.term = term;
    this.budget = budget;
  }

  public Context region() {
    return region;
  }

  public SortedTree<byte[]> locks() {
    return locks;
  }

  /** Compares term, then epoch version: positive if this table is newer, zero if they are equal. */
  int compareWith(long otherTerm, long version) {
    return term != otherTerm
        ? Long.compare(term, otherTerm)
        : Long.compare(region.getRegionEpoch().getVersion(), version);
  }

  /**
   * Atomically applies a write in memory, if the write only removes locks of this table, or
   * acquires locks that fit in the budget.
   *
   * @param mayBeLost whether the locks that the write acquires are safe to lose, because prewrite
   *     can amend them
   * @return false if the write has to be replicated instead; call {@link #onReplicated} after it
   *     has been applied
   */
  public boolean apply(List<Modify> modifies, boolean mayBeLost, RegionSnapshot snapshot) {
    boolean canAcquire = mayBeLost && budget.isEnabled();
    for (Modify modify : modifies) {
      boolean isInMemory =
          switch (modify) {
            case Modify.Put put ->
                canAcquire && put.cf() == Cf.LOCK && snapshot.get(Cf.LOCK, put.key()) == null;
            case Modify.Delete delete -> delete.cf() == Cf.LOCK && locks.get(delete.key()) != null;
            case Modify.DeleteRange _ -> false;
          };
      if (!isInMemory) {
        return false;
      }
    }
    return applyChanges(modifies, true);
  }

  /** Drops the in-memory locks that a replicated write has replaced or removed. */
  public void onReplicated(List<Modify> modifies) {
    if (locks.size() > 0) {
      applyChanges(modifies, false);
    }
  }

  private synchronized boolean applyChanges(List<Modify> modifies, boolean shouldKeepPuts) {
    SortedTree<byte[]> changed = locks;
    long growth = 0;
    boolean hasPuts = false;
    for (Modify modify : modifies) {
      byte[] key = lockKey(modify);
      if (key == null) {
        continue;
      }
      growth -= sizeOf(key, changed.get(key));
      if (shouldKeepPuts && modify instanceof Modify.Put put) {
        changed = changed.put(key, put.value());
        growth += sizeOf(key, put.value());
        hasPuts = true;
      } else {
        changed = changed.remove(key);
      }
    }
    if (!hasPuts) {
      budget.release(-growth);
    } else if (closed || !budget.reserve(bytes, growth)) {
      return false;
    }
    locks = changed;
    bytes += growth;
    return true;
  }

  private static byte @Nullable [] lockKey(Modify modify) {
    return switch (modify) {
      case Modify.Put put -> put.cf() == Cf.LOCK ? put.key() : null;
      case Modify.Delete delete -> delete.cf() == Cf.LOCK ? delete.key() : null;
      case Modify.DeleteRange _ -> null;
    };
  }

  private static long sizeOf(byte[] key, byte @Nullable [] record) {
    return record == null ? 0 : key.length + record.length + OVERHEAD_BYTES;
  }

  /** Returns the currently locked keys, in groups whose locks take about {@code groupBytes}. */
  public List<List<byte[]>> keys(long groupBytes) {
    SortedTree<byte[]> current = locks;
    List<List<byte[]>> groups = new ArrayList<>();
    long remainingBytes = 0;
    for (SortedTree.Node<byte[]> node = current.first();
        node != null;
        node = current.higherEntry(node.key)) {
      if (remainingBytes <= 0) {
        groups.add(new ArrayList<>());
        remainingBytes = groupBytes;
      }
      groups.getLast().add(node.key);
      remainingBytes -= sizeOf(node.key, node.value);
    }
    return groups;
  }

  /**
   * On the first call, stops accepting locks and runs {@code replicate}. Returns the stage of that
   * replication.
   */
  synchronized CompletionStage<?> closeAndReplicate(Supplier<CompletionStage<?>> replicate) {
    if (replication == null) {
      closed = true;
      replication = replicate.get();
    }
    return replication;
  }

  /** Drops all locks and stops accepting new ones. Returns whether the table was open. */
  synchronized boolean discard() {
    boolean open = !closed;
    closed = true;
    locks = SortedTree.empty();
    budget.release(bytes);
    bytes = 0;
    return open;
  }
}
