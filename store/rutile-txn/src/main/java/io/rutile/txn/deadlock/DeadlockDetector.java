package io.rutile.txn.deadlock;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.deadlock.DeadlockRequest;
import io.rutile.proto.deadlock.DeadlockRequestType;
import io.rutile.proto.deadlock.DeadlockResponse;
import io.rutile.proto.deadlock.WaitForEntry;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * This store's deadlock detector. While the store leads the first region, it is the detector
 * leader: it keeps the wait-for graph, and checks its own lock waits and those of other stores.
 * Otherwise it forwards its lock waits to the leader. If a message is lost, a deadlocked waiter
 * simply times out.
 *
 * <p>Thread-safe, with one monitor that is never held during callbacks.
 */
public final class DeadlockDetector {
  public static final String TASKS = "tikv_lock_manager_task_counter";

  private static final double[] SECONDS = Histogram.exponentialBuckets(0.0001, 2.0, 20);

  private final WaitForGraph graph;
  private final DeadlockTransport transport;
  private final Clock clock;
  private final Histogram.Child durations;
  private final CompatCounter.Child deadlocks;
  private final CompatCounter.Child detections;
  private final CompatCounter.Child cleanUps;
  private Consumer<DeadlockResponse> listener = response -> {};
  private boolean leader;
  private DeadlockTransport.@Nullable Session session;
  private long sessionNumber;

  /**
   * @param ttl how long a wait stays in the graph unless it is reported again
   */
  public DeadlockDetector(
      DeadlockTransport transport, Clock clock, Duration ttl, MetricRegistry metrics) {
    this.transport = transport;
    this.clock = clock;
    this.durations =
        metrics
            .histogram(
                "tikv_lock_manager_detect_duration", "Duration of deadlock detection", SECONDS)
            .labels();
    this.deadlocks =
        metrics
            .counter(
                "tikv_lock_manager_error_counter",
                "Deadlocks found by this store as the detector leader",
                "type")
            .labels("deadlock");
    CompatCounter tasks = metrics.counter(TASKS, "Lock manager tasks, by type", "type");
    this.detections = tasks.labels("detect");
    this.cleanUps = tasks.labels("clean_up_wait_for");
    metrics
        .gauge(
            "tikv_lock_manager_detector_leader_heartbeat",
            "1 if this store is the deadlock detector leader")
        .labels()
        .setSource(() -> isLeader() ? 1 : 0);
    this.graph = new WaitForGraph(clock, ttl);
  }

  /** Sets the listener for deadlocks caused by this store's waits. Call once, before any wait. */
  public synchronized void onDeadlock(Consumer<DeadlockResponse> newListener) {
    listener = newListener;
  }

  /** Sets whether this store leads the first region. A change clears the graph. */
  public void setLeader(boolean newLeader) {
    DeadlockTransport.Session old;
    synchronized (this) {
      if (leader == newLeader) {
        return;
      }
      leader = newLeader;
      graph.clear();
      old = session;
      session = null;
      sessionNumber++;
    }
    if (old != null) {
      old.close();
    }
  }

  public synchronized boolean isLeader() {
    return leader;
  }

  /** Changes how long a wait stays in the graph unless it is reported again. */
  public synchronized void setTtl(Duration ttl) {
    graph.setTtl(ttl);
  }

  /** Reports a lock wait on this store for deadlock detection. */
  public void detect(WaitForEntry wait) {
    report(DeadlockRequestType.Detect, wait);
  }

  /** Removes a lock wait on this store from the wait-for graph. */
  public void cleanUpWaitFor(WaitForEntry wait) {
    report(DeadlockRequestType.CleanUpWaitFor, wait);
  }

  private void report(DeadlockRequestType type, WaitForEntry entry) {
    DeadlockRequest request = DeadlockRequest.newBuilder().setTp(type).setEntry(entry).build();
    Consumer<DeadlockResponse> callback;
    boolean isLocal;
    synchronized (this) {
      callback = listener;
      isLocal = leader;
    }
    if (isLocal) {
      handle(request).ifPresent(callback);
    } else {
      session(callback).send(request);
    }
  }

  private DeadlockTransport.Session session(Consumer<DeadlockResponse> callback) {
    long number;
    synchronized (this) {
      if (session != null) {
        return session;
      }
      number = ++sessionNumber;
    }
    DeadlockTransport.Session opened =
        transport.open(
            new DeadlockTransport.Listener() {
              @Override
              public void onDeadlock(DeadlockResponse response) {
                callback.accept(response);
              }

              @Override
              public void onClosed() {
                clearSession(number);
              }
            });
    synchronized (this) {
      if (sessionNumber == number) {
        session = opened;
      }
    }
    return opened;
  }

  private synchronized void clearSession(long number) {
    if (sessionNumber == number) {
      sessionNumber++;
      session = null;
    }
  }

  /**
   * Handles a request as the leader, from this store or from another.
   *
   * @return the deadlock that a Detect request has found; its chain omits the request's own wait
   */
  public synchronized Optional<DeadlockResponse> handle(DeadlockRequest request) {
    WaitForEntry entry = request.getEntry();
    return switch (request.getTp()) {
      case Detect -> detectNow(entry);
      case CleanUpWaitFor -> {
        cleanUps.increment();
        graph.cleanUpWaitFor(entry.getTxn(), entry.getWaitForTxn(), entry.getKeyHash());
        yield Optional.empty();
      }
      case CleanUp -> {
        graph.cleanUp(entry.getTxn());
        yield Optional.empty();
      }
      case UNRECOGNIZED -> Optional.empty();
    };
  }

  private Optional<DeadlockResponse> detectNow(WaitForEntry entry) {
    detections.increment();
    long startNanos = clock.monotonicNanos();
    Optional<DeadlockResponse> result =
        graph
            .detect(entry)
            .map(cycle ->
                DeadlockResponse.newBuilder()
                    .setEntry(entry)
                    .setDeadlockKeyHash(cycle.keyHash())
                    .addAllWaitChain(cycle.chain())
                    .build());
    durations.observeNanos(clock.monotonicNanos() - startNanos);
    result.ifPresent(deadlock -> deadlocks.increment());
    return result;
  }
}
