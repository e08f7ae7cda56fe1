package io.rutile.txn.pool;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.rutile.txn.pool.TaskSpec.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The scheduling policy of the {@link ReadPool}: decides which tasks run, which are suspended, and
 * which restart. It has no clock and no threads; the caller reports how long each task has run. A
 * task is either a <i>lookup</i> (a get or small scan) or a <i>query</i>, and the tasks of one SQL
 * statement are scheduled together.
 *
 * <p><b>Slots.</b> A task runs in one of a fixed number of slots, for one time slice at a time. A
 * few extra slots are reserved for lookups, which therefore make progress even while every query is
 * blocked.
 *
 * <p><b>Order.</b> Slots are shared by weighted fair queuing, first among <i>flows</i> (the tasks
 * of one resource group and priority), and then among a flow's {@linkplain Level levels}, which
 * classify statements by their running time so far. The statements of a level are served
 * round-robin, with a longer quantum for the oldest tasks. Every weight is positive, so no task
 * starves.
 *
 * <p><b>Permits.</b> A suspended task holds a thread, a snapshot and memory, so a task needs a
 * permit to keep running after its first few slices. Permits are limited, but every flow can get
 * one for its lookups and one for its queries. A task that gets no permit is restarted, and then
 * waits for a permit without holding any resources. Short tasks need no permit, so long tasks
 * cannot lock them out. The exception is while a flow's restarts waste too much time: each of its
 * new tasks then waits for a permit before it starts.
 *
 * <p><b>Memory.</b> While the permit holders use over a quarter of the memory quota, no more tasks
 * are admitted and only the oldest holders run: one per slot, and one per flow. The other holders
 * stay suspended until these have finished, so their memory does not grow.
 *
 * <p>Lookups and queries have separate {@linkplain Budget budgets} of permits and memory, so that
 * neither kind waits for the other to end.
 *
 * <p>Not thread-safe.
 */
final class ReadScheduler {
  static final long SLICE_NANOS = MILLISECONDS.toNanos(2);

  /**
   * The number of slices that a task may run without a permit. A JVM pause, however long, uses up
   * only one of them.
   */
  static final int MAX_SLICES_WITHOUT_PERMIT = 3;

  /**
   * How long a task runs before it yields to other statements of the same level. This avoids most
   * thread switches.
   */
  private static final long QUANTUM_NANOS = 5 * SLICE_NANOS;

  private static final long MIN_CHARGE_NANOS = MICROSECONDS.toNanos(1);

  /**
   * The maximum charge for one slice. A longer slice was caused by a JVM pause or a stalled disk,
   * for which the task's flow must not be penalized.
   */
  private static final long MAX_CHARGE_NANOS = 10 * SLICE_NANOS;

  /**
   * While restarts have wasted more than 1/n of a flow's running time, its new tasks may not start
   * without a permit.
   */
  private static final int WASTE_DIVISOR = 32;

  private static final long WASTE_BURST_NANOS = MILLISECONDS.toNanos(200);

  /**
   * The number of permits that a flow may have beyond two per slot. A statement can get only one of
   * these extra permits.
   */
  static final int EXTRA_PERMITS = 32;

  /** A budget has enough permits for this many flows to reach their limit. */
  static final int FULL_FLOWS = 4;

  private static final int MAX_STATEMENTS = 4096;

  /**
   * The levels of a multilevel feedback queue. A statement's level depends on the total running
   * time of its tasks.
   */
  private enum Level {
    LOOKUP(16),
    SHORT(16),
    MEDIUM(4),
    LONG(1);

    private static final long MEDIUM_FROM_NANOS = MILLISECONDS.toNanos(5);
    private static final long LONG_FROM_NANOS = MILLISECONDS.toNanos(100);

    final int weight;

    Level(int weight) {
      this.weight = weight;
    }
  }

  /** What a task does at the end of a slice. */
  enum Verdict {
    /** The task keeps its slot. */
    CONTINUE,
    /**
     * The task has given up its slot, and waits until {@link #next} returns it, which may be
     * immediately.
     */
    SUSPEND,
    /** The task must release its resources and {@link #finish}. */
    RESTART
  }

  /** A task and its scheduling state. */
  static class Task {
    final TaskSpec spec;
    private @Nullable Statement statement;

    /**
     * The queue that is charged for the current slice; null if the task is not running or is in a
     * reserved slot.
     */
    private @Nullable LevelQueue queue;

    private boolean active;
    private boolean hasPermit;

    /** Whether the task is among the oldest permit holders, which run even if memory is short. */
    private boolean isAmongOldest;

