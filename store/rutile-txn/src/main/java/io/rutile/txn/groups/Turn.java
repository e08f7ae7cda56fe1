package io.rutile.txn.groups;

import io.rutile.txn.pool.Priority;

/**
 * When a request's turn comes.
 *
 * @param background whether it shares the processor time that is left to background work
 */
public record Turn(Priority priority, boolean background) {
  private static final Turn[] FOREGROUND = all(false);
  private static final Turn[] BACKGROUND = all(true);

  /** Before all others. */
  public static final Turn FIRST = of(Priority.HIGH, false);

  private static Turn[] all(boolean background) {
    Priority[] priorities = Priority.values();
    Turn[] turns = new Turn[priorities.length];
    for (Priority priority : priorities) {
      turns[priority.ordinal()] = new Turn(priority, background);
    }
    return turns;
  }

  static Turn of(Priority priority, boolean background) {
    return (background ? BACKGROUND : FOREGROUND)[priority.ordinal()];
  }
}
