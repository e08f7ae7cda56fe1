package io.rutile.pd.schedule.plan;

import io.rutile.pd.schedule.operator.Operator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The output of a checker or scheduler.
 *
 * @param groups operators; each group starts entirely or not at all
 * @param reason why there are no operators; empty otherwise
 * @param blocked whether work is needed, but the reason prevents it
 */
public record Proposal(List<List<Operator>> groups, String reason, boolean blocked) {
  public static Proposal of(Operator operator) {
    return new Proposal(List.of(List.of(operator)), "", false);
  }

  /** The operator, or a blocked proposal if none could be built. */
  public static Proposal ofOrBlocked(@Nullable Operator operator, String reason) {
    return operator == null ? blocked(reason) : of(operator);
  }

  /** Operators that must start together. */
  public static Proposal ofGroup(List<Operator> operators) {
    return new Proposal(List.of(List.copyOf(operators)), "", false);
  }

  /** Independent operators. */
  public static Proposal ofIndependent(List<Operator> operators) {
    return new Proposal(operators.stream().map(List::of).toList(), "", false);
  }

  public static Proposal nothing(String reason) {
    return new Proposal(List.of(), reason, false);
  }

  public static Proposal blocked(String reason) {
    return new Proposal(List.of(), reason, true);
  }

  /**
   * Returns this proposal if it has operators, and otherwise the next. If both are empty and this
   * one is blocked, returns this one.
   */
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
