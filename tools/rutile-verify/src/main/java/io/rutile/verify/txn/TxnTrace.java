package io.rutile.verify.txn;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.region.Modify;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import io.rutile.verify.trace.Trace;
import io.rutile.verify.trace.Trace.Time;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Translates a run of {@link TxnSim} into the actions of {@code specs/Percolator.tla}, by decoding
 * each applied write into its effect on the keys. Shared locks change no value, so their keys are
 * left out of a transaction's plan.
 */
final class TxnTrace {
  /** Identifies a record in the write CF. */
  private record Version(String key, long timestamp) {}

  /** A transaction's planned writes, as far as they are known. */
  private static final class Plan {
    private final Set<String> keys = new TreeSet<>();
    private final Set<String> kinds = new TreeSet<>(Set.of("plain"));
    private final Set<String> puts = new TreeSet<>();
    private final Set<String> deletes = new TreeSet<>();
    private final Set<String> shared = new HashSet<>();

    /**
     * Keys that the transaction has locked exclusively. A key stays in the plan even if that lock
     * is lost and the transaction then takes a shared lock on it.
     */
    private final Set<String> exclusivelyLocked = new HashSet<>();

    /** The primary key, or empty while it is not known. */
    private final Set<String> primary = new TreeSet<>();

    private boolean keysFinal;
  }

  /** The changes that one write batch makes to a key. */
  private static final class KeyChange {
    private boolean lockChanged;
    private @Nullable LockRecord lock;
    private final Map<Long, Write> writes = new TreeMap<>();

    private Map<Long, Write> commits() {
      Map<Long, Write> commits = new TreeMap<>(writes);
      commits.values().removeIf(write -> write.type() == WriteType.ROLLBACK);
      return commits;
    }
  }

  private final @Nullable Trace trace;
  private final SimOracle oracle;
  private final Map<Long, Plan> plans = new HashMap<>();
  private final Map<String, Lock> locks = new HashMap<>();
  private final Map<Version, Write> records = new HashMap<>();
  private final Map<Long, Long> maxTs = new HashMap<>();
  private long lastTracedTs;

  /**
   * @param trace the trace to append to, or null to disable tracing
   */
  TxnTrace(@Nullable Trace trace, SimOracle oracle) {
    this.trace = trace;
    this.oracle = oracle;
  }

  private void step(String op, Object... fields) {
    if (trace == null) {
      return;
    }
    if (oracle.last() > lastTracedTs) {
      lastTracedTs = oracle.last();
      trace.step("draw", "ts", new Time(lastTracedTs));
    }
    trace.step(op, fields);
  }

  // Client events.

  /**
   * Records the start of a transaction. The plan's sets are serialized at the end of the run, so
   * they may still grow.
   */
  void onBegin(long startTs) {
    Plan plan = plan(startTs);
    step(
        "begin",
        "txn",
        new Time(startTs),
        "keys",
        plan.keys,
        "kinds",
        plan.kinds,
        "puts",
        plan.puts,
        "deletes",
        plan.deletes,
        "primary",
        plan.primary);
  }

  /** Sets the final set of writes that the transaction will commit. */
  void onIntent(TxnHistory.Intent intent) {
    Plan plan = plan(intent.startTs());
    plan.keysFinal = true;
    plan.keys.clear();
    plan.keys.addAll(intent.written());
    plan.keys.removeAll(plan.shared);
    intent
        .writes()
        .forEach((key, value) -> (value.isPresent() ? plan.puts : plan.deletes).add(key));
  }

  /**
   * Records that the client aborts its transaction.
   *
   * @param failedKeys keys whose prewrite failed, and which will never be locked
   */
  void onAbort(long startTs, List<ByteString> failedKeys) {
    Set<String> keys = new TreeSet<>();
    failedKeys.forEach(key -> keys.add(key.toStringUtf8()));
    step("quit", "txn", new Time(startTs), "refused", keys);
  }

  void onAcknowledged(long startTs, long commitTs) {
    step("told", "txn", new Time(startTs), "ts", new Time(commitTs));
  }

  /**
   * Records a completed read.
   *
   * @param writer the start_ts of the transaction that wrote the value, or 0 if none was found
   */
  void onRead(SimRegion region, String key, long timestamp, long writer) {
    if (trace == null) {
      return;
    }
    traceMaxTs(region);
    step("read", "key", key, "ts", new Time(timestamp), "txn", new Time(writer));
  }

