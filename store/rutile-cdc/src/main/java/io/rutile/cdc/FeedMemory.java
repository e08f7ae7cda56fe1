package io.rutile.cdc;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Enforces {@code cdc.sink-memory-quota}. Half of the quota is for the backlog of applied entries
 * that have not been decoded yet, and half is for the rows that clients have not read yet.
 *
 * <p>The halves are separate because they overflow differently. Writes cannot wait for a client, so
 * a full backlog cancels subscriptions. Rows can wait: their producer pauses until a client reads,
 * and reading needs no memory, so there is no deadlock.
 *
 * <p>No entry or row is ever rejected for its size. An empty backlog accepts any entry, and a row
 * is accepted whenever the rows before it are below the limit, so usage can exceed each half by one
 * item.
 *
 * <p>Thread-safe. It calls out only to its executor, so callers may hold any lock.
 */
final class FeedMemory {
  /**
   * The source of rows. An incremental scan may use only half of a connection's share, to leave
   * room for live changes.
   */
  enum Producer {
    SCAN,
    CHANGES
  }

  /** One connection may use at most one of this many equal shares of the memory for rows. */
  private static final int CONNECTION_SHARES = 4;

  private final Executor wakeUpExecutor;
  private final Set<Account> waiting = new LinkedHashSet<>();
  private long limitBytes;
  private long backlogBytes;
  private long rowBytes;

  /** The {@code wakeUpExecutor} runs the callbacks of paused producers later, on another stack. */
  FeedMemory(long limitBytes, Executor wakeUpExecutor) {
    this.limitBytes = limitBytes;
    this.wakeUpExecutor = wakeUpExecutor;
  }

  synchronized void setLimitBytes(long bytes) {
    limitBytes = bytes;
    wakeProducers();
  }

  synchronized long limitBytes() {
    return limitBytes;
  }

  synchronized long usedBytes() {
    return backlogBytes + rowBytes;
  }

  Account openAccount() {
    return new Account();
  }

  private long halfLimitBytes() {
    return limitBytes / 2;
  }

  private boolean isOutOfRowMemory() {
    return rowBytes > halfLimitBytes();
  }

  private void wakeProducers() {
    for (Iterator<Account> accounts = waiting.iterator(); accounts.hasNext(); ) {
      Account account = accounts.next();
      if (account.canResume()) {
        accounts.remove();
        List<Runnable> producers = List.copyOf(account.paused);
        account.paused.clear();
        wakeUpExecutor.execute(() -> producers.forEach(Runnable::run));
      }
    }
  }

  /** The memory that one connection holds. */
  final class Account {
    private final List<Runnable> paused = new ArrayList<>();
    private long ownBacklogBytes;
    private long ownRowBytes;
    private boolean closed;

    private Account() {}

    boolean reserveBacklog(long bytes) {
      synchronized (FeedMemory.this) {
        if (backlogBytes > 0 && backlogBytes + bytes > halfLimitBytes()) {
          return false;
        }
        backlogBytes += bytes;
        ownBacklogBytes += bytes;
        return true;
      }
    }

    void releaseBacklog(long bytes) {
      synchronized (FeedMemory.this) {
        backlogBytes -= bytes;
        ownBacklogBytes -= bytes;
      }
    }

    long usedBytes() {
      synchronized (FeedMemory.this) {
        return ownBacklogBytes + ownRowBytes;
      }
    }

    long backlogBytes() {
      synchronized (FeedMemory.this) {
        return ownBacklogBytes;
      }
    }

    boolean reserveRow(long bytes, Producer producer) {
      synchronized (FeedMemory.this) {
        long share = producer == Producer.SCAN ? share() / 2 : share();
        if (isOutOfRowMemory() || ownRowBytes > share) {
          return false;
        }
        rowBytes += bytes;
        ownRowBytes += bytes;
        return true;
      }
    }

    void releaseRows(long bytes) {
      synchronized (FeedMemory.this) {
        rowBytes -= bytes;
        ownRowBytes -= bytes;
        wakeProducers();
      }
    }

    /** Runs {@code resume} once there is room for rows again, or the account is closed. */
    void whenAvailable(Runnable resume) {
      synchronized (FeedMemory.this) {
        paused.add(resume);
        waiting.add(this);
        wakeProducers();
      }
    }

    boolean hasPausedProducers() {
      synchronized (FeedMemory.this) {
        return !paused.isEmpty();
      }
    }

    /** Returns whether the memory for rows is exhausted while another connection waits for it. */
    boolean isBlockingOthers() {
      synchronized (FeedMemory.this) {
        return isOutOfRowMemory() && waiting.size() > (waiting.contains(this) ? 1 : 0);
      }
    }

    void close() {
      synchronized (FeedMemory.this) {
        closed = true;
        wakeProducers();
      }
    }

    private long share() {
      return halfLimitBytes() / CONNECTION_SHARES;
    }

    /**
     * Returns whether paused producers may resume. This requires more room than one row needs, to
     * avoid a wake-up for every message.
     */
    private boolean canResume() {
      return closed || (!isOutOfRowMemory() && ownRowBytes <= share() / 4);
    }
  }
}
