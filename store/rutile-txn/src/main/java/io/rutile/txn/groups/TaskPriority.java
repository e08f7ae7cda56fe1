package io.rutile.txn.groups;

import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.Share;

/**
 * How a request's tasks are scheduled.
 *
 * @param queue the priority queue of the pool in which the tasks wait
 * @param background whether the tasks are charged to the {@link BackgroundQuota}
 * @param share the resource group's share of the read pool
 */
public record TaskPriority(Priority queue, boolean background, Share share) {
  /** For system commands, which finish the work of other requests. */
  public static final TaskPriority SYSTEM = new TaskPriority(Priority.HIGH, false);

  /** For a request of the default group. */
  public TaskPriority(Priority queue, boolean background) {
    this(queue, background, Share.DEFAULT);
  }
}