  // Leader events.

  /** Records that a region has lost its leader, and with it the in-memory state. */
  void onLeaderLost(SimRegion region) {
    maxTs.remove(region.id);
    step("leaderless", "keys", region.keys());
  }

  void onMaxTsSynced(SimRegion region) {
    traceMaxTs(region);
    step("sync", "keys", region.keys(), "ts", new Time(maxTs.getOrDefault(region.id, 0L)));
  }

  private void traceMaxTs(SimRegion region) {
    SimStore leader = region.leader();
    long currentMaxTs = leader == null ? 0 : leader.storage().concurrency().maxTs();
    if (currentMaxTs > maxTs.getOrDefault(region.id, 0L)) {
      maxTs.put(region.id, currentMaxTs);
      step("raise", "keys", region.keys(), "ts", new Time(currentMaxTs));
    }
  }

  // Writes.

  /**
   * Records that the leader is about to replicate a write, whose memory locks are now published. A
   * pessimistic lock counts as acquired already, because pipelined locking acknowledges it now.
   */
  void onProposed(SimRegion region, WriteBatchData data) {
    if (trace == null) {
      return;
    }
    traceMaxTs(region);
    changes(data)
        .forEach((key, change) -> {
          if (change.lock instanceof Lock lock && lock.useAsyncCommit() && isNew(key, lock)) {
            publish(key, lock.startTs(), "async", lock.minCommitTs());
          }
          if (data.flags().onePc()) {
            change.commits().forEach((ts, write) -> publish(key, write.startTs(), "one", ts));
          }
          if (change.lock instanceof Lock lock && isAcquisition(key, lock)) {
            traceLockChange(key, locks.get(key), lock);
          }
        });
  }

  private void publish(String key, long startTs, String kind, long minCommitTs) {
    addKeyToPlan(startTs, key);
    plan(startTs).kinds.add(kind);
    step(
        "publish",
        "key",
        key,
        "txn",
        new Time(startTs),
        "kind",
        kind,
        "min",
        new Time(minCommitTs));
  }

  /**
   * Records that a proposed write will never be applied. Its memory locks go when {@linkplain
   * #onLeaderLost the leader does}.
   */
  void onProposalLost(WriteBatchData data) {
    if (trace == null) {
      return;
    }
    changes(data)
        .forEach((key, change) -> {
          if (change.lock instanceof Lock lock && isAcquisition(key, lock)) {
            traceLockChange(key, lock, locks.get(key));
          }
        });
  }

  void onApplied(WriteBatchData data) {
    if (trace == null) {
      return;
    }
    Map<String, KeyChange> changes = changes(data);
    if (data.flags().onePc()) {
      Set<Long> owners = new TreeSet<>();
      changes
          .values()
          .forEach(change -> change.commits().values().forEach(w -> owners.add(w.startTs())));
      owners.forEach(startTs -> step("one", "txn", new Time(startTs)));
      changes.forEach(this::updateState);
      return;
    }
    List<String> keys = new ArrayList<>(changes.keySet());
    keys.sort(Comparator.comparing(key -> !isPrimary(key)));
    for (String key : keys) {
      KeyChange change = changeFor(changes, key);
      traceWrites(key, change);
      updateState(key, change);
    }
  }

  /**
   * Whether the key is its transaction's primary. The primary decides the outcome, so it is traced
   * first.
   */
  private boolean isPrimary(String key) {
    return locks.get(key) instanceof Lock lock && plan(lock.startTs()).primary.contains(key);
  }

  private void traceWrites(String key, KeyChange change) {
    Lock before = locks.get(key);
    boolean lockReleased = false;
    for (Map.Entry<Long, Write> entry : change.writes.entrySet()) {
      Write write = entry.getValue();
      Write old = records.get(new Version(key, entry.getKey()));
      long startTs = write.startTs();
      boolean isRollback = write.type() == WriteType.ROLLBACK;
      boolean ownsLock = before != null && before.startTs() == startTs;
      if (isRollback && (write.isProtectedRollback() || ownsLock) && !isShared(startTs, key)) {
        traceRollback(key, startTs, write.isProtectedRollback());
        lockReleased |= ownsLock;
      } else if (!isRollback && (old == null || old.startTs() != startTs) && ownsLock) {
        step("commit", "key", key, "txn", new Time(startTs), "ts", new Time(entry.getKey()));
        lockReleased = true;
      }
      if (write.hasOverlappedRollback() && (old == null || !old.hasOverlappedRollback())) {
        traceRollback(key, entry.getKey(), true);
        lockReleased |= before != null && before.startTs() == entry.getKey();
      }
    }
    if (change.lockChanged && !lockReleased) {
      traceLockChange(key, before, change.lock instanceof Lock lock ? lock : null);
    }
  }

