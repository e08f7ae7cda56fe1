package io.rutile.txn.pool;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.rutile.base.clock.Clock;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.txn.pool.ReadScheduler.Verdict;
import io.rutile.txn.pool.TaskSpec.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The preemptive thread pool that runs all reads that do not run inline on an event loop. A {@link
 * ReadScheduler} decides which tasks run, and limits them to a fixed number of slots.
 *
 * <p>A task keeps its thread from start to end, and is preempted by parking that thread in {@link
 * #checkpoint}. So there can be more threads than slots; the extra threads are started on demand. A
 * task is charged for the time that it occupies a slot, including disk waits.
 *
 * <p>Thread-safe. One lock guards all state, and no task runs under it.
 */
@SuppressWarnings("NonAtomicVolatileUpdate") // Volatile fields are updated only under the lock.
final class ReadPool implements TaskPool {
  private static final Logger LOG = LoggerFactory.getLogger(ReadPool.class);
  private static final long SWEEP_NANOS = MILLISECONDS.toNanos(25);

  /**
   * How often a long task yields the CPU to other threads, such as the event loops, which need only
   * microseconds at a time. This is well below Linux's time slice.
   */
  private static final long YIELD_NANOS = MICROSECONDS.toNanos(500);

  /** The weight of the newest slice in the moving average is 1/2^4. */
  private static final int AVERAGE_SHIFT = 4;

  private static final class Job extends ReadScheduler.Task {
    final Runnable body;
    final long enqueuedNanos;

    /** The worker that runs the job; null until the job starts. */
    @Nullable Worker worker;

    boolean suspended;

    /** Owned by the job's worker, like the fields below. */
    boolean mustRestart;

    long sliceStartNanos;
    long nextYieldNanos;
    long totalNanos;
    long suspendedNanos;

    Job(TaskSpec spec, Runnable body, long enqueuedNanos) {
      super(spec);
      this.body = body;
      this.enqueuedNanos = enqueuedNanos;
    }
  }

  /** The threads and counters of one kind of task. Metrics report each kind as a pool. */
  private static final class WorkerGroup {
    final String name;
    final TaskTimes times;
    final List<Worker> workers = new ArrayList<>();

    /** The idle workers, most recently used first. */
    final Deque<Worker> idle = new ArrayDeque<>();

    /** Written under the lock, like the fields below. */
    volatile int queued;

    volatile int suspended;
    volatile long handled;

    WorkerGroup(String name, MetricRegistry metrics) {
      this.name = name;
      this.times = new TaskTimes(metrics, name);
    }
  }

  private final Clock clock;
  private final WorkerGroup lookups;
  private final WorkerGroup queries;
  private final CompatCounter.Child preemptions;
  private final CompatCounter.Child restarts;
  private final ReentrantLock lock = new ReentrantLock();
  private final ReadScheduler scheduler;
  private long maxQueued;
  private long nextSweepNanos;

  /** Written under the lock, like the fields below. */
  private volatile int slots;

  private volatile long averageSliceNanos;
  private volatile boolean closed;

  /**
   * Creates the pool.
   *
   * @param slots the number of tasks that may run concurrently
   * @param maxTasksPerSlot the queue limit per slot. It applies to lookups and queries separately,
   *     so that a flood of queries does not cause lookups to be rejected
   */
  ReadPool(
      int slots, int maxTasksPerSlot, MemoryQuota memory, Clock clock, MetricRegistry metrics) {
    this.clock = clock;
    this.lookups = new WorkerGroup("read", metrics);
    this.queries = new WorkerGroup("query", metrics);
    this.scheduler = new ReadScheduler(slots, memory::limitBytes);
    this.nextSweepNanos = clock.monotonicNanos();
    CompatCounter preempted =
        metrics.counter(
            "rutile_read_pool_preemptions_total",
            "Reads that gave way to others, by whether they were suspended or restarted.",
            "result");
    preemptions = preempted.labels("suspended");
    restarts = preempted.labels("restarted");
    resize(slots, maxTasksPerSlot);
  }

  @Override
  public void resize(int threads, int maxTasksPerThread) {
    update(() -> {
      slots = threads;
      maxQueued = (long) threads * maxTasksPerThread;
      scheduler.setSlots(threads);
      for (WorkerGroup group : List.of(lookups, queries)) {
        for (int i = group.workers.size(); i < threads && !closed; i++) {
          startWorker(group);
        }
      }
    });
  }

  @Override
  public void setPacingLimit(double cores) {
    update(() -> scheduler.setPacedSlots(cores > 0 ? (int) Math.ceil(cores) : Integer.MAX_VALUE));
  }

  private void update(Runnable change) {
    lock.lock();
    try {
      change.run();
      dispatch();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public boolean offer(Priority priority, Runnable task) {
    return offer(TaskSpec.of(priority), task);
  }

  @Override
  public void resume(Priority priority, Runnable task) {
    resume(TaskSpec.of(priority), task);
  }

  @Override
  public boolean offer(TaskSpec spec, Runnable task) {
    return enqueue(new Job(spec, task, clock.monotonicNanos()), false);
  }

  @Override
  public void resume(TaskSpec spec, Runnable task) {
    if (!enqueue(new Job(spec, task, clock.monotonicNanos()), true)) {
      WorkerPool.run(task);
    }
  }

  private boolean enqueue(Job job, boolean resumed) {
    lock.lock();
    try {
      WorkerGroup group = groupOf(job.spec.kind());
      boolean full = group.queued >= maxQueued;
      if (closed || (full && !resumed && job.spec.priority() != Priority.HIGH)) {
        return false;
      }
      group.queued++;
      scheduler.add(job, resumed);
      dispatch();
      return true;
    } finally {
      lock.unlock();
    }
  }

  private WorkerGroup groupOf(Kind kind) {
    return kind == Kind.LOOKUP ? lookups : queries;
  }

  /** Starts or resumes tasks until no slot is free or no task can run. */
  private void dispatch() {
    while (!closed && scheduler.next() instanceof Job job) {
      if (job.worker != null) {
        job.suspended = false;
        job.worker.wakeup.signal();
        continue;
      }
      WorkerGroup group = groupOf(job.spec.kind());
      if (group.idle.isEmpty()) {
        startWorker(group);
      }
      Worker worker = group.idle.poll();
      if (worker == null) {
        scheduler.finish(job, 0);
        scheduler.add(new Job(job.spec, job.body, job.enqueuedNanos), true);
        return;
      }
      group.queued--;
      job.worker = worker;
      worker.job = job;
      worker.wakeup.signal();
    }
  }

  /** Adds an idle worker, unless the OS cannot create another thread. */
  private void startWorker(WorkerGroup group) {
    Worker worker = new Worker(group);
    try {
      worker.start();
    } catch (OutOfMemoryError e) {
      LOG.warn("failed to start a read thread; reads wait for the existing ones", e);
      return;
    }
    group.workers.add(worker);
    group.idle.addLast(worker);
  }

  private void sweepAndDispatch(long now) {
    if (now - nextSweepNanos >= 0) {
      nextSweepNanos = now + SWEEP_NANOS;
      scheduler.sweep();
    }
    dispatch();
  }

  @Override
  public boolean checkpoint(long nowNanos, long heldBytes) {
    if (!(Thread.currentThread() instanceof Worker worker && worker.job instanceof Job job)) {
      return true;
    }
    if (nowNanos - job.sliceStartNanos >= ReadScheduler.SLICE_NANOS && !job.mustRestart) {
      endSlice(worker, job, nowNanos, heldBytes);
    } else if (nowNanos - job.nextYieldNanos >= 0) {
      Thread.yield();
      job.nextYieldNanos = clock.monotonicNanos() + YIELD_NANOS;
    }
    return !job.mustRestart;
  }

  private void endSlice(Worker worker, Job job, long now, long heldBytes) {
    lock.lock();
    try {
      long nanos = recordSlice(job, now);
      Verdict verdict = closed ? Verdict.CONTINUE : scheduler.endSlice(job, nanos, heldBytes);
      job.suspended = verdict == Verdict.SUSPEND;
      job.mustRestart = verdict == Verdict.RESTART;
      sweepAndDispatch(now);
      if (job.mustRestart) {
        restarts.increment();
      } else if (job.suspended) {
        preemptions.increment();
        worker.group.suspended++;
        while (job.suspended) {
          // Sweep for cancelled tasks here too, because all running tasks may be blocked.
          if (!worker.await(2 * SWEEP_NANOS)) {
            sweepAndDispatch(clock.monotonicNanos());
          }
        }
        worker.group.suspended--;
      }
    } finally {
      lock.unlock();
    }
    job.sliceStartNanos = clock.monotonicNanos();
    job.suspendedNanos += job.sliceStartNanos - now;
  }

  /** Records the time slice that ends now, and returns its length. */
  private long recordSlice(Job job, long now) {
    long nanos = now - job.sliceStartNanos;
    job.totalNanos += nanos;
    long average = averageSliceNanos;
    averageSliceNanos = average + ((nanos - average) >> AVERAGE_SHIFT);
    return nanos;
  }

  @Override
  public long suspendedNanos() {
    return Thread.currentThread() instanceof Worker worker && worker.job instanceof Job job
        ? job.suspendedNanos
        : 0;
  }

  private final class Worker extends Thread {
    final Condition wakeup = lock.newCondition();
    final WorkerGroup group;

    /** Set by other threads only while this worker is idle. */
    @Nullable Job job;

    private int executed;

    Worker(WorkerGroup group) {
      super(group.name + "-" + group.workers.size());
      this.group = group;
      setDaemon(true);
    }

    @Override
    public void run() {
      for (Job next = finishAndTake(null); next != null; next = finishAndTake(next)) {
        long startNanos = clock.monotonicNanos();
        next.sliceStartNanos = startNanos;
        next.nextYieldNanos = startNanos + ReadScheduler.SLICE_NANOS;
        WorkerPool.run(next.body);
        if (executed++ % TaskTimes.SAMPLE_INTERVAL == 0) {
          long lastSlice = clock.monotonicNanos() - next.sliceStartNanos;
          group.times.recordWait(next.spec.priority(), startNanos - next.enqueuedNanos);
          group.times.recordExecution(next.spec.priority(), next.totalNanos + lastSlice);
          group.times.recordRun(next.totalNanos + lastSlice, lastSlice);
        }
      }
    }

    /** Finishes the previous job, if any, and waits for the next. Null once the pool is closed. */
    private @Nullable Job finishAndTake(@Nullable Job finished) {
      long now = clock.monotonicNanos();
      lock.lock();
      try {
        if (finished != null) {
          job = null;
          group.handled++;
          group.idle.push(this);
          scheduler.finish(finished, recordSlice(finished, now));
          sweepAndDispatch(now);
        }
        while (job == null && !closed) {
          wakeup.awaitUninterruptibly();
        }
        return job;
      } finally {
        lock.unlock();
      }
    }

    /** Waits for a wakeup. Returns false on a timeout. */
    @SuppressWarnings("WaitNotInLoop") // The caller waits in a loop.
    boolean await(long nanos) {
      try {
        return wakeup.awaitNanos(nanos) > 0;
      } catch (InterruptedException e) {
        return true; // Only closing the pool stops a worker.
      }
    }
  }

  @Override
  public long estimatedWaitNanos() {
    return averageSliceNanos * queued() / slots;
  }

  @Override
  public int threads() {
    return slots;
  }

  @Override
  public long handled() {
    return lookups.handled + queries.handled;
  }

  @Override
  public long handled(Kind kind) {
    return groupOf(kind).handled;
  }

  @Override
  public int queued() {
    return queued(Kind.LOOKUP) + queued(Kind.QUERY);
  }

  @Override
  public int queued(Kind kind) {
    return groupOf(kind).queued + groupOf(kind).suspended;
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  /**
   * Closes the pool. Wakes the suspended tasks and runs the queued tasks, so that they all see that
   * the pool is closed.
   */
  @Override
  public void close() {
    List<Job> unstarted = new ArrayList<>();
    List<Worker> stopping = new ArrayList<>();
    lock.lock();
    try {
      closed = true;
      for (ReadScheduler.Task task : scheduler.drain()) {
        Job job = (Job) task;
        job.suspended = false;
        if (job.worker == null) {
          groupOf(job.spec.kind()).queued--;
          unstarted.add(job);
        }
      }
      stopping.addAll(lookups.workers);
      stopping.addAll(queries.workers);
      stopping.forEach(worker -> worker.wakeup.signal());
    } finally {
      lock.unlock();
    }
    unstarted.forEach(job -> WorkerPool.run(job.body));
    WorkerPool.join(stopping, clock, WorkerPool.MAX_CLOSE_NANOS);
  }
}
