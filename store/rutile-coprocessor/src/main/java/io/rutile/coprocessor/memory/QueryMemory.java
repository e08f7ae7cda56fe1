package io.rutile.coprocessor.memory;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.memory.MemoryAccount;
import java.util.function.Supplier;

/**
 * The memory of the coprocessor request that runs on this thread. Columns, row blocks and output
 * buffers reserve from it whenever they grow, so executors and functions need no checks of their
 * own. Memory is of three kinds, each with its own way of staying small:
 *
 * <ul>
 *   <li>{@link #batch} memory grows with the rows of one batch. The size of a row's results is not
 *       known in advance (think of REPEAT), so a batch that passes its limit restarts the request,
 *       on the same snapshot, with fewer rows per batch.
 *   <li>{@link #retained} memory outlives batches: groups, top rows, samples, the response. A paged
 *       query ends its page when there is {@linkplain #isPageFull too much} of it.
 *   <li>{@linkplain #reserveScratch Scratch} memory is garbage once a function has computed one
 *       value, so only its peak is reserved.
 * </ul>
 *
 * <p>If that is not enough, the request's account refuses the reservation. Owned by the thread that
 * runs the request.
 */
public final class QueryMemory {
  private static final ScopedValue<QueryMemory> CURRENT = ScopedValue.newInstance();

  /**
   * Divisors of the quota, so that all query threads together, and their responses, stay within it.
   */
  private static final int BATCH_SHARE = 8;

  private static final int PAGE_SHARE = 12;

  /** The limit of a batch and of a page under a large quota. */
  private static final long LARGEST_BYTES = 32 << 20;

  private static final int RESTART_DIVISOR = 8;
  private static final int FREE_SCRATCH_BYTES = 64 << 10;

  private final MemoryAccount account;
  private final Share batch;
  private final Share retained = new Share(Long.MAX_VALUE);
  private final Share fixed = new Share(Long.MAX_VALUE);
  private final ByteWriter scratchBuffer = new ByteWriter(fixed);
  private final long pageBytes;
  private final int maxRows;
  private int batchRows;
  private long scratchBytes;
  private int[] scratchInts = {};
  private long cacheBytes;

  private QueryMemory(MemoryAccount account, long batchBytes, long pageBytes, int maxRows) {
    this.account = account;
    this.batch = new Share(batchBytes);
    this.pageBytes = pageBytes;
    this.maxRows = maxRows;
  }

  /**
   * Runs a request, repeatedly if its batches turn out too large. What the last attempt reserved
   * stays reserved in the account.
   *
   * @param quotaBytes the most that the account can ever grant
   * @param attempt builds all of its state from scratch
   */
  public static <T> T run(MemoryAccount account, long quotaBytes, Supplier<T> attempt) {
    long batchBytes = Math.min(LARGEST_BYTES, quotaBytes / BATCH_SHARE);
    long pageBytes = Math.min(LARGEST_BYTES, quotaBytes / PAGE_SHARE);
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
  public boolean hasRefused() {
    return batch.refused || retained.refused || fixed.refused;
  }

  public MemoryAccount batch() {
    return batch;
  }

  public MemoryAccount retained() {
    return retained;
  }

  /** For what neither smaller batches nor shorter pages would reduce, such as the plan. */
  public MemoryAccount fixed() {
    return fixed;
  }

  /** Begins a batch of a scan and returns how many of the wanted rows it may have. */
  public int beginBatch(int wantedRows) {
    batchRows = Math.min(wantedRows, maxRows);
    return batchRows;
  }

  /** Records how many rows the scan found for its batch. */
  public void batchHas(int rows) {
    batchRows = Math.min(batchRows, rows);
  }

  /** Begins a batch of rows gathered from many scanned ones; a restart would not shrink it. */
  public void beginGatheredBatch() {
    batchRows = 0;
  }

  /** Whether a query that the client can continue should end its page. */
  public boolean isPageFull() {
    return retained.bytes >= pageBytes;
  }

  /** Reserves memory for temporary objects, which the next call may reuse. */
  public static void reserveScratch(long bytes) {
    if (bytes > FREE_SCRATCH_BYTES) {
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

  /** Reserves memory that only saves time; false once the request has a page's worth of it. */
  public static boolean tryReserveCache(long bytes) {
    QueryMemory memory = current();
    if (bytes > memory.pageBytes - memory.cacheBytes) {
      return false;
    }
    memory.fixed.reserve(bytes);
    memory.cacheBytes += bytes;
    return true;
  }

  /** One kind of memory. */
  private final class Share implements MemoryAccount {
    private final long restartBytes;
    private long bytes;
    private boolean refused;

    Share(long restartBytes) {
      this.restartBytes = restartBytes;
    }

    @Override
    public void reserve(long more) {
      refused = true;
      if (bytes + more > restartBytes && batchRows > 1) {
        throw new BatchTooLargeException();
      }
      account.reserve(more);
      refused = false;
      bytes += more;
    }

    @Override
    public void release(long fewer) {
      bytes -= fewer;
      account.release(fewer);
    }
  }

  private static final class BatchTooLargeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BatchTooLargeException() {
      super("the batch exceeds its memory limit", null, false, false);
    }
  }
}
