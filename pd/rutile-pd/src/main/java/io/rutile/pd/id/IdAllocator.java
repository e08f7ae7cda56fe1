package io.rutile.pd.id;

import io.rutile.meta.MetaKv;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allocates IDs for stores, regions, peers and DR auto-sync states, starting at 1. Blocks of {@link
 * #STEP} are reserved in advance, so that most calls need no write. The rest of a block is lost
 * when the leader changes.
 *
 * <p>The stored counter may be too low if PD's data was restored from an old copy, and a duplicate
 * ID makes stores destroy a region. So a starting PD asks the stores for their highest IDs ({@link
 * #continueAfter}). Two more safeguards cover stores that are down or do not support that request.
 * First, a new leader skips {@link #IDS_PER_DOWNTIME_MILLI} IDs for each millisecond since a leader
 * last updated the data; for a restored copy, that is the copy's age. Second, when a store reports
 * an ID that this PD never allocated, the counter moves {@link #MARGIN} beyond that ID, which
 * covers bursts above the assumed rate.
 *
 * <p>Thread-safe.
 */
public final class IdAllocator {
  private static final Logger LOG = LoggerFactory.getLogger(IdAllocator.class);

  /** IDs reserved by one write. */
  static final long STEP = 1000;

  /** The assumed allocation rate: 1,000 IDs per second, enough for 250 splits. */
  static final long IDS_PER_DOWNTIME_MILLI = 1;

  static final long MARGIN = 10_000_000;

  /** No allocator gets this far. Skipping past a higher reported ID could exhaust the counter. */
  private static final long MAX_PLAUSIBLE_ID = 1L << 62;

  private final MetaKv meta;
  private final String path;
  private final ReentrantLock lock = new ReentrantLock();
  private final AtomicLong floor = new AtomicLong();

  private final AtomicLong lastAllocated = new AtomicLong();

  // The highest ID that earlier leaders reserved. This field and the next two are written under the
  // lock.
  private volatile long inheritedEnd;
  private volatile long skippedEnd;
  private volatile long durableEnd;

  public IdAllocator(MetaKv meta, String path) {
    this.meta = meta.exempt();
    this.path = path;
  }

  /**
   * Skips past every ID that was ever reserved. Call on becoming leader.
   *
   * @param downtimeMillis the time since a leader last updated the stored data
   */
  public void rebase(long downtimeMillis) {
    lock.lock();
    try {
      inheritedEnd = stored();
      skippedEnd = inheritedEnd + downtimeMillis * IDS_PER_DOWNTIME_MILLI;
      lastAllocated.set(skippedEnd);
      durableEnd = inheritedEnd;
    } finally {
      lock.unlock();
    }
  }

  /** Records an ID that a store uses. Never blocks. */
  public void observe(long id) {
    boolean wasAllocated = id <= inheritedEnd || (id > skippedEnd && id <= lastAllocated.get());
    if (wasAllocated || id > MAX_PLAUSIBLE_ID) {
      return;
    }
    if (floor.getAndAccumulate(Math.max(id, skippedEnd) + MARGIN, Math::max) == 0) {
      LOG.atWarn()
          .addKeyValue("id", id)
          .addKeyValue("stored_alloc_id", inheritedEnd)
          .log(
              "a store uses an ID that this PD never allocated, skipping ahead; if PD was restored"
                  + " from an older copy, check its settings, keyspaces and access rules");
    }
  }

  /**
   * Continues above the highest ID that a store has seen. May block on a commit.
   *
   * @param incomplete whether higher IDs may exist that the store has not seen
   */
  public void continueAfter(long highest, boolean incomplete) {
    if ((incomplete || highest > inheritedEnd) && highest <= MAX_PLAUSIBLE_ID) {
      floor.accumulateAndGet(incomplete ? highest + MARGIN : highest, Math::max);
    }
    if (incomplete) {
      allocate(); // Persists the new floor, so that the next leader also starts above it.
    }
  }

  /** Records the IDs of a region and its peers. */
  public void observe(Region region) {
    long highest = region.getId();
    for (Peer peer : region.getPeersList()) {
      highest = Math.max(highest, Math.max(peer.getId(), peer.getStoreId()));
    }
    observe(highest);
  }

  private long stored() {
    byte[] saved = meta.get(path);
    return saved == null ? 0 : MetaKv.number(saved);
  }

  public long allocate() {
    return allocate(1);
  }

  /** Allocates {@code count} consecutive IDs and returns the last. May block on a commit. */
  public long allocate(long count) {
    if (count <= 0) {
      throw new IllegalArgumentException("count must be positive, but is " + count);
    }
    long last = tryAllocate(count);
    while (last == 0) {
      reserve(count);
      last = tryAllocate(count);
    }
    return last;
  }

  /** Like {@link #allocate(long)}, but never blocks: returns 0 if too few IDs are reserved. */
  public long tryAllocate(long count) {
    while (true) {
      long current = lastAllocated.get();
      long last = Math.max(current, floor.get()) + count;
      if (last > durableEnd) {
        return 0;
      }
      if (lastAllocated.compareAndSet(current, last)) {
        return last;
      }
    }
  }

  /** Whether the next {@code count} IDs can be allocated without a commit. */
  public boolean hasReserved(long count) {
    return Math.max(lastAllocated.get(), floor.get()) + count <= durableEnd;
  }

  /** Makes the next {@code count} IDs durable, without allocating them. May block on a commit. */
  public void reserve(long count) {
    lock.lock();
    try {
      if (!hasReserved(count)) {
        long end = Math.max(lastAllocated.get(), floor.get()) + count + STEP - 1;
        meta.put(path, MetaKv.number(end));
        durableEnd = end;
      }
    } finally {
      lock.unlock();
    }
  }
}
