package io.rutile.pd.schedule.plan;

import io.rutile.pd.schedule.operator.Operator;
import java.util.List;
import java.util.function.Supplier;

/**
 * What a checker or scheduler wants done.
 *
 * @param groups operators; those of a group are started together or not at all
 * @param reason why nothing, for people; empty otherwise
 * @param blocked whether something needs doing, and the reason prevents it
 */
public record Proposal(List<List<Operator>> groups, String reason, boolean blocked) {
  public static Proposal of(Operator operator) {
    return new Proposal(List.of(List.of(operator)), "", false);
  }

  /** Operators that only make sense together. */
  public static Proposal together(List<Operator> operators) {
    return new Proposal(List.of(List.copyOf(operators)), "", false);
  }

  /** Operators of which each makes sense without the others. */
  public static Proposal each(List<Operator> operators) {
    return new Proposal(operators.stream().map(List::of).toList(), "", false);
  }

  public static Proposal nothing(String reason) {
    return new Proposal(List.of(), reason, false);
  }

  public static Proposal blocked(String obstacle) {
    return new Proposal(List.of(), obstacle, true);
  }

  /** This one if it has operators, else the next. Of two empty ones, the first obstacle is kept. */
  public Proposal or(Supplier<Proposal> next) {
    if (!isEmpty()) {
      return this;
    }
    Proposal other = next.get();
    return blocked && other.isEmpty() ? this : other;
  }

  public boolean isEmpty() {
    return groups.isEmpty();
  }
}