    private int slicesWithoutPermit;
    private long ranNanos;
    private long quantumNanos;
    private long heldBytes;

    Task(TaskSpec spec) {
      this.spec = spec;
    }

    private Statement statement() {
      return Objects.requireNonNull(statement);
    }

    private Permits permits() {
      return statement().flow.permits.get(spec.kind().ordinal());
    }
  }

  private record FlowKey(Share share, Priority priority) {}

  private record StatementKey(FlowKey flow, long id) {}

  private static final class Statement {
    /** The statement's tasks that are waiting for a slot. Tasks with a permit come first. */
    @SuppressWarnings("JdkObsolete") // Most statements have one task, which needs no array.
    final Deque<Task> waiting = new LinkedList<>();

    final Kind kind;

    /** Whether the statement is a lookup that is not known to be slow. */
    final boolean isLookup;

    Flow flow;

    /** Null if the statement has no ID, and so consists of a single task. */
    @Nullable StatementKey key;

    /** The queue that the statement is in; null unless one of its tasks is waiting. */
    @Nullable LevelQueue queue;

    /**
     * The number of the statement's tasks that are running, hold a permit or are waiting for one.
     */
    int active;

    long ranNanos;

    Statement(Flow flow, TaskSpec spec) {
      this.flow = flow;
      this.kind = spec.kind();
      this.isLookup =
          kind == Kind.LOOKUP && spec.statement() == TaskSpec.NO_STATEMENT && !spec.isRestart();
    }

    Level level() {
      if (ranNanos >= Level.MEDIUM_FROM_NANOS) {
        return ranNanos >= Level.LONG_FROM_NANOS ? Level.LONG : Level.MEDIUM;
      }
      return isLookup && ranNanos < SLICE_NANOS ? Level.LOOKUP : Level.SHORT;
    }
  }

  /**
   * The queue of waiting statements for one flow, kind and level. If the kinds shared a queue, the
   * time charged for its lookups would make its queries lose every free permit to other levels.
   */
  private static final class LevelQueue {
    final Level level;
    final SequencedSet<Statement> statements = new LinkedHashSet<>();

    /** Running time divided by weight. The queue with the lowest virtual time is served next. */
    double virtualTime;

    LevelQueue(Level level) {
      this.level = level;
    }
  }

  /** The permits of one flow and kind of task. */
  private static final class Permits {
    /** The tasks that hold a permit, oldest first. */
    final SequencedSet<Task> holders = new LinkedHashSet<>();

    final Deque<Task> waiting = new ArrayDeque<>();

    /** How much more time restarts may waste. While it is negative, new tasks need a permit. */
    long wasteCreditNanos = WASTE_BURST_NANOS;
  }

  /** What the tasks of one kind hold, over all flows. */
  private static final class Budget {
    /** The tasks that hold a permit, oldest first. */
    final SequencedSet<Task> holders = new LinkedHashSet<>();

    long heldBytes;
  }

  private static final class Flow {
    private static final List<Level> LEVELS = List.of(Level.values());

    final Priority priority;
    final double weight;
    final List<LevelQueue> queues = new ArrayList<>();

    /**
     * Indexed by {@link Kind}. Each kind has its own permits, so that a slow lookup never waits for
     * a query to end.
     */
    final List<Permits> permits = List.of(new Permits(), new Permits());

    int tasks;
    double virtualTime;

    /**
     * The virtual time of the queue that was served last. An idle queue is advanced to this time,
     * so it cannot accumulate credit.
     */
    double queueClock;

    Flow(FlowKey key) {
      priority = key.priority;
      weight =
          key.share.weight()
              * switch (priority) {
                case HIGH -> 64;
                case NORMAL -> 8;
                case LOW -> 1;
              };
      for (Kind _ : Kind.values()) {
        for (Level level : LEVELS) {
          queues.add(new LevelQueue(level));
        }
      }
    }

    LevelQueue queue(Kind kind, Level level) {
      return queues.get(kind.ordinal() * LEVELS.size() + level.ordinal());
    }
  }

  private final LongSupplier memoryQuota;
  private final SequencedMap<FlowKey, Flow> flows = new LinkedHashMap<>();

  /**
   * Recent statements, in access order, so that a statement's request for its next page or region
   * inherits its level.
   */
  private final SequencedMap<StatementKey, Statement> statements =
      new LinkedHashMap<>(16, 0.75f, true);

  /** Indexed by {@link Kind}. */
  private final List<Budget> budgets = List.of(new Budget(), new Budget());

