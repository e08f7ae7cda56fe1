package io.rutile.verify.check;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks a history in which transactions read lists and append unique elements to them, as Jepsen's
 * list-append test does. The final lists show the order of all appends, so it needs no timestamps:
 *
 * <ol>
 *   <li>every read is a prefix of the final list, which has no element twice;
 *   <li>a committed transaction's appends are all there, each right after the list that it read;
 *   <li>no other element is there, so an aborted transaction leaves nothing.
 * </ol>
 *
 * <p>{@link TimestampReplayChecker} complements it with the consistency of snapshots across keys.
 */
public final class ListAppendChecker {
  /**
   * One transaction.
   *
   * @param element the element that the transaction appended to each list in {@code appended}
   * @param reads the lists that the transaction read before appending
   */
  public record Attempt(
      String element, Map<String, List<String>> reads, Set<String> appended, boolean committed) {}

  private ListAppendChecker() {}

  /** Returns the anomalies in the history, or an empty list if it is correct. */
  public static List<String> check(List<Attempt> history, Map<String, List<String>> finalLists) {
    List<String> anomalies = new ArrayList<>();
    Map<String, Integer> appends = new HashMap<>();
    for (Attempt attempt : history) {
      attempt
          .reads()
          .forEach((key, read) -> {
            List<String> expected = new ArrayList<>(read);
            if (attempt.committed() && attempt.appended().contains(key)) {
              expected.add(attempt.element());
              appends.merge(key, 1, Integer::sum);
            }
            List<String> finalList = finalLists.getOrDefault(key, List.of());
            if (finalList.size() < expected.size()
                || !finalList.subList(0, expected.size()).equals(expected)) {
              anomalies.add(key + " ended as " + finalList + ", which contradicts " + attempt);
            }
          });
    }
    finalLists.forEach((key, finalList) -> {
      int committed = appends.getOrDefault(key, 0);
      if (finalList.size() != committed || Set.copyOf(finalList).size() != committed) {
        anomalies.add(
            key + " ended as " + finalList + " after " + committed + " committed appends");
      }
    });
    return anomalies;
  }
}
