package io.rutile.pd.schedule.checker;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The checkers, under PD's names, in the order in which they run. */
public enum CheckerKind {
  JOINT_STATE,
  SPLIT,
  RULE,
  REPLICA,
  MERGE;

  /** Parses a checker name, such as {@code joint-state}. Returns null for an unknown name. */
  public static @Nullable CheckerKind of(String name) {
    for (CheckerKind kind : values()) {
      if (kind.name().replace('_', '-').toLowerCase(Locale.ROOT).equals(name)) {
        return kind;
      }
    }
    return null;
  }
}
