package io.rutile.txn.pool;

import java.util.function.BooleanSupplier;

/**
 * The properties by which the read pool schedules a task.
 *
 * @param statement the ID of the task's SQL statement, whose tasks are scheduled by their combined
 *     running time; or {@link #NO_STATEMENT}
 * @param cancelled whether the task's request is cancelled, so that the task would end as soon as
 *     it ran; must not block
 * @param isRestart whether an earlier attempt ran too long and could not be suspended
 */
public record TaskSpec(
    Priority priority,
    Share share,
    Kind kind,
    long statement,
    BooleanSupplier cancelled,
    boolean isRestart) {
  public static final long NO_STATEMENT = 0;

  /** How long a task is expected to run. */
  public enum Kind {
    /** A get or a small scan, which rarely needs a whole time slice. */
    LOOKUP,
    /** A query or a large scan, which may run arbitrarily long. */
    QUERY
  }

  /** The spec of an internal task, which is scheduled as a lookup in the default resource group. */
  public static TaskSpec of(Priority priority) {
    return new TaskSpec(priority, Share.DEFAULT, Kind.LOOKUP, NO_STATEMENT, () -> false, false);
  }

  public TaskSpec restarted() {
    return new TaskSpec(priority, share, kind, statement, cancelled, true);
  }
}
