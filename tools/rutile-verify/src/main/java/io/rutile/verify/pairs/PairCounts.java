package io.rutile.verify.pairs;

import io.rutile.verify.pairs.PairTable.Pair;
import io.rutile.verify.pairs.PairTable.Verdict;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts how often runs have covered each pair of a {@link Change} and a {@link View}. A pair whose
 * verdict is REFUSED is covered only by an actual refusal.
 */
public final class PairCounts {
  private final Map<Pair, Long> counts = new HashMap<>();

  /**
   * Counts how a view handled a change.
   *
   * @throws AssertionError if the table does not allow that outcome
   */
  void record(Change change, View view, Verdict observed, Object evidence) {
    Pair pair = new Pair(change, view);
    Verdict allowed = PairTable.verdict(pair);
    if (observed != allowed && observed != Verdict.CHECKED) {
      throw new AssertionError(
          pair + " must be " + allowed + ", not " + observed + ": " + evidence);
    }
    if (allowed != Verdict.REFUSED || observed == Verdict.REFUSED) {
      counts.merge(pair, 1L, Long::sum);
    }
  }

  public void add(PairCounts other) {
    other.counts.forEach((pair, count) -> counts.merge(pair, count, Long::sum));
  }

  public List<Pair> missed() {
    return PairTable.pairs().stream().filter(pair -> !counts.containsKey(pair)).toList();
  }

  @Override
  public String toString() {
    return counts.size() + "/" + PairTable.pairs().size();
  }
}