  private final Deque<Task> expedited = new ArrayDeque<>();
  private int slots;
  private int pacedSlots = Integer.MAX_VALUE;
  private int running;
  private int runningInReserve;
  private int runningPaced;
  private int awaitingPermit;

  /**
   * The virtual time of the flow that was served last. An idle flow is advanced to this time, so it
   * cannot accumulate credit.
   */
  private double flowClock;

  /**
   * @param memoryQuota the quota, in bytes, from which the tasks take their memory
   */
  ReadScheduler(int slots, LongSupplier memoryQuota) {
    this.slots = slots;
    this.memoryQuota = memoryQuota;
  }

  void setSlots(int slots) {
    this.slots = slots;
    markOldest();
  }

  /** Limits the slots that long statements may occupy, unless they have high priority. */
  void setPacedSlots(int pacedSlots) {
    this.pacedSlots = pacedSlots;
  }

  int reserveSlots() {
    return Math.ceilDiv(slots, 4);
  }

  /**
   * Queues a task.
   *
   * @param resumed whether the task continues an earlier task, and so has already waited for a
   *     permit
   */
  void add(Task task, boolean resumed) {
    TaskSpec spec = task.spec;
    FlowKey key = new FlowKey(spec.share(), spec.priority());
    Flow flow = flows.computeIfAbsent(key, Flow::new);
    Statement statement = statementOf(spec, key, flow);
    task.statement = statement;
    flow.tasks++;
    if (!spec.isRestart()) {
      statement.waiting.addLast(task);
      updateQueue(statement);
      return;
    }
    activate(task);
    awaitingPermit++;
    if (resumed) {
      task.permits().waiting.addFirst(task);
    } else {
      task.permits().waiting.addLast(task);
    }
  }

  private Statement statementOf(TaskSpec spec, FlowKey key, Flow flow) {
    if (spec.statement() == TaskSpec.NO_STATEMENT) {
      return new Statement(flow, spec);
    }
    StatementKey id = new StatementKey(key, spec.statement());
    Statement statement = statements.get(id);
    if (statement == null) {
      statement = new Statement(flow, spec);
      statement.key = id;
      cacheStatement(statement);
    }
    statement.flow = flow; // The statement's previous flow may have been dropped while it was idle.
    return statement;
  }

  private void cacheStatement(Statement statement) {
    if (statement.key != null) {
      statements.put(statement.key, statement);
      if (statements.size() > MAX_STATEMENTS) {
        statements.pollFirstEntry();
      }
    }
  }

  /**
   * Assigns a free slot to a task and returns the task, or returns null if none can run. After
   * calling any other method, call this repeatedly until it returns null.
   */
  @Nullable Task next() {
    grantPermits();
    if (runningInReserve < reserveSlots()) {
      Task task = expedited.isEmpty() ? takeLookup() : expedited.remove();
      if (task != null) {
        runningInReserve++;
        activate(task);
        return task;
      }
    }
    if (running >= slots) {
      return null;
    }
    Task task = expedited.poll();
    if (task != null) {
      return occupySlot(task, task.statement().flow.queue(Kind.LOOKUP, Level.LOOKUP));
    }
    Task best = null;
    for (Flow flow : flows.values()) {
      if (flow.tasks > 0
          && (best == null || flow.virtualTime < best.statement().flow.virtualTime)) {
        Task candidate = nextRunnable(flow);
        best = candidate == null ? best : candidate;
      }
    }
    return best == null ? null : serve(best);
  }

  private @Nullable Task takeLookup() {
    Task best = null;
    for (Flow flow : flows.values()) {
      if (best == null || flow.virtualTime < best.statement().flow.virtualTime) {
        Task candidate = nextRunnable(flow.queue(Kind.LOOKUP, Level.LOOKUP));
        best = candidate == null ? best : candidate;
      }
    }
    return best == null ? null : take(best);
  }

  private @Nullable Task nextRunnable(Flow flow) {
    Task best = null;
    double bestTime = Double.POSITIVE_INFINITY;
    for (LevelQueue queue : flow.queues) {
      if (queue.statements.isEmpty()
          || queue.virtualTime >= bestTime
          || (isPaced(flow, queue) && runningPaced >= pacedSlots)) {
        continue;
      }
      Task task = nextRunnable(queue);
      if (task != null) {
        best = task;
        bestTime = queue.virtualTime;
      }
    }
    return best;
  }

  private @Nullable Task nextRunnable(LevelQueue queue) {
    for (Statement statement : queue.statements) {
      Task task = nextRunnable(statement);
      // The lookup level has only new tasks, so if the first may not start, none may.
      if (task != null || queue.level == Level.LOOKUP) {
        return task;
      }
    }
    return null;
  }

