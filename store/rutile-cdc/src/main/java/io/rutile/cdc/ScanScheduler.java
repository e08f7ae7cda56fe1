package io.rutile.cdc;

import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides when an incremental scan may take its snapshot. A scan keeps the snapshot while it waits
 * for its client, so each connection has its own slots, and one slow client does not hold up the
 * scans of others. Connections are served round-robin. Thread-safe.
 */
final class ScanScheduler {
  private static final int MAX_QUEUED = 10_000;

  /** This many connections can use all their slots at the same time. */
  private static final int MAX_BUSY_CONNECTIONS = 8;

  private static final class ConnectionQueue {
    final SequencedMap<Subscription, IncrementalScan> queued = new LinkedHashMap<>();
    int runningScans;
  }

  private final SequencedMap<Connection, ConnectionQueue> queues = new LinkedHashMap<>();
  private int slotsPerConnection;
  private int queued;
  private int runningScans;

  ScanScheduler(int slotsPerConnection) {
    this.slotsPerConnection = slotsPerConnection;
  }

  void setSlotsPerConnection(int slots) {
    synchronized (this) {
      slotsPerConnection = slots;
    }
    dispatch();
  }

  /** Queues a scan. Returns false if the queue is full. */
  boolean offer(IncrementalScan scan) {
    synchronized (this) {
      if (queued >= MAX_QUEUED) {
        return false;
      }
      Subscription subscription = scan.subscription();
      queues
          .computeIfAbsent(subscription.connection(), _ -> new ConnectionQueue())
          .queued
          .put(subscription, scan);
      queued++;
    }
    dispatch();
    return true;
  }

  /** Forgets the subscription's scan if it has not started. A running scan stops by itself. */
  synchronized void cancel(Subscription subscription) {
    ConnectionQueue queue = queues.get(subscription.connection());
    if (queue != null && queue.queued.remove(subscription) != null) {
      queued--;
      removeIfIdle(subscription.connection(), queue);
    }
  }

  private void dispatch() {
    for (IncrementalScan scan = takeNext(); scan != null; scan = takeNext()) {
      Connection connection = scan.subscription().connection();
      scan.start(() -> onClosed(connection));
    }
  }

  private synchronized @Nullable IncrementalScan takeNext() {
    if (runningScans >= (long) slotsPerConnection * MAX_BUSY_CONNECTIONS) {
      return null;
    }
    for (ConnectionQueue queue : queues.values()) {
      if (queue.runningScans < slotsPerConnection && !queue.queued.isEmpty()) {
        IncrementalScan scan = queue.queued.pollFirstEntry().getValue();
        queued--;
        queue.runningScans++;
        runningScans++;
        queues.putLast(scan.subscription().connection(), queue);
        return scan;
      }
    }
    return null;
  }

  private void onClosed(Connection connection) {
    synchronized (this) {
      ConnectionQueue queue = Objects.requireNonNull(queues.get(connection));
      queue.runningScans--;
      runningScans--;
      removeIfIdle(connection, queue);
    }
    dispatch();
  }

  private void removeIfIdle(Connection connection, ConnectionQueue queue) {
    if (queue.runningScans == 0 && queue.queued.isEmpty()) {
      queues.remove(connection);
    }
  }
}
