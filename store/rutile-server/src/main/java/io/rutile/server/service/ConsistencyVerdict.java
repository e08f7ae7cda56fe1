package io.rutile.server.service;

import io.grpc.Status;
import io.rutile.store.heal.HashComparison;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Turns the replicas' responses in a consistency check into a report for the administrator. */
final class ConsistencyVerdict {
  private ConsistencyVerdict() {}

  /**
   * Blocks until all replicas have responded or the timeout has passed, and returns a description
   * of what was compared.
   *
   * @throws io.grpc.StatusRuntimeException if a replica differs, or none was compared
   */
  static String await(HashComparison comparison, Duration timeout) {
    if (comparison.matches().isEmpty()) {
      throw failure("nothing was compared: the region has only one replica");
    }
    String subject = comparison.scope() + " as of log index " + comparison.index();
    if (!comparison.expectsResponses()) {
      return "sent the leader's hash of "
          + subject
          + " to stores "
          + comparison.matches().keySet()
          + "; a store whose replica differs logs that and stops";
    }
    CompletableFuture.allOf(comparison.matches().values().toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, timeout.toMillis(), TimeUnit.MILLISECONDS)
        .join();
    List<Long> equal = new ArrayList<>();
    List<Long> different = new ArrayList<>();
    List<Long> unresponsive = new ArrayList<>();
    comparison
        .matches()
        .forEach((id, match) ->
            (!match.isDone() ? unresponsive : match.join() ? equal : different).add(id));
    if (!different.isEmpty()) {
      throw failure(
          "stores "
              + different
              + " differ from the leader in "
              + subject
              + "; a replica that is still outvoted after raftstore.scrub-recheck-delay is replaced");
    }
    if (equal.isEmpty()) {
      throw failure("nothing was compared: no answer from stores " + unresponsive);
    }
    return "stores "
        + equal
        + " match the leader in "
        + subject
        + (unresponsive.isEmpty() ? "" : "; no answer from stores " + unresponsive);
  }

  private static RuntimeException failure(String description) {
    return Status.FAILED_PRECONDITION.withDescription(description).asRuntimeException();
  }
}
