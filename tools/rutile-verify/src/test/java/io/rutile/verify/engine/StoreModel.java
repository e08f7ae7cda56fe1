package io.rutile.verify.engine;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.Op;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What a store holds, in plain maps. Nothing is ever collected. */
final class StoreModel {
  static final long START_MILLIS = 1_700_000_000_000L;
  static final String LOCKED = "locked";

  /** A committed Put, or a Delete if the value is null. */
  record Version(long startTs, @Nullable String value) {}

  /** A prewritten mutation. */
  record Intent(long startTs, Op op, String value) {}

  /** By key and commit_ts. */
  final TreeMap<String, TreeMap<Long, Version>> rows = new TreeMap<>();

  final TreeMap<String, Intent> locks = new TreeMap<>();
  final TreeMap<String, String> raw = new TreeMap<>();
  private long now = TimeStamp.compose(START_MILLIS, 0);
  private long safePoint = now;

  long now() {
    return now;
  }

  long nextTs() {
    return ++now;
  }

  long safePoint() {
    return safePoint;
  }

  /** Advances the safe point towards {@code wanted}, but not past a lock. */
  void advanceSafePoint(long wanted) {
    long oldestLock = locks.values().stream().mapToLong(Intent::startTs).min().orElse(wanted + 1);
    safePoint = Math.max(safePoint, Math.min(wanted, oldestLock - 1));
  }

  TreeMap<Long, Version> versions(String key) {
    return rows.computeIfAbsent(key, absent -> new TreeMap<>());
  }

  void commit(String key, long commitTs) {
    Intent intent = locks.remove(key);
    if (intent.op() != Op.Lock) {
      String value = intent.op() == Op.Put ? intent.value() : null;
      versions(key).put(commitTs, new Version(intent.startTs(), value));
    }
  }

  /** The value, {@link #LOCKED}, or null if there is none. */
  @Nullable String read(String key, long readTs) {
    Intent intent = locks.get(key);
    if (intent != null && intent.op() != Op.Lock && intent.startTs() <= readTs) {
      return LOCKED;
    }
    Map.Entry<Long, Version> newest = versions(key).floorEntry(readTs);
    return newest == null ? null : newest.getValue().value();
  }

  void deleteRange(String start, String end) {
    rows.subMap(start, end).clear();
    locks.subMap(start, end).clear();
  }
}
