package io.rutile.pd.schedule.checker;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The checkers by PD's names, in the order in which they look at a region. */
public enum CheckerKind {
  JOINT_STATE,
  SPLIT,
  RULE,
  REPLICA,
  MERGE;

  /**
   * @param name such as {@code joint-state}
   * @return null when there is no such checker
   */
  public static @Nullable CheckerKind of(String name) {
    for (CheckerKind kind : values()) {
      if (kind.name().replace('_', '-').toLowerCase(Locale.ROOT).equals(name)) {
        return kind;
      }
    }
    return null;
  }
}