  private static boolean isPaced(Flow flow, LevelQueue queue) {
    return queue.level == Level.LONG && flow.priority != Priority.HIGH;
  }

  private @Nullable Task nextRunnable(Statement statement) {
    for (Task task : statement.waiting) {
      if (!task.hasPermit) {
        return mayStart(task) ? task : null;
      }
      if (task.isAmongOldest || !isMemoryShort(budgetOf(task))) {
        return task;
      }
    }
    return null;
  }

  /** Whether a task may start, given the risk that it will have to restart. */
  private boolean mayStart(Task task) {
    return task.statement().active == 0
        ? task.permits().wasteCreditNanos >= 0 || hasSparePermit(task)
        : task.permits().holders.size() < 2 * slots && hasSparePermit(task);
  }

  private Task serve(Task task) {
    Statement statement = task.statement();
    Flow flow = statement.flow;
    LevelQueue queue = Objects.requireNonNull(statement.queue);
    flowClock = Math.max(flowClock, flow.virtualTime);
    flow.virtualTime = flowClock;
    flow.queueClock = Math.max(flow.queueClock, queue.virtualTime);
    queue.virtualTime = flow.queueClock;
    return occupySlot(take(task), queue);
  }

  /**
   * Dequeues a task, and moves its statement to the back of its queue. Gives the task a permit if
   * it may not start without one.
   */
  private Task take(Task task) {
    if (!task.hasPermit && task.permits().wasteCreditNanos < 0) {
      grantPermit(task);
    }
    Statement statement = task.statement();
    statement.waiting.remove(task);
    Objects.requireNonNull(statement.queue).statements.remove(statement);
    statement.queue = null;
    updateQueue(statement);
    return task;
  }

  /** Keeps a statement in the queue of its level for as long as it has a waiting task. */
  private static void updateQueue(Statement statement) {
    LevelQueue queue =
        statement.waiting.isEmpty()
            ? null
            : statement.flow.queue(statement.kind, statement.level());
    if (queue != statement.queue) {
      if (statement.queue != null) {
        statement.queue.statements.remove(statement);
      }
      if (queue != null) {
        queue.statements.add(statement);
      }
      statement.queue = queue;
    }
  }

  private static void activate(Task task) {
    if (!task.active) {
      task.active = true;
      task.statement().active++;
    }
  }

  private Task occupySlot(Task task, LevelQueue queue) {
    activate(task);
    task.queue = queue;
    running++;
    runningPaced += isPaced(task.statement().flow, queue) ? 1 : 0;
    return task;
  }

  private void releaseSlot(Task task) {
    if (task.queue == null) {
      runningInReserve--;
    } else {
      running--;
      runningPaced -= isPaced(task.statement().flow, task.queue) ? 1 : 0;
      task.queue = null;
    }
  }

  /**
   * Ends a slice of a running task.
   *
   * @param nanos the length of the slice
   * @param bytes the memory that the task holds
   */
  Verdict endSlice(Task task, long nanos, long bytes) {
    charge(task, nanos);
    Statement statement = task.statement();
    if (!task.hasPermit) {
      if (!hasSparePermit(task)) {
        return ++task.slicesWithoutPermit < MAX_SLICES_WITHOUT_PERMIT
            ? Verdict.CONTINUE
            : restart(task);
      }
      grantPermit(task);
    }
    budgetOf(task).heldBytes += bytes - task.heldBytes;
    task.heldBytes = bytes;
    LevelQueue served = task.queue;
    releaseSlot(task);
    statement.waiting.addFirst(task);
    updateQueue(statement);
    // The oldest tasks get about half of the time. With equal shares, a burst of long tasks would
    // all time out before any finished, and the same would happen when they were retried.
    int quanta = task.isAmongOldest ? Math.ceilDiv(task.permits().holders.size(), slots) : 1;
    // A quantum ends with its level, or a stream of newcomers would starve the rest of the queue.
    if (statement.queue == served && task.quantumNanos < quanta * QUANTUM_NANOS) {
      Objects.requireNonNull(statement.queue).statements.addFirst(statement);
    } else {
      Objects.requireNonNull(statement.queue).statements.addLast(statement);
      task.quantumNanos = 0;
    }
    return Verdict.SUSPEND;
  }

  private Verdict restart(Task task) {
    task.permits().wasteCreditNanos -= task.ranNanos;
    return Verdict.RESTART;
  }

