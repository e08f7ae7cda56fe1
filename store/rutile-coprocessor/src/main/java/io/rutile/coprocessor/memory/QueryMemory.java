package io.rutile.coprocessor.memory;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.memory.MemoryAccount;
import java.util.function.Supplier;

/**
 * Tracks the memory of the coprocessor request that runs on this thread. Columns, row blocks and
 * output buffers reserve from it whenever they grow, so executors and functions need few checks of
 * their own. There are three kinds of memory, each bounded differently:
 *
 * <ul>
 *   <li>{@link #batch} memory grows with the rows of one batch. The size of a row's results is not
 *       known in advance (for example with REPEAT), so a batch that exceeds its limit restarts the
 *       request, on the same snapshot, with fewer rows per batch.
 *   <li>{@link #retained} memory outlives batches: groups, TopN rows, samples and the response. A
 *       paged query ends its page when this memory {@linkplain #isPageFull reaches the page limit}.
 *   <li>{@linkplain #reserveScratch Scratch} memory is garbage once a function has computed one
 *       value, so only its peak is reserved.
 * </ul>
 *
 * <p>If the request still needs too much memory, its account rejects the reservation. Owned by the
 * thread that runs the request.
 */
public final class QueryMemory {
  private static final ScopedValue<QueryMemory> CURRENT = ScopedValue.newInstance();

  /**
   * A batch and a page may each use this fraction of the quota, so that the running queries and
   * their responses together stay within it.
   */
  private static final int BATCH_QUOTA_DIVISOR = 8;

  private static final int PAGE_QUOTA_DIVISOR = 12;

  /** The upper bound on the batch and page limits, however large the quota is. */
  private static final long MAX_BATCH_OR_PAGE_BYTES = 32 << 20;

  private static final int RESTART_DIVISOR = 8;
  private static final int UNTRACKED_SCRATCH_BYTES = 64 << 10;

  private final MemoryAccount account;
  private final SubAccount batch;
  private final SubAccount retained = new SubAccount(Long.MAX_VALUE);
  private final SubAccount fixed = new SubAccount(Long.MAX_VALUE);
  private final ByteWriter scratchBuffer = new ByteWriter(fixed);
  private final long pageBytes;
  private final int maxRows;
  private int batchRows;
  private long scratchBytes;
  private int[] scratchInts = {};
  private long cacheBytes;

  private QueryMemory(MemoryAccount account, long batchBytes, long pageBytes, int maxRows) {
    this.account = account;
    this.batch = new SubAccount(batchBytes);
    this.pageBytes = pageBytes;
    this.maxRows = maxRows;
  }

  /**
   * Runs a request, restarting it with smaller batches if a batch exceeds its limit. The last
   * attempt's memory stays reserved in the account.
   *
   * @param quotaBytes the maximum that the account can ever grant
   * @param attempt runs the request once; it must build all of its state from scratch
   */
  public static <T> T run(MemoryAccount account, long quotaBytes, Supplier<T> attempt) {
    long batchBytes = Math.min(MAX_BATCH_OR_PAGE_BYTES, quotaBytes / BATCH_QUOTA_DIVISOR);
    long pageBytes = Math.min(MAX_BATCH_OR_PAGE_BYTES, quotaBytes / PAGE_QUOTA_DIVISOR);
    int maxRows = Integer.MAX_VALUE;
    while (true) {
      QueryMemory memory = new QueryMemory(account, batchBytes, pageBytes, maxRows);
      try {
        return ScopedValue.where(CURRENT, memory).call(attempt::get);
      } catch (BatchTooLargeException e) {
        account.release(memory.batch.bytes + memory.retained.bytes + memory.fixed.bytes);
        maxRows = Math.max(1, memory.batchRows / RESTART_DIVISOR);
      }
    }
  }

  /** The memory of the running request; unlimited outside {@link #run}. */
  public static QueryMemory current() {
    return CURRENT.isBound()
        ? CURRENT.get()
        : new QueryMemory(
            MemoryAccount.UNLIMITED, Long.MAX_VALUE, Long.MAX_VALUE, Integer.MAX_VALUE);
  }

  /** Whether a reservation failed, which may have left a batch half filled. */
  public boolean hasFailedReservation() {
    return batch.reservationFailed || retained.reservationFailed || fixed.reservationFailed;
  }

  public MemoryAccount batch() {
    return batch;
  }

  public MemoryAccount retained() {
    return retained;
  }

  /** The account for memory that smaller batches or pages would not reduce, such as the plan. */
  public MemoryAccount fixed() {
    return fixed;
  }

  /** Begins a scan batch and returns its row limit, which is at most {@code requestedRows}. */
  public int beginBatch(int requestedRows) {
    batchRows = Math.min(requestedRows, maxRows);
    return batchRows;
  }

  /** Records how many rows the scan found for its batch. */
  public void recordBatchRows(int rows) {
    batchRows = Math.min(batchRows, rows);
  }

  /**
   * Begins an output batch that is computed from many scanned batches. Such a batch never restarts
   * the request, because smaller scan batches would not shrink it.
   */
  public void beginAggregatedBatch() {
    batchRows = 0;
  }

  /** Whether a paged query has retained enough memory that it should end its page. */
  public boolean isPageFull() {
    return retained.bytes >= pageBytes;
  }

  /** Reserves memory for temporary objects, which the next call may reuse. */
  public static void reserveScratch(long bytes) {
    if (bytes > UNTRACKED_SCRATCH_BYTES) {
      QueryMemory memory = current();
      if (bytes > memory.scratchBytes) {
        memory.fixed.reserve(bytes - memory.scratchBytes);
        memory.scratchBytes = bytes;
      }
    }
  }

  /** An empty buffer for one value of unknown length; valid until the next call. */
  public static ByteWriter scratchBuffer() {
    ByteWriter buffer = current().scratchBuffer;
    buffer.clear();
    return buffer;
  }

  /** An array of at least this length that all functions share; callers must not keep it. */
  public static int[] scratchInts(int length) {
    QueryMemory memory = current();
    if (memory.scratchInts.length < length) {
      memory.fixed.release((long) Integer.BYTES * memory.scratchInts.length);
      memory.scratchInts = new int[0];
      int capacity = Math.max(length, length + length / 8);
      memory.fixed.reserve((long) Integer.BYTES * capacity);
      memory.scratchInts = new int[capacity];
    }
    return memory.scratchInts;
  }

  /**
   * Tries to reserve memory for an optional cache. Returns false if the request's caches would
   * exceed the page limit.
   */
  public static boolean tryReserveCache(long bytes) {
    QueryMemory memory = current();
    if (bytes > memory.pageBytes - memory.cacheBytes) {
      return false;
    }
    memory.fixed.reserve(bytes);
    memory.cacheBytes += bytes;
    return true;
  }

  /** The account for one kind of memory, which forwards to the request's account. */
  private final class SubAccount implements MemoryAccount {
    private final long restartBytes;
    private long bytes;
    private boolean reservationFailed;

    SubAccount(long restartBytes) {
      this.restartBytes = restartBytes;
    }

    @Override
    public void reserve(long amount) {
      reservationFailed = true;
      if (bytes + amount > restartBytes && batchRows > 1) {
        throw new BatchTooLargeException();
      }
      account.reserve(amount);
      reservationFailed = false;
      bytes += amount;
    }

    @Override
    public void release(long amount) {
      bytes -= amount;
      account.release(amount);
    }
  }

  private static final class BatchTooLargeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BatchTooLargeException() {
      super("the batch exceeds its memory limit", null, false, false);
    }
  }
}
