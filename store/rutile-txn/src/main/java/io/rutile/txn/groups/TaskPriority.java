package io.rutile.txn.groups;

import io.rutile.txn.pool.Priority;

/**
 * How a request's tasks are scheduled.
 *
 * @param queue the pool's queue in which they wait
 * @param background whether they are charged to the {@link BackgroundQuota}
 */
public record TaskPriority(Priority queue, boolean background) {
  /** For system commands, which finish the work of other requests. */
  public static final TaskPriority SYSTEM = new TaskPriority(Priority.HIGH, false);
}
