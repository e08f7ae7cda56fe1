package io.rutile.engine.rowcache;

import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Supplier;
import org.agrona.collections.Int2IntHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One hash partition of a {@link RowCache}: pages of rows, and a table from hash to location. Rows
 * are not objects, so they cost the garbage collector nothing.
 *
 * <p>New rows are appended to one page. When it is full, another page is allocated, unless the
 * shard is at its limit or invalidated rows take up a quarter of its space. In that case the
 * existing pages are swept (compacted) in round-robin order. If space is short, a sweep also evicts
 * the rows that have not been read since the page's previous sweep.
 *
 * <p>Thread-safe. Only writers and purges wait for the lock; readers treat a busy shard as a miss.
 */
final class RowShard {
  private static final Logger LOG = LoggerFactory.getLogger(RowShard.class);
  private static final int ABSENT = -1;

  private final StampedLock lock = new StampedLock();
  private final WriteMarks marks;
  private final Supplier<RowPage> allocator;
  private final List<RowPage> pages = new ArrayList<>();

  /** Maps the low half of a row's hash to its page and offset. Only one colliding row is kept. */
  private Int2IntHashMap locations = new Int2IntHashMap(ABSENT);

  /** The value of {@link WriteMarks#globalMark} at which the cached rows are valid. */
  private long globalMark;

  private int maxPages;
  private long liveBytes;
  private int currentPage;
  private int lastSweptPage;

  RowShard(WriteMarks marks, long capacityBytes, Supplier<RowPage> allocator) {
    this.marks = marks;
    this.allocator = allocator;
    this.maxPages = Math.clamp(capacityBytes / RowPage.BYTES, 1, Integer.MAX_VALUE / RowPage.BYTES);
  }

  /** Returns the total size of the pages; approximate during concurrent writes. */
  long bytes() {
    return (long) pages.size() * RowPage.BYTES;
  }

  /** Whether under a quarter of the pages are allocated; approximate during concurrent writes. */
  boolean isMostlyEmpty() {
    return pages.size() < maxPages / 4;
  }

  @Nullable CachedRow find(long hash, Cf cf, byte[] key) {
    long stamp = lock.tryReadLock();
    if (stamp == 0) {
      return null;
    }
    try {
      int location = locations.get((int) hash);
      if (location == ABSENT || globalMark != marks.globalMark()) {
        return null;
      }
      RowPage page = pages.get(location / RowPage.BYTES);
      int offset = location % RowPage.BYTES;
      return page.matches(offset, cf, key) ? page.read(offset) : null;
    } finally {
      lock.unlockRead(stamp);
    }
  }

  /**
   * Admits a row, if no write may have changed it. The {@link WriteMarks} are checked under the
   * lock, so a write that begins after the check calls {@link #drop} after this method has
   * returned.
   *
   * @param time the value of {@link WriteMarks#now} before the row's snapshot was taken, or before
   *     its write began
   * @param byWriter whether the caller is the row's writer, whose own write still counts as in
   *     flight
   */
  void offer(long time, boolean byWriter, long hash, Cf cf, byte[] key, CachedRow row) {
    long stamp = lock.tryWriteLock();
    if (stamp == 0) {
      return;
    }
    try {
      long currentGlobalMark = marks.globalMark();
      if (!WriteMarks.isCurrent(currentGlobalMark, time, 0)
          || !WriteMarks.isCurrent(marks.rangeMark(), time, 0)
          || !WriteMarks.isCurrent(marks.mark(hash), time, byWriter ? 1 : 0)) {
        return;
      }
      if (currentGlobalMark != globalMark) {
        reset(currentGlobalMark);
      }
      int size = RowPage.sizeOf(key, row);
      // Allocating direct memory can wait for a garbage collection, so only readers add pages.
      if (makeRoom(size, !byWriter)) {
        subtractLiveBytes(
            locations.put(
                (int) hash,
                currentPage * RowPage.BYTES + pages.get(currentPage).add(cf, key, row)));
        liveBytes += size;
      }
    } finally {
      lock.unlockWrite(stamp);
    }
  }

  /** Invalidates the row with that hash before a write. Returns whether it was cached. */
  boolean drop(long hash) {
    long stamp = lock.writeLock();
    try {
      int location = locations.remove((int) hash);
      subtractLiveBytes(location);
      return location != ABSENT;
    } finally {
      lock.unlockWrite(stamp);
    }
  }

  /**
   * Drops the rows in these ranges. The lock is held for one page at a time, which is safe because
   * rows never move between pages.
   */
  void purge(StaleRanges stale) {
    for (int pageIndex = 0; ; pageIndex++) {
      long stamp = lock.writeLock();
      try {
        if (pageIndex == pages.size()) {
          return;
        }
        RowPage page = pages.get(pageIndex);
        for (int offset = 0; offset < page.end(); offset += page.size(offset)) {
          if (stale.overlapsRow(page.key(offset))) {
            subtractLiveBytes(locations.remove((int) page.hash(offset)));
          }
        }
      } finally {
        lock.unlockWrite(stamp);
      }
    }
  }

  private void subtractLiveBytes(int location) {
    if (location != ABSENT) {
      liveBytes -= pages.get(location / RowPage.BYTES).size(location % RowPage.BYTES);
    }
  }

  private void reset(long currentGlobalMark) {
    globalMark = currentGlobalMark;
    locations = new Int2IntHashMap(ABSENT);
    pages.forEach(RowPage::rewind);
    liveBytes = 0;
  }

  /** Tries to make room for a row. Sweeps at most one page, so as to hold the lock only briefly. */
  private boolean makeRoom(int size, boolean mayAllocate) {
    if (hasRoom(size)) {
      return true;
    }
    boolean mostlyLive = 4 * liveBytes >= 3 * bytes();
    if (mostlyLive && pages.size() < maxPages) {
      if (mayAllocate) {
        grow();
      }
    } else if (!pages.isEmpty()) {
      lastSweptPage = (lastSweptPage + 1) % pages.size();
      currentPage = lastSweptPage;
      sweep(lastSweptPage, mostlyLive);
    }
    return hasRoom(size);
  }

  /**
   * Allocates a page. Stops growing permanently after the first failure, since each failed
   * allocation blocks for about half a second.
   */
  private void grow() {
    try {
      pages.add(allocator.get());
      currentPage = pages.size() - 1;
    } catch (OutOfMemoryError e) {
      maxPages = pages.size();
      LOG.atWarn().setCause(e).log("out of memory; a row cache shard stops growing");
    }
  }

  private boolean hasRoom(int size) {
    return !pages.isEmpty() && pages.get(currentPage).end() + size <= RowPage.BYTES;
  }

  private void sweep(int pageIndex, boolean mostlyLive) {
    RowPage page = pages.get(pageIndex);
    int first = pageIndex * RowPage.BYTES;
    int end = page.end();
    page.rewind();
    for (int offset = 0, size; offset < end; offset += size) {
      size = page.size(offset);
      int hash = (int) page.hash(offset);
      if (locations.get(hash) != first + offset) {
        continue;
      }
      if (mostlyLive && !page.isReferenced(offset)) {
        subtractLiveBytes(locations.remove(hash));
      } else {
        locations.put(hash, first + page.reinsert(offset));
      }
    }
  }
}
