package io.rutile.verify.txn;

import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.Action;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.region.Modify;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import io.rutile.verify.check.Operation;
import io.rutile.verify.check.TimestampReplayChecker;
import io.rutile.verify.check.Transaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records what clients observed and what regions applied. The applied commit records are the ground
 * truth, and {@link #check} compares everything else with them.
 */
final class TxnHistory {
  /**
   * What a transaction is about to commit.
   *
   * @param writes new values, empty for a deletion
   * @param guards the transaction's locked or written keys, each with the timestamp after which no
   *     other transaction may have written it
   * @param absent keys that must not have existed
   * @param written every key that gets a commit record
   */
  record Intent(
      long startTs,
      Map<String, Optional<String>> writes,
      Map<String, Long> guards,
      Set<String> absent,
      Set<String> written) {}

  private record Acknowledgement(long commitTs, long atNanos) {}

  private record Version(String key, long timestamp) {}

  private final SimOracle oracle;
  private final Map<Long, Intent> intents = new HashMap<>();
  private final Map<Long, Long> minTtlMillis = new HashMap<>();
  private final Map<Long, Long> committed = new HashMap<>();
  private final Map<Long, Set<String>> committedKeys = new HashMap<>();
  private final Map<Long, Acknowledgement> acknowledged = new HashMap<>();
  private final Map<Long, Long> outcomes = new HashMap<>();
  private final Map<Version, Write> records = new HashMap<>();
  private final List<Transaction> reads = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private int overlaps;

  TxnHistory(SimOracle oracle) {
    this.oracle = oracle;
  }

  void violation(String text) {
    violations.add(text.replace('\n', ' '));
  }

  void recordIntent(Intent intent) {
    intents.put(intent.startTs(), intent);
  }

  /** Records the minimum TTL of a transaction's locks. */
  void recordBegin(long startTs, long ttlMillis) {
    minTtlMillis.put(startTs, ttlMillis);
  }

  void read(long timestamp, Map<String, Optional<String>> values) {
    reads.add(
        new Transaction(
            timestamp,
            0,
            Map.copyOf(values),
            Map.of(),
            oracle.allocatedAtNanos(timestamp),
            Operation.OPEN));
  }

  void acknowledge(long startTs, long commitTs, long nowNanos) {
    acknowledged.put(startTs, new Acknowledgement(commitTs, nowNanos));
    recordOutcome(startTs, commitTs);
  }

  /**
   * Records a reported outcome: the commit ts, or 0 for a rollback. A transaction's outcome must
   * never change.
   */
  void recordOutcome(long startTs, long commitTs) {
    Long before = outcomes.putIfAbsent(startTs, commitTs);
    if (before != null && before != commitTs) {
      violation(startTs + " was committed at " + before + " and then at " + commitTs);
    }
  }

  /** Checks and records the outcome that CheckTxnStatus reported. */
  void onStatus(LockInfo lock, CheckTxnStatusRequest request, CheckTxnStatusResponse status) {
    long startTs = request.getLockTs();
    boolean expiry =
        status.getAction() == Action.TTLExpireRollback
            || status.getAction() == Action.TTLExpirePessimisticRollback;
    long ttl = minTtlMillis.getOrDefault(startTs, 0L);
    long current = request.getCurrentTs();
    if (expiry
        && !TimeStamp.isMax(current)
        && TimeStamp.physicalMillis(startTs) + ttl >= TimeStamp.physicalMillis(current)) {
      violation(startTs + " was rolled back before its TTL expired: " + request);
    }
    boolean undecided =
        lock.getLockType() == Op.PessimisticLock
            && (status.getAction() == Action.TTLExpirePessimisticRollback
                || status.getAction() == Action.LockNotExistDoNothing);
    if (!undecided) {
      recordOutcome(startTs, status.getCommitVersion());
    }
  }

  // Applied writes.

  void onApplied(WriteBatchData data) {
    for (Modify modify : data.modifies()) {
      if (modify instanceof Modify.Put put && put.cf() == Cf.WRITE) {
        Version version =
            new Version(
                Records.rawKey(KeyCodec.truncateTimestamp(put.key())),
                KeyCodec.timestamp(put.key()));
        onApplied(version, WriteCodec.decode(put.value()));
      } else if (modify instanceof Modify.Delete delete && delete.cf() == Cf.WRITE) {
        records.remove(
            new Version(
                Records.rawKey(KeyCodec.truncateTimestamp(delete.key())),
                KeyCodec.timestamp(delete.key())));
      }
    }
  }

  private void onApplied(Version version, Write write) {
    Write before = records.put(version, write);
    if (write.hasOverlappedRollback()) {
      overlaps++;
    }
    if (write.type() == WriteType.ROLLBACK) {
      if (before != null && before.type() != WriteType.ROLLBACK) {
        violation("a rollback replaced a commit: " + version + " " + before);
      }
      return;
    }
    if (before != null && !mayReplace(before, write)) {
      violation(version + " was " + before + ", became " + write);
    }
    Long other = committed.put(write.startTs(), version.timestamp());
    if (other != null && other != version.timestamp()) {
      violation(write.startTs() + " is committed at " + other + " and " + version);
    }
    committedKeys.computeIfAbsent(write.startTs(), startTs -> new HashSet<>()).add(version.key());
  }

  /**
   * Whether a commit record may replace the existing record. It may overwrite a copy of itself or a
   * rollback, but must preserve a protected or overlapped rollback in its flag.
   */
  private static boolean mayReplace(Write before, Write write) {
    if (before.type() == WriteType.ROLLBACK) {
      return !before.isProtectedRollback() || write.hasOverlappedRollback();
    }
    return before.startTs() == write.startTs()
        && (!before.hasOverlappedRollback() || write.hasOverlappedRollback());
  }

  int committedTxns() {
    return committed.size();
  }

  int reads() {
    return reads.size();
  }

  /** The number of commit records with an overlapped rollback. */
  int overlaps() {
    return overlaps;
  }

  // Checks.

  /** Returns all violations. */
  List<String> check() {
    acknowledged.forEach(
        (startTs, acknowledgement) -> checkOutcome(startTs, acknowledgement.commitTs()));
    outcomes.forEach(this::checkOutcome);
    List<Transaction> history = new ArrayList<>(reads);
    committed.forEach((startTs, commitTs) -> {
      Transaction transaction = committedTxn(startTs, commitTs);
      if (transaction != null) {
        history.add(transaction);
      }
    });
    for (TimestampReplayChecker.Violation violation : TimestampReplayChecker.check(history)) {
      violation(violation.toString());
    }
    return violations;
  }

  private void checkOutcome(long startTs, long commitTs) {
    long actualCommitTs = committed.getOrDefault(startTs, 0L);
    Intent intent = intents.get(startTs);
    boolean wrote = intent != null && !intent.written().isEmpty();
    if (actualCommitTs != commitTs && (wrote || actualCommitTs != 0)) {
      violation(
          startTs
              + " was reported as committed at "
              + commitTs
              + ", but its commit ts is "
              + actualCommitTs);
    }
  }

  private @Nullable Transaction committedTxn(long startTs, long commitTs) {
    Intent intent = intents.get(startTs);
    Set<String> keys = committedKeys.getOrDefault(startTs, Set.of());
    if (intent == null || !intent.written().equals(keys)) {
      violation(startTs + "@" + commitTs + " committed " + keys + ", but its intent was " + intent);
      return null;
    }
    Map<String, Optional<String>> absent = new HashMap<>();
    intent.absent().forEach(key -> absent.put(key, Optional.empty()));
    Acknowledgement acknowledgement = acknowledged.get(startTs);
    return new Transaction(
        startTs,
        commitTs,
        absent,
        intent.writes(),
        intent.guards(),
        oracle.allocatedAtNanos(startTs),
        acknowledgement == null ? Operation.OPEN : acknowledgement.atNanos());
  }
}
