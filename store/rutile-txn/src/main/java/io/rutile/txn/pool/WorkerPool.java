package io.rutile.txn.pool;

import io.rutile.base.clock.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread pool with three priority queues, served in order: high, normal, low. One poll in {@link
 * #FAIRNESS_INTERVAL} checks the low queue first, so that it cannot starve.
 *
 * <p>New tasks are rejected when the queues are full, but high-priority tasks and continuations of
 * accepted work are always queued. The semaphore counts queued tasks, and a worker acquires one
 * permit per task.
 *
 * <p>Thread-safe. {@link #close} waits a total of at most {@link #MAX_CLOSE_NANOS} for the workers
 * to finish, and then runs any tasks left in the queues.
 */
public final class WorkerPool implements TaskPool {
  private static final Logger LOG = LoggerFactory.getLogger(WorkerPool.class);
  private static final int FAIRNESS_INTERVAL = 32;

  /**
   * Tasks, including reads, end quickly once the pool is closed. This limit keeps a stuck task from
   * blocking the shutdown.
   */
  static final long MAX_CLOSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Weight of the newest task in the moving average of run times is 1/2^4. */
  private static final int AVERAGE_SHIFT = 4;

  private final Map<Priority, Queue<Runnable>> queues = new EnumMap<>(Priority.class);
  private final Semaphore available = new Semaphore(0);
  private final Semaphore exitPermits = new Semaphore(0);
  private final AtomicInteger queued = new AtomicInteger();
  private final LongAdder handled = new LongAdder();
  private final Clock clock;
  private final ThreadFactory factory;

  /** Guarded by itself. */
  private final List<Thread> workers = new ArrayList<>();

  private final long maxCloseNanos;
  private final TaskTimes times;

  /** Counts submitted tasks, to select the ones that are timed. Lost updates are harmless. */
  private int offered;

  private volatile int threads;
  private volatile int maxQueued;
  private volatile boolean closed;
  private volatile long averageTaskNanos;

  WorkerPool(
      ThreadFactory factory, int threads, int maxTasksPerWorker, Clock clock, TaskTimes times) {
    this(factory, threads, maxTasksPerWorker, clock, times, MAX_CLOSE_NANOS);
  }

  WorkerPool(
      ThreadFactory factory,
      int threads,
      int maxTasksPerWorker,
      Clock clock,
      TaskTimes times,
      long maxCloseNanos) {
    this.times = times;
    this.maxCloseNanos = maxCloseNanos;
    this.clock = clock;
    this.factory = factory;
    for (Priority priority : Priority.values()) {
      queues.put(priority, new ConcurrentLinkedQueue<>());
    }
    resize(threads, maxTasksPerWorker);
  }

  /**
   * Changes the number of workers. To shrink the pool, it releases permits without tasks: for each
   * such permit, one worker finds no task and exits.
   */
  @Override
  public void resize(int newThreads, int maxTasksPerThread) {
    synchronized (workers) {
      if (closed) {
        return;
      }
      maxQueued = Math.multiplyExact(newThreads, maxTasksPerThread);
      workers.removeIf(worker -> !worker.isAlive());
      for (int i = threads; i < newThreads; i++) {
        Thread worker = factory.newThread(this::work);
        workers.add(worker);
        worker.start();
      }
      int excess = Math.max(0, threads - newThreads);
      exitPermits.release(excess);
      available.release(excess);
      threads = newThreads;
    }
  }

  /** A factory of daemon threads {@code name-0}, {@code name-1}, ... */
  public static ThreadFactory threads(String name) {
    return Thread.ofPlatform().name(name + "-", 0).daemon(true).factory();
  }

  @Override
  public int threads() {
    return threads;
  }

  @Override
  public boolean offer(Priority priority, Runnable task) {
    if (closed) {
      return false;
    }
    if (queued.incrementAndGet() > maxQueued && priority != Priority.HIGH) {
      queued.decrementAndGet();
      return false;
    }
    enqueue(priority, task);
    return true;
  }

  @Override
  public void resume(Priority priority, Runnable task) {
    if (closed) {
      run(task);
      return;
    }
    queued.incrementAndGet();
    enqueue(priority, task);
  }

  private void enqueue(Priority priority, Runnable task) {
    queueOf(priority).add(timed(priority, task));
    available.release();
    if (closed) {
      drain();
    }
  }

  private Runnable timed(Priority priority, Runnable task) {
    if ((offered++ & TaskTimes.SAMPLE_INTERVAL - 1) != 0) {
      return task;
    }
    long enqueuedNanos = clock.monotonicNanos();
    return () -> {
      long startNanos = clock.monotonicNanos();
      times.recordWait(priority, startNanos - enqueuedNanos);
      task.run();
      times.recordExecution(priority, clock.monotonicNanos() - startNanos);
    };
  }

  @Override
  public long estimatedWaitNanos() {
    return averageTaskNanos * queued.get() / threads;
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  @Override
  public long handled() {
    return handled.sum();
  }

  @Override
  public int queued() {
    return queued.get();
  }

  private void work() {
    int polls = 0;
    while (true) {
      available.acquireUninterruptibly();
      Runnable task = next(++polls % FAIRNESS_INTERVAL == 0);
      if (task == null) {
        return;
      }
      long startNanos = clock.monotonicNanos();
      run(task);
      handled.increment();
      long elapsedNanos = clock.monotonicNanos() - startNanos;
      // An estimate: losing a sample to another worker does no harm.
      long average = averageTaskNanos;
      averageTaskNanos = average + ((elapsedNanos - average) >> AVERAGE_SHIFT);
      if ((polls & TaskTimes.SAMPLE_INTERVAL - 1) == 1) {
        times.recordRun(elapsedNanos, elapsedNanos);
      }
    }
  }

  /**
   * Returns the task for an acquired permit, or null if the worker should exit. The queues are
   * polled one by one, so a pass can find nothing if another worker takes a task from a later queue
   * while a new task enters an earlier queue. The pass is then retried.
   */
  private @Nullable Runnable next(boolean lowFirst) {
    Runnable task = take(lowFirst);
    while (task == null && !closed && !exitPermits.tryAcquire()) {
      task = take(lowFirst);
    }
    return task;
  }

  private @Nullable Runnable take(boolean lowFirst) {
    Runnable task = lowFirst ? queueOf(Priority.LOW).poll() : null;
    for (Queue<Runnable> queue : queues.values()) {
      if (task != null) {
        break;
      }
      task = queue.poll();
    }
    if (task != null) {
      queued.decrementAndGet();
    }
    return task;
  }

  private Queue<Runnable> queueOf(Priority priority) {
    Queue<Runnable> queue = queues.get(priority);
    if (queue == null) {
      throw new IllegalStateException("no queue for " + priority);
    }
    return queue;
  }

  static void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      LOG.error("worker task failed without responding to its request", e);
    }
  }

  private void drain() {
    for (Runnable task = take(false); task != null; task = take(false)) {
      run(task);
    }
  }

  /** Rejects new tasks, waits for the workers to exit, and runs the remaining tasks. */
  @Override
  public void close() {
    List<Thread> stopping;
    synchronized (workers) {
      closed = true;
      stopping = List.copyOf(workers);
    }
    available.release(stopping.size() + queued.get());
    join(stopping, clock, maxCloseNanos);
    drain();
  }

  /** Waits for threads to exit, for a total of at most {@code timeoutNanos}. */
  static void join(List<? extends Thread> threads, Clock clock, long timeoutNanos) {
    boolean interrupted = false;
    long deadline = clock.monotonicNanos() + timeoutNanos;
    for (Thread worker : threads) {
      long remainingNanos = deadline - clock.monotonicNanos();
      while (worker.isAlive() && remainingNanos > 0) {
        try {
          worker.join(Duration.ofNanos(remainingNanos));
        } catch (InterruptedException e) {
          interrupted = true;
        }
        remainingNanos = deadline - clock.monotonicNanos();
      }
      if (worker.isAlive()) {
        LOG.atWarn()
            .addKeyValue("thread_name", worker.getName())
            .log("thread did not stop in time, abandoning it");
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
