package io.rutile.store.agent;

import io.rutile.base.clock.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a group of cooperating {@link Agent}s (actors) on a shared pool of platform threads. There
 * are as many threads as agents.
 *
 * <p>A write passes from a store loop to the log writer, back to the loop, to an apply worker and
 * back again. Waking a thread for each step costs more than the steps themselves. So a thread whose
 * agent is idle goes on to run the agent that just received a command. Other threads are woken only
 * when several agents have work at once. A thread prefers the agent that it is named after, so
 * under load the thread names show which agent is busy.
 *
 * <p>Invariants: the thread that holds an agent's {@link Slot} owns the agent, and acquiring the
 * slot makes the effects of all earlier iterations visible. A thread declares itself idle before it
 * releases an agent, so there is an idle thread for every free agent, and no agent waits for
 * another's disk I/O.
 *
 * <p>An agent throws only on a broken invariant or a disk failure. The failure is reported, and the
 * agent never runs again.
 */
public final class AgentPool {
  private static final Logger LOG = LoggerFactory.getLogger(AgentPool.class);

  /** The longest that an idle thread parks before checking the agents again. */
  private static final long MAX_PARK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The recheck interval for a running agent, whose next due time is not known yet. */
  private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private static final long MIN_PARK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Clock clock;
  private final Consumer<Throwable> onFailure;
  private final Slot[] slots;
  private volatile boolean stopped;

  public AgentPool(List<? extends Agent> agents, Clock clock, Consumer<Throwable> onFailure) {
    this.clock = clock;
    this.onFailure = onFailure;
    this.slots = agents.stream().map(Slot::new).toArray(Slot[]::new);
  }

  /** Starts the threads. Each agent runs one iteration immediately. */
  public void start() {
    for (Slot slot : slots) {
      slot.agent.mailbox().setWakeupListener(slot::schedule);
      slot.poolThread.thread.start();
    }
  }

  /**
   * Stops the agents after their current iterations. The wait is bounded, since an iteration may
   * hang on an unresponsive disk. Anything that it writes later is rejected, or is equivalent to a
   * crash.
   */
  public void stop(Duration timeout) {
    stopped = true;
    for (Slot slot : slots) {
      LockSupport.unpark(slot.poolThread.thread);
    }
    long deadline = clock.monotonicNanos() + timeout.toNanos();
    for (Slot slot : slots) {
      joinUntil(slot.poolThread.thread, deadline);
    }
  }

  private void joinUntil(Thread thread, long deadline) {
    boolean interrupted = false;
    while (thread.isAlive() && thread != Thread.currentThread()) {
      long remainingNanos = deadline - clock.monotonicNanos();
      if (remainingNanos <= 0) {
        LOG.atWarn()
            .addKeyValue("thread_name", thread.getName())
            .log("thread did not stop in time, abandoning it");
        break;
      }
      try {
        thread.join(Duration.ofNanos(remainingNanos));
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** The exclusive right to run an agent. */
  private final class Slot {
    private final Agent agent;
    private final PoolThread poolThread;
    private final AtomicBoolean taken = new AtomicBoolean(true);

    /** The due time that the agent reported after its last iteration. */
    private volatile long dueNanos = Long.MAX_VALUE;

    private volatile @Nullable Thread lingeringThread;

    Slot(Agent agent) {
      this.agent = agent;
      this.poolThread = new PoolThread(this);
    }

    boolean hasWork(long now) {
      return !agent.mailbox().isEmpty() || dueNanos <= now;
    }

    void wakeIfReady() {
      Thread holder = lingeringThread;
      if (holder != null && !agent.shouldLinger()) {
        LockSupport.unpark(holder);
      }
    }

    boolean tryAcquire() {
      return !taken.get() && taken.compareAndSet(false, true);
    }

    /** Releases the slot and rechecks for work: a command offered meanwhile woke no thread. */
    void release(long now) {
      taken.set(false);
      if (stopped || hasWork(now)) {
        schedule();
      }
    }

    /** Assigns the slot to an idle thread, unless it is already held. */
    void schedule() {
      if (tryAcquire() && !poolThread.assign(this)) {
        int next = 0;
        while (!slots[next].poolThread.assign(this)) {
          next = (next + 1) % slots.length;
        }
      }
    }
  }

  /**
   * One pool thread. It exits holding a slot, whose agent it closes, so each agent is closed
   * exactly once.
   */
  private final class PoolThread {
    private final Slot homeSlot;
    private final Thread thread;

    /** Null while the thread is idle. Only then may other threads set it. */
    private final AtomicReference<@Nullable Slot> heldSlot;

    PoolThread(Slot homeSlot) {
      this.homeSlot = homeSlot;
      this.heldSlot = new AtomicReference<>(homeSlot);
      this.thread = Thread.ofPlatform().name(homeSlot.agent.name()).unstarted(this::run);
    }

    boolean assign(Slot slot) {
      boolean assigned = heldSlot.get() == null && heldSlot.compareAndSet(null, slot);
      if (assigned) {
        LockSupport.unpark(thread);
      }
      return assigned;
    }

    private void run() {
      Slot slot = homeSlot;
      try {
        while (!stopped) {
          slot.agent.runOnce();
          slot.dueNanos = slot.agent.nextRunNanos();
          for (Slot other : slots) {
            other.wakeIfReady();
          }
          slot = slot.agent.shouldLinger() ? linger(slot) : nextSlot(slot);
        }
      } catch (RuntimeException | Error e) {
        onFailure.accept(e);
      } finally {
        slot.agent.close();
      }
    }

    /**
     * Waits for as long as {@link Agent#shouldLinger} asks for a delay. The thread keeps the slot,
     * because it could miss the deadline if it ran another agent.
     */
    private Slot linger(Slot slot) {
      slot.lingeringThread = thread;
      long now = clock.monotonicNanos();
      for (Slot other : slots) {
        if (other.hasWork(now)) {
          other.schedule();
        }
      }
      while (!stopped && slot.agent.shouldLinger() && now < slot.dueNanos) {
        LockSupport.parkNanos(this, slot.dueNanos - now);
        now = clock.monotonicNanos();
      }
      slot.lingeringThread = null;
      return slot;
    }

    /** Picks the slot to run next, and wakes other threads for any other agents that have work. */
    private Slot nextSlot(Slot last) {
      long now = clock.monotonicNanos();
      Slot next =
          homeSlot.hasWork(now) && (homeSlot == last || homeSlot.tryAcquire()) ? homeSlot : null;
      for (Slot other : slots) {
        if (other == last || other.taken.get() || !other.hasWork(now)) {
          continue;
        }
        if (next == null && other.tryAcquire()) {
          next = other;
        } else {
          other.schedule();
        }
      }
      if (next == last || (next == null && last.hasWork(now))) {
        return last;
      }
      heldSlot.set(next);
      last.release(now);
      return next == null ? parkUntilAssigned() : next;
    }

    /** Parks until a slot is assigned, and meanwhile schedules agents that become due. */
    private Slot parkUntilAssigned() {
      Slot assigned = heldSlot.get();
      while (assigned == null) {
        long now = clock.monotonicNanos();
        long due = now + MAX_PARK_NANOS;
        for (Slot slot : slots) {
          long slotDue = slot.dueNanos;
          if (stopped || slotDue <= now) {
            slot.schedule();
          }
          due = Math.min(due, slotDue <= now ? now + RECHECK_NANOS : slotDue);
        }
        if (heldSlot.get() == null) {
          LockSupport.parkNanos(this, Math.max(MIN_PARK_NANOS, due - now));
        }
        assigned = heldSlot.get();
      }
      return assigned;
    }
  }
}
