package io.rutile.verify.client;

import io.rutile.client.Bytes;
import io.rutile.client.Change;
import io.rutile.verify.check.TimestampReplayChecker;
import io.rutile.verify.check.Transaction;
import io.rutile.verify.client.RecordedTxn.Outcome;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Checks the reported outcomes of transactions against a watch of their keys, and then checks
 * snapshot isolation. The watch shows whether undetermined commits took effect, and the reads
 * validate the watch.
 */
final class TxnHistory {
  private record Version(long commitTs, String key, Optional<String> value) {}

  private final List<String> violations = new ArrayList<>();
  private final List<Transaction> history = new ArrayList<>();
  private final List<Version> written = new ArrayList<>();

  private TxnHistory() {}

  /**
   * @param feed all changes up to a timestamp after the last transaction ended
   */
  static List<String> check(Collection<RecordedTxn> transactions, List<Change> feed) {
    List<Version> watched =
        feed.stream()
            .map(c ->
                new Version(
                    c.commitTimestamp(), c.key().toString(), c.value().map(Bytes::toString)))
            .toList();
    Map<Long, Long> commits = new HashMap<>();
    for (Version version : watched) {
      version
          .value()
          .ifPresent(value -> commits.put(RecordedTxn.writerOf(value), version.commitTs()));
    }
    TxnHistory checker = new TxnHistory();
    for (RecordedTxn txn : transactions) {
      checker.add(txn, txn.writes.isEmpty() ? txn.commitTs : commits.getOrDefault(txn.startTs, 0L));
    }
    checker.compareWithWatch(watched);
    for (TimestampReplayChecker.Violation violation :
        TimestampReplayChecker.check(checker.history)) {
      checker.violations.add(violation.rule() + ": " + violation.detail());
    }
    return checker.violations;
  }

  private void add(RecordedTxn txn, long commitTs) {
    boolean outcomeMatches =
        switch (txn.outcome) {
          case COMMITTED ->
              txn.writes.isEmpty()
                  || (commitTs != 0 && (txn.commitTs == 0 || txn.commitTs == commitTs));
          case UNDETERMINED -> true;
          case NOT_COMMITTED -> commitTs == 0;
        };
    if (!outcomeMatches) {
      violations.add(
          "outcome: "
              + txn
              + " reported commit_ts "
              + txn.commitTs
              + ", but the watch saw "
              + commitTs);
    }
    Map<String, Optional<String>> writes = commitTs == 0 ? Map.of() : txn.writes;
    Map<String, Long> guards =
        writes.keySet().stream()
            .filter(txn::checksConflictsFromStartTs)
            .collect(Collectors.toMap(key -> key, _ -> txn.startTs));
    history.add(
        new Transaction(
            txn.startTs,
            commitTs,
            txn.snapshotReads,
            writes,
            guards,
            txn.beginNanos,
            txn.endNanos));
    writes.forEach((key, value) -> written.add(new Version(commitTs, key, value)));
    if (commitTs != 0) {
      // Locking reads and inserts stay valid until the commit, so they are equivalent to a snapshot
      // read just before it.
      history.add(
          new Transaction(
              commitTs - 1, 0, txn.latestReads, Map.of(), Long.MIN_VALUE, Long.MIN_VALUE));
    }
    if (txn.mustNotCommit && (commitTs != 0 || txn.outcome == Outcome.COMMITTED)) {
      violations.add("insert of an existing key: " + txn);
    }
  }

  private void compareWithWatch(List<Version> watched) {
    written.sort(Comparator.comparingLong(Version::commitTs).thenComparing(Version::key));
    for (int i = 0; i < Math.max(written.size(), watched.size()); i++) {
      Version expected = i < written.size() ? written.get(i) : null;
      Version actual = i < watched.size() ? watched.get(i) : null;
      if (expected == null || !expected.equals(actual)) {
        violations.add("watch: change " + i + " is " + actual + ", not " + expected);
        return;
      }
    }
  }
}
