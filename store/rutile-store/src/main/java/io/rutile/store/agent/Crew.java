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
 * Runs agents that work hand in hand, on as many platform threads as there are agents.
 *
 * <p>A write passes from a store loop to the log writer, back, to an apply worker and back again.
 * To wake a thread for each of these steps costs more than the steps do. So a thread whose agent
 * has nothing left to do follows the work: it takes the turn of the agent that got mail. Threads
 * are woken only when several agents have work at once. A thread prefers the agent whose name it
 * bears, so the names tell which agent is busy under load.
 *
 * <p>Invariants: whoever holds an agent's {@link Seat} owns the agent, and taking the seat makes
 * all of earlier turns visible. A thread rests before it leaves its seat, so for each free seat a
 * thread rests: no agent waits for another one's disk.
 *
 * <p>An agent throws only when an invariant or the disk broke. The failure is reported, and the
 * agent never runs again.
 */
public final class Crew {
  private static final Logger LOG = LoggerFactory.getLogger(Crew.class);

  /** Longest rest without looking around, whatever the agents say. */
  private static final long REST_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  /** An agent whose turn is in flight has not said yet when the next one is due. */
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

  /** Each agent begins with a turn. */
  public void start() {
    for (Seat seat : seats) {
      seat.agent.mailbox().onMail(seat::call);
      seat.hand.thread.start();
    }
  }

  /**
   * Ends the agents after the turns they are in and waits for that, but not for ever: a turn may
   * hang at a disk that does not answer. What such a turn writes later is refused or is as good as
   * a crash.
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

  /** The right to take an agent's turns. */
  private final class Seat {
    private final Agent agent;
    private final Hand hand;
    private final AtomicBoolean taken = new AtomicBoolean(true);

    /** What the agent said after its last turn. */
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

    /** Who offered mail meanwhile found the seat taken, so it is looked for once more. */
    void leave(long now) {
      taken.set(false);
      if (stopped || hasWork(now)) {
        call();
      }
    }

    /** Gives the seat to a thread that rests, unless somebody has it. */
    void call() {
      if (take() && !hand.give(this)) {
        int next = 0;
        while (!seats[next].hand.give(this)) {
          next = (next + 1) % seats.length;
        }
      }
    }
  }

  /** One thread. It ends holding a seat, whose agent it closes: so each agent is closed once. */
  private final class Hand {
    private final Seat own;
    private final Thread thread;

    /** Null while the thread rests; then, and only then, others may set it. */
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

    /** Keeps the seat, because this thread could miss its deadline in another agent's turn. */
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

    /** The seat for the next turn. Other agents that have work get other threads. */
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

    /** Waits for a seat, and meanwhile sees to agents whose time has come. */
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
