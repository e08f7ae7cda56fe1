package io.rutile.verify.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks snapshot isolation by replaying a history in timestamp order, in O(n log n):
 *
 * <ol>
 *   <li>a commit ts is greater than its start ts, and two writers of a key never share one;
 *   <li>each read returns the newest version at or below the reader's start ts;
 *   <li>no other write to a key commits between the timestamp from which a transaction guards the
 *       key and that transaction's commit (first committer wins);
 *   <li>if A's commit was acknowledged before B began, then commit(A) is at most start(B).
 * </ol>
 *
 * <p>It trusts the timestamps, and is complemented by the cycle search of {@link
 * DependencyChecker}. Snapshot isolation allows write skew, so that is not reported.
 */
public final class TimestampReplayChecker {
  public record Violation(String rule, String detail) {}

  private TimestampReplayChecker() {}

  /** Returns all violations, or an empty list if the history is correct. */
  public static List<Violation> check(List<Transaction> history) {
    List<Violation> violations = new ArrayList<>();
    Map<String, TreeMap<Long, Transaction>> versions = index(history, violations);
    for (Transaction transaction : history) {
      checkReads(transaction, versions, violations);
    }
    checkGuards(history, versions, violations);
    checkRealTime(history, violations);
    return violations;
  }

  private static Map<String, TreeMap<Long, Transaction>> index(
      List<Transaction> history, List<Violation> violations) {
    Map<String, TreeMap<Long, Transaction>> versions = new HashMap<>();
    for (Transaction transaction : history) {
      if (transaction.isReadOnly()) {
        continue;
      }
      if (Long.compareUnsigned(transaction.commitTs(), transaction.startTs()) <= 0) {
        violations.add(new Violation("commit after start", transaction.toString()));
      }
      for (String key : transaction.writes().keySet()) {
        Transaction other =
            versions
                .computeIfAbsent(key, any -> new TreeMap<>(Long::compareUnsigned))
                .put(transaction.commitTs(), transaction);
        if (other != null) {
          violations.add(new Violation("one writer per version", other + " and " + transaction));
        }
      }
    }
    return versions;
  }

  private static void checkReads(
      Transaction reader,
      Map<String, TreeMap<Long, Transaction>> versions,
      List<Violation> violations) {
    reader
        .reads()
        .forEach((key, read) -> {
          TreeMap<Long, Transaction> writers = versions.get(key);
          Map.Entry<Long, Transaction> newest =
              writers == null ? null : writers.floorEntry(reader.startTs());
          Optional<String> expected =
              newest == null
                  ? Optional.empty()
                  : newest.getValue().writes().getOrDefault(key, Optional.empty());
          if (!expected.equals(read)) {
            violations.add(
                new Violation(
                    "read of the snapshot",
                    key + " was " + expected + " for " + reader + ", which read " + read));
          }
        });
  }

  private static void checkGuards(
      List<Transaction> history,
      Map<String, TreeMap<Long, Transaction>> versions,
      List<Violation> violations) {
    for (Transaction transaction : history) {
      if (transaction.commitTs() == 0) {
        continue;
      }
      transaction
          .guards()
          .forEach((key, guardTs) -> {
            TreeMap<Long, Transaction> writers = versions.get(key);
            Map.Entry<Long, Transaction> conflicting =
                writers == null ? null : writers.lowerEntry(transaction.commitTs());
            if (conflicting != null && Long.compareUnsigned(conflicting.getKey(), guardTs) > 0) {
              violations.add(
                  new Violation(
                      "first committer wins",
                      key + " by " + conflicting.getValue() + " and " + transaction));
            }
          });
    }
  }

  /** Sweeps in time order, tracking the highest commit ts acknowledged so far. */
  private static void checkRealTime(List<Transaction> history, List<Violation> violations) {
    List<Transaction> byBegin = new ArrayList<>(history);
    byBegin.sort(Comparator.comparingLong(Transaction::beginNanos));
    List<Transaction> byEnd = new ArrayList<>(history);
    byEnd.removeIf(t -> t.isReadOnly() || t.endNanos() == Operation.OPEN);
    byEnd.sort(Comparator.comparingLong(Transaction::endNanos));
    int ended = 0;
    Transaction latest = null;
    for (Transaction transaction : byBegin) {
      while (ended < byEnd.size() && byEnd.get(ended).endNanos() < transaction.beginNanos()) {
        Transaction candidate = byEnd.get(ended++);
        if (latest == null || Long.compareUnsigned(candidate.commitTs(), latest.commitTs()) > 0) {
          latest = candidate;
        }
      }
      if (latest != null && Long.compareUnsigned(latest.commitTs(), transaction.startTs()) > 0) {
        violations.add(
            new Violation(
                "real time", latest + " was acknowledged before " + transaction + " began"));
      }
    }
  }
}
