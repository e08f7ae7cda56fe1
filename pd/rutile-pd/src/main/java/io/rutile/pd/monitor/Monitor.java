package io.rutile.pd.monitor;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.dashboard.LoadHistory;
import io.rutile.pd.cluster.LeaderSession;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The dashboard's cluster monitor. While this member is the PD leader, it runs a {@link
 * HealthCheck} and a {@link Recorder} of load and events, each on a virtual thread. Any thread may
 * read their results.
 */
public final class Monitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Monitor.class);

  /**
   * How long a term's state is kept without a session. A leader whose lease has lapsed may resume
   * the same session.
   */
  private static final int LEASE_LAPSE_TICKS = 60;

  private record Term(LeaderSession session, HealthCheck check, Recorder recorder) {}

  private final Supplier<@Nullable LeaderSession> sessions;
  private final Servers servers;
  private final Clock clock;

  /** Outlives a term, so that events still unwritten when the lease was lost are written later. */
  private final Timeline timeline = new Timeline();

  private final List<Thread> threads;
  private volatile @Nullable Term term;

  /** Owned by: the health check's thread. */
  private int ticksWithoutSession;

  /** {@code sessions} supplies the current session, or null while this member is not the leader. */
  public Monitor(Supplier<@Nullable LeaderSession> sessions, Servers servers, Clock clock) {
    this.sessions = sessions;
    this.servers = servers;
    this.clock = clock;
    this.threads =
        List.of(
            periodicThread("pd-health-check", Probe.TICK, this::check),
            periodicThread("pd-recorder", LoadHistory.INTERVAL, this::record));
  }

  public void start() {
    timeline.add(
        new Event(clock.wallMillis(), "start", "PD member " + servers.self() + " started"));
    threads.forEach(Thread::start);
  }

  public Diagnosis diagnosis(LeaderSession session) {
    return termOf(session)
        .map(current -> current.check.diagnosis())
        .orElseGet(() -> Diagnosis.pending(clock.wallMillis()));
  }

  /** The IDs of the first regions affected by a finding of this kind. */
  public List<Long> regionIds(LeaderSession session, Finding.Kind kind) {
    return termOf(session)
        .flatMap(current -> current.check.survey())
        .map(survey -> survey.regionIds(kind))
        .orElse(List.of());
  }

  public LoadHistory history(LeaderSession session) {
    return termOf(session)
        .map(current -> current.recorder.history())
        .orElseGet(() -> Recorder.storedHistory(session.meta()));
  }

  private Optional<Term> termOf(@Nullable LeaderSession session) {
    return Optional.ofNullable(term).filter(current -> current.session == session);
  }

  private void check() {
    LeaderSession session = sessions.get();
    if (session == null) {
      if (++ticksWithoutSession > LEASE_LAPSE_TICKS) {
        term = null;
      }
    } else {
      ticksWithoutSession = 0;
      termOf(session).orElseGet(() -> startTerm(session)).check.tick();
    }
  }

  private Term startTerm(LeaderSession session) {
    String text = "PD member " + servers.self() + " became the leader in term " + session.term();
    timeline.add(new Event(clock.wallMillis(), "election", text));
    Recorder recorder = new Recorder(session, servers, clock, timeline);
    OpenFindings open = new OpenFindings(timeline::add);
    HealthCheck check =
        new HealthCheck(session, servers, clock, open, recorder::garbageSinceMillis);
    Term started = new Term(session, check, recorder);
    term = started;
    return started;
  }

  private void record() {
    termOf(sessions.get()).ifPresent(current -> current.recorder.record(current.check.survey()));
  }

  private static Thread periodicThread(String name, Duration interval, Runnable task) {
    return Thread.ofVirtual()
        .name(name)
        .unstarted(() -> {
          Semaphore sleeper = new Semaphore(0);
          try {
            while (!sleeper.tryAcquire(interval.toMillis(), TimeUnit.MILLISECONDS)) {
              runGuarded(task);
            }
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private static void runGuarded(Runnable task) {
    try {
      task.run();
    } catch (RutileException | CancellationException e) {
      // Expected when this member loses leadership while the task is running.
      LOG.atInfo().addKeyValue("error", e.getMessage()).log("failed to record dashboard history");
    } catch (RuntimeException e) {
      LOG.error("unexpected error while monitoring the cluster", e);
    }
  }

  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