  private void traceLockChange(String key, @Nullable Lock before, @Nullable Lock after) {
    if (after == null) {
      if (before != null) {
        String op = before.isPessimistic() ? "lose" : "undo";
        step(op, "key", key, "txn", new Time(before.startTs()), "stays", false);
      }
      return;
    }
    addKeyToPlan(after.startTs(), key);
    Plan plan = plan(after.startTs());
    plan.exclusivelyLocked.add(key);
    plan.primary.clear();
    plan.primary.add(new String(after.primary(), StandardCharsets.UTF_8));
    Time txn = new Time(after.startTs());
    Time min = new Time(after.minCommitTs());
    if (after.isPessimistic()) {
      step("acquire", "key", key, "txn", txn, "ts", new Time(after.forUpdateTs()));
    } else if (isNew(key, after)) {
      step(after.useAsyncCommit() ? "apply" : "prewrite", "key", key, "txn", txn, "min", min);
    } else if (before != null && after.minCommitTs() > before.minCommitTs()) {
      step("push", "txn", txn, "min", min);
    }
  }

  private void traceRollback(String key, long startTs, boolean isProtected) {
    addKeyToPlan(startTs, key);
    if (!plan(startTs).keys.contains(key)) {
      return; // An existence check takes no lock.
    }
    step("undo", "key", key, "txn", new Time(startTs), "stays", isProtected);
  }

  /** Whether the prewrite lock is new on this key. */
  private boolean isNew(String key, Lock lock) {
    Lock before = locks.get(key);
    return before == null || before.startTs() != lock.startTs() || before.isPessimistic();
  }

  /** Whether the lock is pessimistic, and either new on this key or at a later for_update_ts. */
  private boolean isAcquisition(String key, Lock lock) {
    Lock before = locks.get(key);
    return lock.isPessimistic() && (before == null || before.forUpdateTs() < lock.forUpdateTs());
  }

  private boolean isShared(long startTs, String key) {
    return plan(startTs).shared.contains(key);
  }

  private void addKeyToPlan(long startTs, String key) {
    Plan plan = plan(startTs);
    if (!plan.keysFinal) {
      plan.keys.add(key);
    }
  }

  private Plan plan(long startTs) {
    return plans.computeIfAbsent(startTs, start -> new Plan());
  }

  private void updateState(String key, KeyChange change) {
    if (change.lock instanceof Lock lock) {
      locks.put(key, lock);
    } else if (change.lockChanged) {
      locks.remove(key);
    }
    change.writes.forEach((timestamp, write) -> records.put(new Version(key, timestamp), write));
    if (change.lock instanceof SharedLocks sharedLocks) {
      for (Lock holder : sharedLocks.members()) {
        Plan plan = plan(holder.startTs());
        if (!plan.exclusivelyLocked.contains(key)) {
          plan.shared.add(key);
          plan.keys.remove(key);
        }
      }
    }
  }

  private static Map<String, KeyChange> changes(WriteBatchData data) {
    Map<String, KeyChange> changes = new TreeMap<>();
    for (Modify modify : data.modifies()) {
      if (modify instanceof Modify.Put put && put.cf() == Cf.LOCK) {
        KeyChange change = changeFor(changes, Records.rawKey(put.key()));
        change.lockChanged = true;
        change.lock = LockCodec.decode(put.value());
      } else if (modify instanceof Modify.Delete delete && delete.cf() == Cf.LOCK) {
        KeyChange change = changeFor(changes, Records.rawKey(delete.key()));
        change.lockChanged = true;
        change.lock = null;
      } else if (modify instanceof Modify.Put put && put.cf() == Cf.WRITE) {
        changeFor(changes, Records.rawKey(KeyCodec.truncateTimestamp(put.key())))
            .writes
            .put(KeyCodec.timestamp(put.key()), WriteCodec.decode(put.value()));
      }
    }
    return changes;
  }

  private static KeyChange changeFor(Map<String, KeyChange> changes, String key) {
    return changes.computeIfAbsent(key, name -> new KeyChange());
  }
}
