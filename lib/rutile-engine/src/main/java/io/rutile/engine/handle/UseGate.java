package io.rutile.engine.handle;

import io.rutile.engine.api.EngineException;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Guards a resource that many threads use and one closes. It counts the users, and closing waits
 * until all have left.
 *
 * <p>Using a native object after it is freed crashes the process, but a read-write lock would make
 * all readers write to one cache line. Here the count is striped by thread, and an uncontended use
 * costs two atomic additions.
 *
 * <p>Correctness: a user increments its stripe and then reads {@code closed}; the closer sets
 * {@code closed} and then reads the stripes. All four accesses are sequentially consistent, so
 * either the user sees the gate closed and leaves, or the closer sees the user and waits. Once a
 * stripe has been zero after {@code closed} was set, it only counts users that will be rejected.
 *
 * <p>A thread that has entered must not close the gate.
 */
public final class UseGate {
  /**
   * The distance between stripes, in longs, so that no two share a cache line or a prefetched pair.
   */
  private static final int STRIDE = 16;

  private final String name;
  private final AtomicLongArray users;
  private final int mask;
  private volatile @Nullable Thread closer;
  private volatile boolean closed;

  /**
   * @param name the guarded resource, for error messages
   * @param stripes the number of counters, a power of two; 1 if mostly used by one thread
   */
  public UseGate(String name, int stripes) {
    if (Integer.bitCount(stripes) != 1) {
      throw new IllegalArgumentException("stripes is not a power of two: " + stripes);
    }
    this.name = name;
    this.users = new AtomicLongArray(stripes == 1 ? 1 : stripes * STRIDE);
    this.mask = stripes - 1;
  }

  /**
   * Registers a user. The caller must pass the result to {@link #exit} in a finally block.
   *
   * @throws EngineException of kind CLOSED if the gate is closed
   */
  public int enter() {
    int slot = tryEnter();
    if (slot < 0) {
      throw new EngineException(EngineException.Kind.CLOSED, name + " is closed");
    }
    return slot;
  }

  /** Like {@link #enter}, but returns a negative number if the gate is closed. */
  public int tryEnter() {
    int slot = mask == 0 ? 0 : stripe() * STRIDE;
    users.getAndIncrement(slot);
    if (closed) {
      exit(slot);
      return -1;
    }
    return slot;
  }

  public void exit(int slot) {
    users.getAndDecrement(slot);
    if (closed) {
      Thread waiting = closer;
      if (waiting != null) {
        LockSupport.unpark(waiting);
      }
    }
  }

  /**
   * Rejects new users and waits for the current ones to leave.
   *
   * @return true for the one call that closed the gate and now owns the resource; false,
   *     immediately, if it was already closed
   */
  public boolean close() {
    synchronized (this) {
      if (closed) {
        return false;
      }
      closer = Thread.currentThread();
      closed = true;
    }
    boolean interrupted = false;
    for (int stripe = 0; stripe <= mask; stripe++) {
      while (users.get(mask == 0 ? 0 : stripe * STRIDE) != 0) {
        LockSupport.park(this);
        interrupted |= Thread.interrupted();
      }
    }
    closer = null;
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return true;
  }

  private int stripe() {
    long id = Thread.currentThread().threadId() * 0x9E3779B97F4A7C15L;
    return (int) (id >>> 40) & mask;
  }
}
