package io.rutile.verify.engine;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.verify.engine.KeySpace.KeyRun;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The reference model of a store, in plain maps. It never removes garbage. */
final class StoreModel {
  private static final long START_MILLIS = 1_700_000_000_000L;

  /** A committed Put, or a Delete if the value is null. */
  record Version(long startTs, @Nullable String value) {}

  /** A transaction's lock on a key. */
  record ModelLock(
      long startTs, Op op, @Nullable String value, String primary, long minCommitTs, Mode mode) {
    enum Mode {
      PLAIN,
      ASYNC_COMMIT,
      PIPELINED
    }

    boolean isPessimistic() {
      return op == Op.PessimisticLock || op == Op.SharedPessimisticLock;
    }

    boolean isShared() {
      return op == Op.SharedLock || op == Op.SharedPessimisticLock;
    }

    boolean changesValue() {
      return op == Op.Put || op == Op.Del;
    }

    ModelLock withMinCommitTs(long timestamp) {
      return new ModelLock(startTs, op, value, primary, timestamp, mode);
    }
  }

  /**
   * A finished transaction and the keys on which it left records. {@code commitTs} is 0 if it
   * rolled back.
   */
  record Outcome(long startTs, long commitTs, List<String> keys) {}

  /** A raw value, which never expires if {@code expireSeconds} is 0. */
  record RawEntry(String value, long expireSeconds) {}

  /** The committed versions, by key and commit_ts. */
  final TreeMap<String, TreeMap<Long, Version>> rows = new TreeMap<>();

  /** Keys whose shared lock accepts no new holders. */
  final Set<String> closedSharedLocks = new HashSet<>();

  final List<Outcome> outcomes = new ArrayList<>();
  final TreeMap<String, RawEntry> raw = new TreeMap<>();

  /** The locks, by key and start_ts. Only shared locks have several holders. */
  private final TreeMap<String, TreeMap<Long, ModelLock>> locks = new TreeMap<>();

  /** The timestamp of each key's newest record, Lock and Rollback records included. */
  private final TreeMap<String, Long> newestRecords = new TreeMap<>();

  long wallMillis = START_MILLIS;
  private long now = TimeStamp.compose(START_MILLIS, 0);
  private long safePoint = now;

  long now() {
    return now;
  }

  long nextTs() {
    return allocate(1);
  }

  long allocate(int count) {
    now += count;
    return now;
  }

  long safePoint() {
    return safePoint;
  }

  /** Advances the safe point towards {@code target}, but not past a lock. */
  void advanceSafePoint(long target) {
    List<Long> open = openTransactions();
    long limit = open.isEmpty() ? target : open.getFirst() - 1;
    safePoint = Math.max(safePoint, Math.min(target, limit));
    outcomes.removeIf(outcome -> outcome.startTs() <= safePoint);
  }

  TreeMap<Long, Version> versions(String key) {
    return rows.computeIfAbsent(key, absent -> new TreeMap<>());
  }

  void addVersion(String key, long commitTs, Version version) {
    versions(key).put(commitTs, version);
    addRecord(key, commitTs);
  }

  void addRecord(String key, long timestamp) {
    newestRecords.merge(key, timestamp, Math::max);
  }

  /** Returns the timestamp of the key's newest record, or 0 if it has none. */
  long newestRecordTs(String key) {
    return newestRecords.getOrDefault(key, 0L);
  }

  /** The committed value, ignoring locks. */
  @Nullable String valueAt(String key, long readTs) {
    Map.Entry<Long, Version> newest = versions(key).floorEntry(readTs);
    return newest == null ? null : newest.getValue().value();
  }

  @Nullable String value(String key) {
    return valueAt(key, now);
  }

  TreeMap<Long, ModelLock> locks(String key) {
    return locks.computeIfAbsent(key, absent -> new TreeMap<>());
  }

  /** The lock that will change the key's value, if there is one. */
  @Nullable ModelLock pendingChange(String key) {
    Map.Entry<Long, ModelLock> lock = locks(key).firstEntry();
    return lock != null && lock.getValue().changesValue() ? lock.getValue() : null;
  }

  void lock(String key, ModelLock lock) {
    locks(key).put(lock.startTs(), lock);
  }

  ModelLock unlock(String key, long startTs) {
    ModelLock lock = locks(key).remove(startTs);
    if (locks(key).isEmpty()) {
      closedSharedLocks.remove(key);
    }
    return lock;
  }

  /** The start_ts of every transaction that holds a lock, oldest first. */
  List<Long> openTransactions() {
    TreeSet<Long> open = new TreeSet<>();
    locks.values().forEach(holders -> open.addAll(holders.keySet()));
    return List.copyOf(open);
  }

  List<String> keysOf(long startTs) {
    return locks.keySet().stream().filter(key -> locks.get(key).containsKey(startTs)).toList();
  }

  /** Commits a transaction's locks on these keys, or rolls them back if {@code commitTs} is 0. */
  void finish(long startTs, long commitTs, List<String> keys) {
    List<String> recorded = new ArrayList<>();
    for (String key : keys) {
      ModelLock lock = unlock(key, startTs);
      if (commitTs != 0 && lock.isPessimistic()) {
        continue;
      }
      recorded.add(key);
      addRecord(key, commitTs == 0 ? startTs : commitTs);
      if (commitTs != 0 && lock.changesValue()) {
        versions(key).put(commitTs, new Version(startTs, lock.value()));
      }
    }
    if (!recorded.isEmpty()) {
      outcomes.add(new Outcome(startTs, commitTs, recorded));
    }
  }

  void deleteRange(KeyRun run) {
    rows.subMap(run.start(), run.end()).clear();
    locks.subMap(run.start(), run.end()).clear();
    newestRecords.subMap(run.start(), run.end()).clear();
    closedSharedLocks.removeIf(run::contains);
    outcomes.removeIf(outcome -> outcome.keys().stream().anyMatch(run::contains));
  }

  long wallSeconds() {
    return TimeUnit.MILLISECONDS.toSeconds(wallMillis);
  }

  /** Returns the RawKV value, or null if the key is absent or has expired. */
  @Nullable String rawValue(String key) {
    RawEntry entry = raw.get(key);
    return entry == null || (entry.expireSeconds() != 0 && entry.expireSeconds() <= wallSeconds())
        ? null
        : entry.value();
  }

  void putRaw(String key, String value, long ttlSeconds) {
    raw.put(key, new RawEntry(value, ttlSeconds == 0 ? 0 : wallSeconds() + ttlSeconds));
  }
}
