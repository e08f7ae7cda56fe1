package io.rutile.txn.pool;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.rutile.txn.pool.TaskSpec.Kind;
import java.util.ArrayDeque;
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
import java.util.stream.Stream;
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
 * of one resource group and priority), then between a flow's two <i>lanes</i> (its lookups and its
 * queries), and then among a lane's {@linkplain Level levels}, which classify statements by their
 * running time so far. The statements of a level are served round-robin, with a longer quantum for
 * the oldest tasks. Every weight is positive, so no task starves.
 *
 * <p><b>Permits.</b> A suspended task holds a thread, a snapshot and memory, so a task needs a
 * permit to keep running after its first few slices. Permits are limited, but every lane can get
 * one. A task that gets no permit is restarted, and then waits for a permit without holding any
 * resources. Short tasks need no permit, so long tasks cannot lock them out. The exception is while
 * a lane's restarts waste too much time: each of its new tasks then waits for a permit before it
 * starts. A lane's permits are granted in order of arrival, whatever the level.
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
   * While restarts have wasted more than 1/n of a lane's running time, its new tasks may not start
   * without a permit.
   */
  private static final int WASTE_DIVISOR = 32;

  private static final long WASTE_BURST_NANOS = MILLISECONDS.toNanos(200);

  /**
   * The number of permits that a lane may have beyond two per slot. A statement can get only one of
   * these extra permits.
   */
  static final int EXTRA_PERMITS = 32;

  /** A budget has enough permits for this many flows to reach their limit. */
  static final int FULL_FLOWS = 4;

  /** The weight of a flow's lookups, relative to its queries. */
  private static final int LOOKUP_WEIGHT = 2;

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
    private boolean isInPacedSlot;

    /** Whether the task is among the oldest permit holders, which run even if memory is short. */
    private boolean isAmongOldest;

    /** For a restarted task, its position in the order of arrival. */
    private long arrival;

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

    private Lane lane() {
      return statement().lane();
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

    /** While the statement is in {@link Lane#inactive}, its position in the order of arrival. */
    long arrival;

    long ranNanos;

    Statement(Flow flow, TaskSpec spec) {
      this.flow = flow;
      this.kind = spec.kind();
      this.isLookup =
          kind == Kind.LOOKUP && spec.statement() == TaskSpec.NO_STATEMENT && !spec.isRestart();
    }

    Lane lane() {
      return flow.lane(kind);
    }

    Level level() {
      if (ranNanos >= Level.MEDIUM_FROM_NANOS) {
        return ranNanos >= Level.LONG_FROM_NANOS ? Level.LONG : Level.MEDIUM;
      }
      return isLookup && ranNanos < SLICE_NANOS ? Level.LOOKUP : Level.SHORT;
    }
  }

  /** The queue of waiting statements for one lane and level. */
  private static final class LevelQueue {
    final Level level;
    final SequencedSet<Statement> statements = new LinkedHashSet<>();

    /** Running time divided by weight. The queue with the lowest virtual time is served next. */
    double virtualTime;

    LevelQueue(Level level) {
      this.level = level;
    }
  }

  /**
   * The tasks of one flow and kind. Each kind has its own share of time and its own permits, so
   * that a flood of one kind cannot crowd out the other.
   */
  private static final class Lane {
    final Kind kind;

    /** Indexed by {@link Level}. */
    final List<LevelQueue> queues = Stream.of(Level.values()).map(LevelQueue::new).toList();

    /** The tasks that hold a permit, oldest first. */
    final SequencedSet<Task> holders = new LinkedHashSet<>();

    /** The restarted tasks that are waiting for a permit, oldest first. */
    final Deque<Task> restarted = new ArrayDeque<>();

    /** The statements that have a waiting task but no active one, oldest first. */
    final SequencedSet<Statement> inactive = new LinkedHashSet<>();

    /** How much more time restarts may waste. While it is negative, new tasks need a permit. */
    long wasteCreditNanos = WASTE_BURST_NANOS;

    double virtualTime;

    /**
     * The virtual time of the queue that was served last. An idle queue is advanced to this time,
     * so it cannot accumulate credit.
     */
    double queueClock;

    Lane(Kind kind) {
      this.kind = kind;
    }

    LevelQueue queue(Level level) {
      return queues.get(level.ordinal());
    }

    /** Returns the task that should get the next free permit, if any. */
    @Nullable Task nextForPermit() {
      Task task = restarted.peekFirst();
      if (inactive.isEmpty()) {
        return task;
      }
      Statement oldest = inactive.getFirst();
      boolean isNext = task == null ? wasteCreditNanos < 0 : oldest.arrival < task.arrival;
      return isNext ? oldest.waiting.getFirst() : task;
    }
  }

  /** What the tasks of one kind hold, over all flows. */
  private static final class Budget {
    /** The tasks that hold a permit, oldest first. */
    final SequencedSet<Task> holders = new LinkedHashSet<>();

    long heldBytes;
  }

  private static final class Flow {
    final Priority priority;
    final double weight;

    /** Indexed by {@link Kind}. */
    final List<Lane> lanes = Stream.of(Kind.values()).map(Lane::new).toList();

    int tasks;
    double virtualTime;

    /** Like {@link #virtualTime}, but advanced only by slices that pacing limits. */
    double pacedTime;

    /** Like {@link Lane#queueClock}, for the lanes. */
    double laneClock;

    Flow(FlowKey key) {
      priority = key.priority;
      weight =
          key.share.weight()
              * switch (priority) {
                case HIGH -> 64;
                case NORMAL -> 8;
                case LOW -> 1;
              };
    }

    Lane lane(Kind kind) {
      return lanes.get(kind.ordinal());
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
  private long arrivals;

  /**
   * The virtual time of the flow that was served last. An idle flow is advanced to this time, so it
   * cannot accumulate credit.
   */
  private double flowClock;

  /** Like {@link #flowClock}, for {@link Flow#pacedTime}. */
  private double pacedClock;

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

  /**
   * Limits the slots that long queries may occupy, unless they have high priority or queries are
   * {@linkplain #arePermitsScarce running out of permits}.
   */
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
    if (resumed) {
      task.lane().restarted.addFirst(task);
    } else {
      task.arrival = ++arrivals;
      task.lane().restarted.addLast(task);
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
      return occupySlot(task, task.lane().queue(Level.LOOKUP));
    }
    boolean isPacing = pacedSlots < slots && !arePermitsScarce();
    boolean skipPaced = isPacing && runningPaced >= pacedSlots;
    Task best = null;
    for (Flow flow : flows.values()) {
      if (flow.tasks > 0
          && (best == null || flow.virtualTime < best.statement().flow.virtualTime)) {
        Task candidate = nextRunnable(flow, skipPaced);
        best = candidate == null ? best : candidate;
      }
    }
    if (best == null) {
      return null;
    }
    Statement statement = best.statement();
    boolean takesPacedSlot =
        isPacing && isPaced(statement.flow, best.lane(), Objects.requireNonNull(statement.queue));
    return serve(takesPacedSlot ? awardPacedSlot(best) : best);
  }

  /**
   * Returns the task that gets a free paced slot, given one that could. Flows share these slots by
   * their use of them alone, or a flow's short queries in otherwise idle slots would starve its
   * long ones.
   */
  private Task awardPacedSlot(Task candidate) {
    Task best = candidate;
    for (Flow flow : flows.values()) {
      Lane lane = flow.lane(Kind.QUERY);
      LevelQueue queue = lane.queue(Level.LONG);
      if (isPaced(flow, lane, queue) && flow.pacedTime < best.statement().flow.pacedTime) {
        best = Objects.requireNonNullElse(nextRunnable(queue), best);
      }
    }
    Flow flow = best.statement().flow;
    pacedClock = Math.max(pacedClock, flow.pacedTime);
    flow.pacedTime = pacedClock;
    best.isInPacedSlot = true;
    return best;
  }

  /**
   * Whether a flow's queries are waiting for permits, or soon will be. Paced queries hold their
   * permits for longer, so pacing them then would block short queries while slots are idle.
   */
  private boolean arePermitsScarce() {
    for (Flow flow : flows.values()) {
      Lane lane = flow.lane(Kind.QUERY);
      if (lane.holders.size() > 2 * slots + EXTRA_PERMITS / 2 || lane.nextForPermit() != null) {
        return true;
      }
    }
    return false;
  }

  private @Nullable Task takeLookup() {
    Task best = null;
    for (Flow flow : flows.values()) {
      if (best == null || flow.virtualTime < best.statement().flow.virtualTime) {
        Task candidate = nextRunnable(flow.lane(Kind.LOOKUP).queue(Level.LOOKUP));
        best = candidate == null ? best : candidate;
      }
    }
    return best == null ? null : take(best);
  }

  private @Nullable Task nextRunnable(Flow flow, boolean skipPaced) {
    Task best = null;
    for (Lane lane : flow.lanes) {
      if (best == null || lane.virtualTime < best.lane().virtualTime) {
        Task candidate = nextRunnable(flow, lane, skipPaced);
        best = candidate == null ? best : candidate;
      }
    }
    return best;
  }

  private @Nullable Task nextRunnable(Flow flow, Lane lane, boolean skipPaced) {
    Task best = null;
    double bestTime = Double.POSITIVE_INFINITY;
    for (LevelQueue queue : lane.queues) {
      if (queue.statements.isEmpty()
          || queue.virtualTime >= bestTime
          || (skipPaced && isPaced(flow, lane, queue))) {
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

  /**
   * A lookup is never paced: it reads few entries, so a slow one is mostly waiting for the disk.
   */
  private static boolean isPaced(Flow flow, Lane lane, LevelQueue queue) {
    return lane.kind == Kind.QUERY && queue.level == Level.LONG && flow.priority != Priority.HIGH;
  }

  private @Nullable Task nextRunnable(Statement statement) {
    for (Task task : statement.waiting) {
      if (!task.hasPermit) {
        return mayStart(task) ? task : null;
      }
      boolean isNew = task.ranNanos == 0 && !task.spec.isRestart();
      if (isNew || task.isAmongOldest || !isMemoryShort(budgetOf(task))) {
        return task;
      }
    }
    return null;
  }

  /** Whether a task may start, given the risk that it will have to restart. */
  private boolean mayStart(Task task) {
    return task.statement().active == 0
        ? task.lane().wasteCreditNanos >= 0
        : task.lane().holders.size() < 2 * slots && hasSparePermit(task);
  }

  private Task serve(Task task) {
    Statement statement = task.statement();
    Flow flow = statement.flow;
    LevelQueue queue = Objects.requireNonNull(statement.queue);
    flowClock = Math.max(flowClock, flow.virtualTime);
    flow.virtualTime = flowClock;
    Lane lane = statement.lane();
    flow.laneClock = Math.max(flow.laneClock, lane.virtualTime);
    lane.virtualTime = flow.laneClock;
    lane.queueClock = Math.max(lane.queueClock, queue.virtualTime);
    queue.virtualTime = lane.queueClock;
    return occupySlot(take(task), queue);
  }

  /**
   * Dequeues a task, and moves its statement to the back of its queue. Gives the task a permit if
   * it may not start without one.
   */
  private Task take(Task task) {
    if (!task.hasPermit && task.lane().wasteCreditNanos < 0) {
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
  private void updateQueue(Statement statement) {
    Lane lane = statement.lane();
    if (statement.active > 0 || statement.waiting.isEmpty()) {
      lane.inactive.remove(statement);
    } else if (lane.inactive.add(statement)) {
      statement.arrival = ++arrivals;
    }
    LevelQueue queue = statement.waiting.isEmpty() ? null : lane.queue(statement.level());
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

  private void activate(Task task) {
    if (!task.active) {
      task.active = true;
      task.statement().active++;
      updateQueue(task.statement());
    }
  }

  private Task occupySlot(Task task, LevelQueue queue) {
    activate(task);
    task.queue = queue;
    running++;
    runningPaced += isPaced(task.statement().flow, task.lane(), queue) ? 1 : 0;
    return task;
  }

  private void releaseSlot(Task task) {
    task.isInPacedSlot = false;
    if (task.queue == null) {
      runningInReserve--;
    } else {
      running--;
      runningPaced -= isPaced(task.statement().flow, task.lane(), task.queue) ? 1 : 0;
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
    int quanta = task.isAmongOldest ? Math.ceilDiv(task.lane().holders.size(), slots) : 1;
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
    task.lane().wasteCreditNanos -= task.ranNanos;
    return Verdict.RESTART;
  }

  /** Ends a running task, whose last slice took {@code nanos}. */
  void finish(Task task, long nanos) {
    charge(task, nanos);
    releaseSlot(task);
    Statement statement = task.statement();
    statement.active--;
    updateQueue(statement);
    statement.flow.tasks--;
    if (task.hasPermit) {
      task.lane().holders.remove(task);
      budgetOf(task).holders.remove(task);
      markOldest();
      budgetOf(task).heldBytes -= task.heldBytes;
      // Many short statements may have evicted this one while the task ran.
      cacheStatement(statement);
    }
  }

  private void charge(Task task, long nanos) {
    long cost = Math.clamp(nanos, MIN_CHARGE_NANOS, MAX_CHARGE_NANOS);
    Statement statement = task.statement();
    task.ranNanos += cost;
    task.quantumNanos += cost;
    statement.ranNanos += cost;
    updateQueue(statement);
    Lane lane = task.lane();
    lane.wasteCreditNanos =
        Math.min(lane.wasteCreditNanos + cost / WASTE_DIVISOR, WASTE_BURST_NANOS);
    if (task.queue != null) {
      task.queue.virtualTime += (double) cost / task.queue.level.weight;
      lane.virtualTime += (double) cost / (lane.kind == Kind.LOOKUP ? LOOKUP_WEIGHT : 1);
      Flow flow = statement.flow;
      flow.virtualTime += cost / flow.weight;
      if (task.isInPacedSlot) {
        flow.pacedTime += cost / flow.weight;
      }
    }
  }

  private Budget budgetOf(Task task) {
    return budgets.get(task.spec.kind().ordinal());
  }

  private boolean mayGrantPermit(Task task) {
    Lane lane = task.lane();
    Budget budget = budgetOf(task);
    int maxPerFlow = 2 * slots + EXTRA_PERMITS;
    return lane.holders.isEmpty()
        || (lane.holders.size() < maxPerFlow
            && budget.holders.size() < FULL_FLOWS * maxPerFlow
            && (budget.holders.size() < slots || !isMemoryShort(budget)));
  }

  private boolean hasSparePermit(Task task) {
    return task.lane().nextForPermit() == null && mayGrantPermit(task);
  }

  private void grantPermit(Task task) {
    task.hasPermit = true;
    task.lane().holders.add(task);
    budgetOf(task).holders.add(task);
    markOldest();
  }

  private void markOldest() {
    for (Budget budget : budgets) {
      budget.holders.stream().limit(slots).forEach(task -> task.isAmongOldest = true);
    }
    for (Flow flow : flows.values()) {
      for (Lane lane : flow.lanes) {
        if (!lane.holders.isEmpty()) {
          lane.holders.getFirst().isAmongOldest = true;
        }
      }
    }
  }

  private boolean isMemoryShort(Budget budget) {
    return budget.heldBytes > memoryQuota.getAsLong() / 4;
  }

  /** Gives free permits to the tasks that cannot start without one. */
  private void grantPermits() {
    while (true) {
      Task best = null;
      for (Flow flow : flows.values()) {
        for (Lane lane : flow.lanes) {
          Task task = lane.nextForPermit();
          if (task != null
              && mayGrantPermit(task)
              && (best == null || flow.virtualTime < best.statement().flow.virtualTime)) {
            best = task;
          }
        }
      }
      if (best == null) {
        return;
      }
      grantPermit(best);
      activate(best);
      if (best.spec.isRestart()) {
        best.lane().restarted.remove();
        best.statement().waiting.addFirst(best);
        updateQueue(best.statement());
      }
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
      for (Lane lane : flow.lanes) {
        lane.restarted.removeIf(move);
        for (LevelQueue queue : lane.queues) {
          for (Statement statement : List.copyOf(queue.statements)) {
            statement.waiting.removeIf(move);
            updateQueue(statement);
          }
        }
      }
    }
  }
}