  /** Ends a running task, whose last slice took {@code nanos}. */
  void finish(Task task, long nanos) {
    charge(task, nanos);
    releaseSlot(task);
    Statement statement = task.statement();
    statement.active--;
    statement.flow.tasks--;
    if (task.hasPermit) {
      task.permits().holders.remove(task);
      budgetOf(task).holders.remove(task);
      markOldest();
      budgetOf(task).heldBytes -= task.heldBytes;
      cacheStatement(
          statement); // Many short statements may have evicted this one while the task ran.
    }
  }

  private void charge(Task task, long nanos) {
    long cost = Math.clamp(nanos, MIN_CHARGE_NANOS, MAX_CHARGE_NANOS);
    Statement statement = task.statement();
    task.ranNanos += cost;
    task.quantumNanos += cost;
    statement.ranNanos += cost;
    updateQueue(statement);
    Permits flowPermits = task.permits();
    flowPermits.wasteCreditNanos =
        Math.min(flowPermits.wasteCreditNanos + cost / WASTE_DIVISOR, WASTE_BURST_NANOS);
    if (task.queue != null) {
      task.queue.virtualTime += (double) cost / task.queue.level.weight;
      statement.flow.virtualTime += cost / statement.flow.weight;
    }
  }

  private Budget budgetOf(Task task) {
    return budgets.get(task.spec.kind().ordinal());
  }

  private boolean mayGrantPermit(Task task) {
    Permits flowPermits = task.permits();
    Budget budget = budgetOf(task);
    int maxPerFlow = 2 * slots + EXTRA_PERMITS;
    return flowPermits.holders.isEmpty()
        || (flowPermits.holders.size() < maxPerFlow
            && budget.holders.size() < FULL_FLOWS * maxPerFlow
            && (budget.holders.size() < slots || !isMemoryShort(budget)));
  }

  private boolean hasSparePermit(Task task) {
    return task.permits().waiting.isEmpty() && mayGrantPermit(task);
  }

  private void grantPermit(Task task) {
    task.hasPermit = true;
    task.permits().holders.add(task);
    budgetOf(task).holders.add(task);
    markOldest();
  }

  private void markOldest() {
    for (Budget budget : budgets) {
      budget.holders.stream().limit(slots).forEach(task -> task.isAmongOldest = true);
    }
    for (Flow flow : flows.values()) {
      for (Permits flowPermits : flow.permits) {
        if (!flowPermits.holders.isEmpty()) {
          flowPermits.holders.getFirst().isAmongOldest = true;
        }
      }
    }
  }

  private boolean isMemoryShort(Budget budget) {
    return budget.heldBytes > memoryQuota.getAsLong() / 4;
  }

  /** Gives free permits to restarted tasks, in the order of their arrival within each flow. */
  private void grantPermits() {
    while (awaitingPermit > 0) {
      Permits best = null;
      double bestTime = Double.POSITIVE_INFINITY;
      for (Flow flow : flows.values()) {
        for (Permits flowPermits : flow.permits) {
          if (!flowPermits.waiting.isEmpty()
              && mayGrantPermit(flowPermits.waiting.getFirst())
              && flow.virtualTime < bestTime) {
            best = flowPermits;
            bestTime = flow.virtualTime;
          }
        }
      }
      if (best == null) {
        return;
      }
      Task task = best.waiting.remove();
      awaitingPermit--;
      grantPermit(task);
      task.statement().waiting.addFirst(task);
      updateQueue(task.statement());
    }
  }

  /** Moves cancelled tasks to the front, so that they finish promptly, and removes idle flows. */
  void sweep() {
    expedite(task -> task.spec.cancelled().getAsBoolean());
    flows.values().removeIf(flow -> flow.tasks == 0 && flow.virtualTime <= flowClock);
  }

  /** Removes and returns all tasks that are not running. Call only {@link #finish} afterwards. */
  List<Task> drain() {
    expedite(_ -> true);
    List<Task> all = List.copyOf(expedited);
    expedited.clear();
    return all;
  }

  private void expedite(Predicate<Task> filter) {
    Predicate<Task> move = task -> filter.test(task) && expedited.add(task);
    for (Flow flow : flows.values()) {
      for (Permits flowPermits : flow.permits) {
        awaitingPermit -= flowPermits.waiting.size();
        flowPermits.waiting.removeIf(move);
        awaitingPermit += flowPermits.waiting.size();
      }
      for (LevelQueue queue : flow.queues) {
        for (Statement statement : List.copyOf(queue.statements)) {
          statement.waiting.removeIf(move);
          updateQueue(statement);
        }
      }
    }
  }
}
