package io.rutile.backup.log;

import io.rutile.base.clock.Clock;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a service GC safe point at a log backup task's global checkpoint, since any region may have
 * to be scanned again from that timestamp.
 *
 * <p>Every store renews the same service safe point for as long as the task runs, whether or not
 * its flushes succeed. If the task is paused or all stores are down, the safe point stays in effect
 * for its TTL. Owned by: the task watcher.
 */
final class SafePointKeeper {
  static final Duration TTL = Duration.ofHours(24);
  private static final Duration RENEWAL_INTERVAL = Duration.ofMinutes(1);

  private final LogCluster cluster;
  private final Clock clock;
  private @Nullable LogTask currentTask;
  private long safePointTs;
  private long renewedNanos;

  SafePointKeeper(LogCluster cluster, Clock clock) {
    this.cluster = cluster;
    this.clock = clock;
  }

  /** Updates the safe point for PD's current task, or releases it if there is no task. */
  void update(@Nullable LogTask task) {
    if (currentTask != null && (task == null || !task.isSameTask(currentTask))) {
      release(cluster, currentTask.info());
      safePointTs = 0;
    }
    currentTask = task;
    if (task == null || task.state() != LogTask.State.RUNNING) {
      return;
    }
    long now = clock.monotonicNanos();
    if ((task.resumeTs() != safePointTs || now - renewedNanos >= RENEWAL_INTERVAL.toNanos())
        && hold(cluster, task.info(), task.resumeTs(), TTL)) {
      safePointTs = task.resumeTs();
      renewedNanos = now;
    }
  }

  /** Sets the task's service safe point. Returns false if GC has already passed the timestamp. */
  static boolean hold(LogCluster cluster, StreamBackupTaskInfo task, long timestamp, Duration ttl) {
    return cluster.setServiceSafePoint(serviceId(task), ttl.toSeconds(), timestamp);
  }

  static void release(LogCluster cluster, StreamBackupTaskInfo task) {
    cluster.setServiceSafePoint(serviceId(task), 0, 0);
  }

  /** Includes the start ts, so that a late release cannot remove a later task's safe point. */
  private static String serviceId(StreamBackupTaskInfo task) {
    return "backup-stream-" + task.getName() + "-" + Long.toUnsignedString(task.getStartTs());
  }
}
