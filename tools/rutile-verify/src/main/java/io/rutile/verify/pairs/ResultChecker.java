package io.rutile.verify.pairs;

import io.rutile.base.text.Texts;
import io.rutile.verify.pairs.PairTable.Verdict;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares what clients observed with the {@link History}, by the rules of the {@link PairTable}. A
 * client can observe a commit before its writer learns of it, so reports are queued until {@link
 * #checkPending} is called with a complete history. A violation throws {@link AssertionError}.
 */
public final class ResultChecker {
  private final History history;
  private final PairCounts counts = new PairCounts();
  private final Queue<Runnable> reports = new ArrayDeque<>();

  public ResultChecker(History history) {
    this.history = history;
  }

  /** Checks the pending reports. The history must be complete. */
  public void checkPending() {
    while (!reports.isEmpty()) {
      reports.remove().run();
    }
  }

  public PairCounts counts() {
    return counts;
  }

  /** Reports that a read of these keys returned exactly these rows. */
  public void reportRows(Observation observation, List<String> keys, Map<String, String> rows) {
    require(
        keys.containsAll(rows.keySet()), () -> observation + " found keys that it did not ask for");
    reports.add(() ->
        keys.forEach(key -> checkValue(observation, key, Optional.ofNullable(rows.get(key)))));
  }

  private void checkValue(Observation observation, String key, Optional<String> found) {
    Version version = history.versionAt(key, observation.readTs());
    Supplier<String> evidence =
        () ->
            Texts.format(
                "%s has %s = %s at %d, but the history has %s",
                observation.view(),
                Version.format(key),
                Version.format(found),
                observation.readTs(),
                String.valueOf(version));
    if (version != null
        && mayIgnore(observation.view(), version.change())
        && history.versions(key).values().stream()
            .anyMatch(candidate -> candidate.value().equals(found))) {
      counts.record(version.change(), observation.view(), Verdict.DIFFERS, version);
      return;
    }
    require(history.possibleValues(key, observation).contains(found), evidence);
    if (!found.equals(history.valueAt(key, observation.readTs())) && !history.isRaw(key)) {
      countUnrepeatable(observation, key, found, evidence.get());
    }
    countObserved(observation, key);
  }

  private static boolean mayIgnore(View view, Change change) {
    return switch (view) {
      case CACHED_QUERY -> change == Change.DESTROY_RANGE || change == Change.DROP_TABLE;
      case INCREMENTAL_BACKUP, LOG_RESTORE -> change == Change.DROP_TABLE;
      default -> false;
    };
  }

  /**
   * Records a read that differs from the history. Only a bulk change that had not ended at the
   * snapshot's timestamp can explain that.
   */
  private void countUnrepeatable(
      Observation observation, String key, Optional<String> found, String evidence) {
    history.versions(key).values().stream()
        .filter(version -> version.change().kind() == Change.Kind.BULK)
        .filter(version -> version.doneTs() > observation.readTs())
        .findFirst()
        .filter(bulk -> !isBeforeArrival(bulk, observation, found))
        .ifPresent(
            bulk -> counts.record(bulk.change(), observation.view(), Verdict.DIFFERS, evidence));
  }

  /**
   * Whether a backup or restore read the key before the bulk change reached a store. The history
   * dates a bulk change from before its first request, and no backup or restore is refused until
   * that request arrives.
   */
  private boolean isBeforeArrival(Version bulk, Observation observation, Optional<String> found) {
    return (observation.view() == View.INCREMENTAL_BACKUP || observation.view() == View.LOG_RESTORE)
        && bulk.fromTs() <= observation.readTs()
        && found.equals(history.valueAt(bulk.key(), bulk.fromTs() - 1));
  }

  private void countObserved(Observation observation, String key) {
    Version version = history.versionAt(key, observation.readTs());
    if (version != null
        && version.doneTs() <= observation.readTs()
        && history.changesValue(version)) {
      counts.record(version.change(), observation.view(), Verdict.CHECKED, version);
    }
    countOmitted(
        observation.view(),
        key,
        version == null ? 0 : version.fromTs(),
        observation.readTs(),
        observation.doneTs());
  }

  /** Counts the changes that a view correctly omitted. */
  private void countOmitted(View view, String key, long afterTs, long upToTs, long doneTs) {
    if (history.hasSharedLock(key, afterTs, upToTs)) {
      counts.record(Change.SHARED_LOCK, view, Verdict.CHECKED, key);
    }
    if (history.wasCollected(key, doneTs)) {
      counts.record(Change.GC, view, Verdict.CHECKED, key);
    }
  }

  /** Reports the checksum of the rows among these keys. */
  public void reportChecksum(Observation observation, List<String> keys, Checksum found) {
    reports.add(() -> {
      Set<Checksum> possible = Set.of(Checksum.EMPTY);
      for (String key : keys) {
        Set<Checksum> before = possible;
        possible =
            history.possibleValues(key, observation).stream()
                .map(
                    value -> value.map(present -> Checksum.of(key, present)).orElse(Checksum.EMPTY))
                .flatMap(row -> before.stream().map(row::plus))
                .collect(Collectors.toSet());
      }
      require(possible.contains(found), () -> observation + " has the wrong " + found);
      keys.forEach(key -> countObserved(observation, key));
    });
  }

  /**
   * Reports that a view of transactional keys covered these raw keys, and returned none of them.
   */
  public void reportNoRawKeys(View view, List<String> keys, long afterTs, long upToTs) {
    reports.add(() ->
        versionsIn(keys, afterTs, upToTs)
            .filter(version -> version.change().kind() == Change.Kind.RAW)
            .filter(version -> allows(version.change(), view, Verdict.DIFFERS))
            .forEach(version -> counts.record(version.change(), view, Verdict.DIFFERS, version)));
  }

  /**
   * Reports that a stream of transactional keys claims to have delivered every change in {@code
   * (afterTs, upToTs]}. It may have delivered later ones too.
   */
  public void reportChanges(
      View view, List<String> keys, long afterTs, long upToTs, Set<Delivery> delivered) {
    reports.add(() -> {
      for (Delivery delivery : delivered) {
        Version version = history.versions(delivery.key()).get(delivery.commitTs());
        require(
            keys.contains(delivery.key())
                && version != null
                && version.isCommit()
                && version.value().equals(delivery.value()),
            () -> view + " delivered " + delivery + ", but the history has " + version);
      }
      versionsIn(keys, afterTs, upToTs)
          .filter(version -> !mayBeRolledBackExternally(version, keys))
          .forEach(version -> checkDelivery(view, version, delivered));
      keys.forEach(key -> countOmitted(view, key, afterTs, upToTs, upToTs));
    });
  }

  /**
   * Whether a range deletion of keys outside the stream may have rolled the commit back. The stream
   * is not notified of such a deletion.
   */
  private boolean mayBeRolledBackExternally(Version version, List<String> keys) {
    return history.mayBeRolledBack(version, Long.MAX_VALUE)
        && history.commits(version.fromTs() - 1, version.fromTs()).stream()
            .anyMatch(other -> !keys.contains(other.key()));
  }

  private void checkDelivery(View view, Version version, Set<Delivery> delivered) {
    String missed = view + " never delivered " + version;
    if (delivered.contains(new Delivery(version.key(), version.fromTs(), version.value()))) {
      counts.record(version.change(), view, Verdict.CHECKED, version);
    } else if (history.isStreamed(version)) {
      Version eraser =
          history.findErasingChange(version).orElseThrow(() -> new AssertionError(missed));
      counts.record(eraser.change(), view, Verdict.DIFFERS, missed);
    } else if (!version.isCommit() && history.changesValue(version)) {
      counts.record(version.change(), view, Verdict.DIFFERS, missed);
    }
  }

  /**
   * Reports the old value that a feed sent with a change.
   *
   * @param receivedTs a timestamp taken after the change was received
   */
  public void reportOldValue(Delivery change, Optional<String> oldValue, long receivedTs) {
    Observation before = new Observation(View.CHANGEFEED, change.commitTs() - 1, receivedTs);
    reports.add(() ->
        require(
            history.possibleValues(change.key(), before).contains(oldValue),
            () -> "wrong old value " + Version.format(oldValue) + " with " + change));
  }

  /**
   * Reports that a feed of raw keys claims to have delivered all their writes. Stores choose the
   * timestamps, so only the order is known. A retried request may be delivered twice.
   */
  public void reportRawChanges(List<String> keys, Set<Delivery> delivered) {
    reports.add(() -> {
      for (String key : keys) {
        checkRawChanges(
            key,
            delivered.stream()
                .filter(delivery -> delivery.key().equals(key))
                .sorted(Comparator.comparingLong(Delivery::commitTs))
                .toList());
      }
    });
  }

  private void checkRawChanges(String key, List<Delivery> feed) {
    // The positions in the feed that are consistent with the history so far. Deletes cannot be told
    // apart.
    NavigableSet<Integer> positions = new TreeSet<>(Set.of(0));
    for (Version version : history.versions(key).values()) {
      boolean streamed =
          version.change() == Change.RAW_V2_WRITE || version.change() == Change.RAW_V2_TTL_WRITE;
      boolean optional = !streamed || history.findErasingChange(version).isPresent();
      NavigableSet<Integer> next = new TreeSet<>(optional ? positions : Set.of());
      for (int position : positions) {
        for (int i = position;
            i < feed.size() && feed.get(i).value().equals(version.value());
            i++) {
          next.add(i + 1);
        }
      }
      require(!next.isEmpty(), () -> "the raw feed never delivered " + version + ": " + feed);
      positions = next;
      counts.record(
          version.change(), View.CHANGEFEED, streamed ? Verdict.CHECKED : Verdict.DIFFERS, version);
    }
    require(
        positions.contains(feed.size()), () -> "the raw feed has more than was written: " + feed);
  }

  /** Reports a refused view. The caller has verified that this change is a valid reason. */
  public void reportRefusal(Change reason, View view) {
    counts.record(reason, view, Verdict.REFUSED, "it was refused");
  }

  /** Reports that a view was refused because these keys are raw. */
  public void reportRawKeysRefusal(View view, List<String> keys) {
    reports.add(() ->
        versionsIn(keys, 0, Long.MAX_VALUE)
            .map(Version::change)
            .filter(
                change -> change.kind() == Change.Kind.RAW && allows(change, view, Verdict.REFUSED))
            .forEach(change -> reportRefusal(change, view)));
  }

  /**
   * Reports that a view of the time from {@code afterTs} to {@code upToTs} was refused because of a
   * bulk change. The check is lenient, because the cluster's record of a bulk change can span whole
   * regions, stays open if its store crashes, and reaches back to the versions that the change
   * erased or overlaps. A log restore must also meet the stricter rules of {@link LogRefusal}.
   *
   * @param keys the keys of the view
   * @param doneTs a timestamp from after the refusal
   */
  public void reportBulkChangeRefusal(
      View view, List<String> keys, long afterTs, long upToTs, long doneTs, String error) {
    reports.add(() -> {
      List<Version> reasons =
          history
              .versions()
              .filter(version ->
                  version.change().kind() == Change.Kind.BULK
                      || version.change() == Change.RAW_INGEST)
              .filter(version -> allows(version.change(), view, Verdict.REFUSED))
              .filter(version -> version.fromTs() <= doneTs)
              .toList();
      require(!reasons.isEmpty(), () -> view + " was refused without a reason: " + error);
      if (view == View.LOG_RESTORE) {
        LogRefusal refusal = new LogRefusal(afterTs, upToTs, error);
        require(
            reasons.stream()
                .filter(version -> keys.contains(version.key()))
                .anyMatch(version -> refusal.isExplainedBy(version, history)),
            () -> "no change explains " + refusal);
      }
      reasons.stream()
          .filter(version -> keys.contains(version.key()))
          .filter(version -> version.doneTs() > afterTs && version.fromTs() <= upToTs)
          .min(Comparator.comparingLong(Version::fromTs))
          .ifPresent(first -> reportRefusal(first.change(), view));
    });
  }

  private static boolean allows(Change change, View view, Verdict verdict) {
    return PairTable.verdict(new PairTable.Pair(change, view)) == verdict;
  }

  /** Returns the changes that began after {@code afterTs} and had ended by {@code upToTs}. */
  private Stream<Version> versionsIn(List<String> keys, long afterTs, long upToTs) {
    return keys.stream()
        .flatMap(key -> history.versions(key).tailMap(afterTs, false).values().stream())
        .filter(version -> version.doneTs() <= upToTs);
  }

  private static void require(boolean condition, Supplier<String> message) {
    if (!condition) {
      throw new AssertionError(message.get());
    }
  }
}
