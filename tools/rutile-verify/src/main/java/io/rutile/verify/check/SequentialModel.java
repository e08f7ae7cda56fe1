package io.rutile.verify.check;

import java.util.List;
import java.util.Optional;

/**
 * The sequential specification that a concurrent history is checked against.
 *
 * @param <S> state; must have value equality
 */
public interface SequentialModel<S, I, O> {
  S initial();

  /**
   * Returns the state after applying {@code input}, or empty if it cannot produce {@code output}.
   * An {@code open} call may have any response, so its {@code output} must be ignored.
   */
  Optional<S> step(S state, I input, O output, boolean open);

  /**
   * Splits a history, usually by key, into partitions that are all linearizable exactly when the
   * whole is (P-compositionality).
   */
  default List<List<Operation<I, O>>> partition(List<Operation<I, O>> history) {
    return List.of(history);
  }
}
