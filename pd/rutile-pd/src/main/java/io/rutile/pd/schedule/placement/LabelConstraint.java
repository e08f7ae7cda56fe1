package io.rutile.pd.schedule.placement;

import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.StoreLabel;
import java.util.List;
import java.util.Locale;

/**
 * A condition on a store label, which restricts where a placement rule puts peers.
 *
 * @param values the values to compare with; used only by {@code in} and {@code notIn}
 */
public record LabelConstraint(String key, Op op, List<String> values) {
  /** Engines whose stores match only rules that explicitly select them. */
  private static final List<String> EXCLUSIVE_ENGINES = List.of("tiflash", "tiflash_compute");

  /** The comparison operators, with their names in PD's API. */
  public enum Op {
    IN("in"),
    NOT_IN("notIn"),
    EXISTS("exists"),
    NOT_EXISTS("notExists");

    private final String wireName;

    Op(String wireName) {
      this.wireName = wireName;
    }

    public String wireName() {
      return wireName;
    }

    static Op of(String name) {
      for (Op op : values()) {
        if (op.wireName.equals(name)) {
          return op;
        }
      }
      throw PlacementException.invalidRule("invalid op " + name);
    }
  }

  public LabelConstraint {
    values = List.copyOf(values);
  }

  boolean matches(StoreInfo store) {
    String value = store.label(key);
    return switch (op) {
      case IN -> !value.isEmpty() && values.contains(value);
      case NOT_IN -> value.isEmpty() || !values.contains(value);
      case EXISTS -> !value.isEmpty();
      case NOT_EXISTS -> value.isEmpty();
    };
  }

  /**
   * Whether a store satisfies all constraints. A store with an exclusive label (its key starts with
   * {@code $} or is {@code exclusive}, or it is a TiFlash engine) matches only if a constraint
   * selects that label with {@code in}.
   */
  public static boolean allMatch(List<LabelConstraint> constraints, StoreInfo store) {
    for (StoreLabel label : store.meta().getLabelsList()) {
      if (isExclusive(label)
          && constraints.stream()
              .noneMatch(c -> c.op == Op.IN && c.key.equalsIgnoreCase(label.getKey()))) {
        return false;
      }
    }
    for (LabelConstraint constraint : constraints) {
      if (!constraint.matches(store)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isExclusive(StoreLabel label) {
    String key = label.getKey().toLowerCase(Locale.ROOT);
    return key.startsWith("$")
        || key.equals("exclusive")
        || (key.equals("engine") && EXCLUSIVE_ENGINES.contains(label.getValue()));
  }
}
