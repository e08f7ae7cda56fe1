package io.rutile.verify.check;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A transaction with a known outcome. Before the check, an undetermined commit is settled by
 * reading its commit record. Rolled-back transactions are left out, so a read of their writes is a
 * violation.
 *
 * @param commitTs 0 if it wrote nothing
 * @param reads the values read from its snapshot, before its own writes; empty for an absent key
 * @param writes the values written; empty for a delete
 * @param guards keys that no other transaction may write between the given timestamp and the
 *     commit: the start ts for a written key, and the version seen for a locked key
 * @param beginNanos when it requested its start ts, on one monotonic clock for the whole history
 * @param endNanos when its commit was acknowledged, or {@link Operation#OPEN} if it never was
 */
public record Transaction(
    long startTs,
    long commitTs,
    Map<String, Optional<String>> reads,
    Map<String, Optional<String>> writes,
    Map<String, Long> guards,
    long beginNanos,
    long endNanos) {
  /** Creates a transaction that guards its written keys from its start ts. */
  public Transaction(
      long startTs,
      long commitTs,
      Map<String, Optional<String>> reads,
      Map<String, Optional<String>> writes,
      long beginNanos,
      long endNanos) {
    this(
        startTs,
        commitTs,
        reads,
        writes,
        writes.keySet().stream().collect(Collectors.toMap(key -> key, key -> startTs)),
        beginNanos,
        endNanos);
  }

  public boolean isReadOnly() {
    return writes.isEmpty();
  }

  @Override
  public String toString() {
    return "txn[start="
        + startTs
        + " commit="
        + commitTs
        + " reads="
        + reads
        + " writes="
        + writes
        + "]";
  }
}
