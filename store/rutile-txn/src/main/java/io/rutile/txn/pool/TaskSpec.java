package io.rutile.txn.pool;

import java.util.function.BooleanSupplier;

/**
 * What the read pool knows about a task before it runs.
 *
 * @param statement identifies the tasks whose running time is added up, or {@link #NO_STATEMENT}
 * @param cancelled whether the task would end at once if it ran; must not block
 * @param isRestart whether an earlier attempt ran long and could not be suspended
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
    /** A query or a large scan, which may take any time. */
    QUERY
  }

  /** A lookup of the default group that belongs to no request. */
  public static TaskSpec of(Priority priority) {
    return new TaskSpec(priority, Share.DEFAULT, Kind.LOOKUP, NO_STATEMENT, () -> false, false);
  }

  public TaskSpec restarted() {
    return new TaskSpec(priority, share, kind, statement, cancelled, true);
  }
}
