package io.rutile.verify.pairs;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reference model: every change of every key, as recorded by the client that made it. A client
 * that lost the response to its commit gets the commit ts from the primary key. Values are never
 * read from the cluster, except after unsafe recovery, when a read determines which of a key's
 * earlier values has survived.
 *
 * <p>The changes of one key must not overlap in time, unless all of them are commits.
 */
public final class History {
  /**
   * A GC run that dropped versions up to a safe point.
   *
   * @param ranAtTs a timestamp taken when GC ran
   */
  private record GcRun(long safePoint, long ranAtTs) {}

  private final Map<String, NavigableMap<Long, Version>> keys = new TreeMap<>();
  private final Map<String, NavigableSet<Long>> sharedLocks = new HashMap<>();
  private final Set<Long> abandonedCommits = new HashSet<>();
  private final List<GcRun> gcRuns = new ArrayList<>();

  public void add(Version version) {
    keys.computeIfAbsent(version.key(), _ -> new TreeMap<>()).put(version.fromTs(), version);
  }

  /** Adds a change that took effect at some time between two timestamps. */
  public void add(Change change, long fromTs, long doneTs, Map<String, Optional<String>> writes) {
    writes.forEach(
        (key, value) -> add(new Version(key, change, fromTs, doneTs, value, Version.Expiry.NEVER)));
  }

  /** Records the commit of a shared lock, which must not change any value. */
  public void addSharedLock(String key, long commitTs) {
    sharedLocks.computeIfAbsent(key, _ -> new TreeSet<>()).add(commitTs);
  }

  /** Records that a commit still has locks when a range deletion of all its keys begins. */
  public void addAbandonedCommit(long commitTs) {
    abandonedCommits.add(commitTs);
  }

  /** Records a GC run that dropped versions, which must not change any visible value. */
  public void addGcRun(long safePoint, long ranAtTs) {
    gcRuns.add(new GcRun(safePoint, ranAtTs));
  }

  /** The versions of a key, by {@link Version#fromTs}. */
  public NavigableMap<Long, Version> versions(String key) {
    return keys.getOrDefault(key, Collections.emptyNavigableMap());
  }

  public Stream<Version> versions() {
    return keys.values().stream().flatMap(versions -> versions.values().stream());
  }

  /** The last change of a key that began at or before a timestamp. */
  public @Nullable Version versionAt(String key, long timestamp) {
    Map.Entry<Long, Version> newest = versions(key).floorEntry(timestamp);
    return newest == null ? null : newest.getValue();
  }

  public Optional<String> valueAt(String key, long timestamp) {
    Version version = versionAt(key, timestamp);
    return version == null ? Optional.empty() : version.value();
  }

  /** The commits in {@code (afterTs, upToTs]} that a stream must carry, oldest first. */
  public List<Version> commits(long afterTs, long upToTs) {
    return versions()
        .filter(version -> version.fromTs() > afterTs && version.fromTs() <= upToTs)
        .filter(this::isStreamed)
        .sorted(Comparator.comparingLong(Version::fromTs))
        .toList();
  }

  /**
   * Whether a change stream must carry the version. A flashback may skip a key that already has the
   * old value.
   */
  boolean isStreamed(Version version) {
    return version.change() == Change.FLASHBACK ? changesValue(version) : version.isCommit();
  }

  boolean changesValue(Version version) {
    return !version.value().equals(valueAt(version.key(), version.fromTs() - 1));
  }

  /** The first change that may have removed a version from the cluster. */
  public Optional<Version> findErasingChange(Version version) {
    return versions(version.key()).tailMap(version.fromTs(), false).values().stream()
        .filter(later -> later.change().erases())
        .findFirst();
  }

  /**
   * Whether a range deletion that began by {@code byTs} may have erased the primary of a version's
   * transaction, whose other keys are then rolled back.
   */
  boolean mayBeRolledBack(Version version, long byTs) {
    return abandonedCommits.contains(version.fromTs())
        && findErasingChange(version).filter(eraser -> eraser.fromTs() <= byTs).isPresent();
  }

  /**
   * Returns the values that a read may return. There is more than one only around a raw or bulk
   * change, or an expiry.
   */
  Set<Optional<String>> possibleValues(String key, Observation observation) {
    Set<Optional<String>> values = new LinkedHashSet<>();
    for (Version version : versions(key).descendingMap().values()) {
      if (version.fromTs()
          <= (version.isRetroactive() ? observation.doneTs() : observation.readTs())) {
        if (observation.fromMillis() <= version.expiry().latest()) {
          values.add(version.value());
        }
        if (observation.doneMillis() >= version.expiry().earliest()) {
          values.add(Optional.empty());
        }
        if (version.doneTs() <= observation.readTs()
            && !mayBeRolledBack(version, observation.doneTs())) {
          return values;
        }
      }
    }
    values.add(Optional.empty());
    return values;
  }

  boolean isRaw(String key) {
    return versions(key).values().stream()
        .anyMatch(version -> version.change().kind() == Change.Kind.RAW);
  }

  boolean hasSharedLock(String key, long afterTs, long upToTs) {
    Long commitTs = sharedLocks.getOrDefault(key, Collections.emptyNavigableSet()).floor(upToTs);
    return commitTs != null && commitTs > afterTs;
  }

  /**
   * Whether GC had run by {@code byTs} with a safe point that allowed it to remove a version of the
   * key.
   */
  boolean wasCollected(String key, long byTs) {
    for (GcRun run : gcRuns.reversed()) {
      if (run.ranAtTs() <= byTs) {
        Long newest = versions(key).floorKey(run.safePoint());
        return newest != null && versions(key).lowerKey(newest) != null;
      }
    }
    return false;
  }
}
