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
 * Runs a group of cooperating agents on a shared pool of platform threads, one per agent.
 *
 * <p>A write passes from a store loop to the log writer, back, to an apply worker and back again.
 * Waking a thread for each step costs more than the steps do. So a thread whose agent is idle
 * follows the work, and runs the agent that just received a command. Other threads are woken only
 * when several agents have work at once. A thread prefers the agent that it is named after, so
 * under load the thread names show which agent is busy.
 *
 * <p>Invariants: the thread that holds an agent's {@link Seat} owns the agent, and acquiring it
 * makes all earlier iterations visible. A thread declares itself idle before it releases an agent,
 * so there is an idle thread for every free agent, and no agent waits for another's disk I/O.
 *
 * <p>An agent throws only on a broken invariant or a disk failure. The failure is reported, and the
 * agent never runs again.
 */
public final class Crew {
  private static final Logger LOG = LoggerFactory.getLogger(Crew.class);

  /** The longest that an idle thread parks before checking the agents again. */
  private static final long REST_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  /** The recheck interval for a running agent, whose next due time is not known yet. */
  private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private static final long REST_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(1);

  private final Clock clock;
  private final Consumer<Throwable> onFailure;
  private final Seat[] seats;
  private volatile boolean stopped;

  public Crew(List<? extends Agent> agents, Clock clock, Consumer<Throwable> onFailure) {
    this.clock = clock;
    this.onFailure = onFailure;
    this.seats = agents.stream().map(Seat::new).toArray(Seat[]::new);
  }

  /** Starts the threads. Each agent runs one iteration immediately. */
  public void start() {
    for (Seat seat : seats) {
      seat.agent.mailbox().onMail(seat::call);
      seat.hand.thread.start();
    }
  }

  /**
   * Stops the agents after their current iterations. The wait is bounded, since an iteration may
   * hang on an unresponsive disk. Anything that it writes later is rejected, or is equivalent to a
   * crash.
   */
  public void stop(Duration patience) {
    stopped = true;
    for (Seat seat : seats) {
      LockSupport.unpark(seat.hand.thread);
    }
    long deadline = clock.monotonicNanos() + patience.toNanos();
    for (Seat seat : seats) {
      awaitEnd(seat.hand.thread, deadline);
    }
  }

  private void awaitEnd(Thread thread, long deadline) {
    boolean interrupted = false;
    while (thread.isAlive() && thread != Thread.currentThread()) {
      long rest = deadline - clock.monotonicNanos();
      if (rest <= 0) {
        LOG.atWarn()
            .addKeyValue("thread_name", thread.getName())
            .log("thread did not stop in time, abandoning it");
        break;
      }
      try {
        thread.join(Duration.ofNanos(rest));
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** The exclusive right to run an agent. */
  private final class Seat {
    private final Agent agent;
    private final Hand hand;
    private final AtomicBoolean taken = new AtomicBoolean(true);

    /** The due time that the agent reported after its last iteration. */
    private volatile long dueNanos = Long.MAX_VALUE;

    private volatile @Nullable Thread lingering;

    Seat(Agent agent) {
      this.agent = agent;
      this.hand = new Hand(this);
    }

    boolean hasWork(long now) {
      return !agent.mailbox().isEmpty() || dueNanos <= now;
    }

    void wakeIfReady() {
      Thread holder = lingering;
      if (holder != null && !agent.lingers()) {
        LockSupport.unpark(holder);
      }
    }

    boolean take() {
      return !taken.get() && taken.compareAndSet(false, true);
    }

    /** Rechecks for work, since a command offered while the slot was held woke no thread. */
    void leave(long now) {
      taken.set(false);
      if (stopped || hasWork(now)) {
        call();
      }
    }

    /** Assigns the slot to an idle thread, unless it is already held. */
    void call() {
      if (take() && !hand.give(this)) {
        int next = 0;
        while (!seats[next].hand.give(this)) {
          next = (next + 1) % seats.length;
        }
      }
    }
  }

  /**
   * One pool thread. It exits holding a slot, whose agent it closes, so each agent is closed
   * exactly once.
   */
  private final class Hand {
    private final Seat own;
    private final Thread thread;

    /** Null while the thread is idle. Only then may other threads set it. */
    private final AtomicReference<@Nullable Seat> held;

    Hand(Seat own) {
      this.own = own;
      this.held = new AtomicReference<>(own);
      this.thread = Thread.ofPlatform().name(own.agent.name()).unstarted(this::run);
    }

    boolean give(Seat seat) {
      boolean given = held.get() == null && held.compareAndSet(null, seat);
      if (given) {
        LockSupport.unpark(thread);
      }
      return given;
    }

    private void run() {
      Seat seat = own;
      try {
        while (!stopped) {
          seat.agent.turn();
          seat.dueNanos = seat.agent.nextTurnNanos();
          for (Seat other : seats) {
            other.wakeIfReady();
          }
          seat = seat.agent.lingers() ? linger(seat) : moveOn(seat);
        }
      } catch (RuntimeException | Error e) {
        onFailure.accept(e);
      } finally {
        seat.agent.close();
      }
    }

    /**
     * Keeps the slot while waiting, because this thread could miss the deadline while running
     * another agent.
     */
    private Seat linger(Seat seat) {
      seat.lingering = thread;
      long now = clock.monotonicNanos();
      for (Seat other : seats) {
        if (other.hasWork(now)) {
          other.call();
        }
      }
      while (!stopped && seat.agent.lingers() && now < seat.dueNanos) {
        LockSupport.parkNanos(this, seat.dueNanos - now);
        now = clock.monotonicNanos();
      }
      seat.lingering = null;
      return seat;
    }

    /**
     * Picks the slot to run next, and wakes other threads for the remaining agents that have work.
     */
    private Seat moveOn(Seat last) {
      long now = clock.monotonicNanos();
      Seat next = own.hasWork(now) && (own == last || own.take()) ? own : null;
      for (Seat other : seats) {
        if (other == last || other.taken.get() || !other.hasWork(now)) {
          continue;
        }
        if (next == null && other.take()) {
          next = other;
        } else {
          other.call();
        }
      }
      if (next == last || (next == null && last.hasWork(now))) {
        return last;
      }
      held.set(next);
      last.leave(now);
      return next == null ? rest() : next;
    }

    /** Parks until a slot is assigned, and meanwhile schedules agents that become due. */
    private Seat rest() {
      Seat given = held.get();
      while (given == null) {
        long now = clock.monotonicNanos();
        long due = now + REST_NANOS_MAX;
        for (Seat seat : seats) {
          long wanted = seat.dueNanos;
          if (stopped || wanted <= now) {
            seat.call();
          }
          due = Math.min(due, wanted <= now ? now + RECHECK_NANOS : wanted);
        }
        if (held.get() == null) {
          LockSupport.parkNanos(this, Math.max(REST_NANOS_MIN, due - now));
        }
        given = held.get();
      }
      return given;
    }
  }
}
