package io.rutile.verify.txn;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One random transaction: some reads, usually followed by optimistic, pessimistic or pipelined
 * writes.
 */
final class TxnRun {
  /**
   * A mutation of one key.
   *
   * @param value empty if the operation has none
   */
  record Change(String key, Op op, Optional<String> value) {
    ByteString keyBytes() {
      return ByteString.copyFromUtf8(key);
    }
  }

  private static final int LONG_VALUE_BYTES = 300;

  final TxnSim sim;
  final Session session;
  final LockResolver resolver;
  final long startTs;
  final long lockTtlMillis;

  /** Pessimistically locked keys, each with the timestamp up to which its lock saw all commits. */
  final Map<String, Long> lockedAt = new HashMap<>();

  /**
   * Keys locked in force-lock mode. A delayed duplicate could lock them again at another version,
   * so their prewrite must specify the expected for_update_ts.
   */
  final Set<String> forced = new HashSet<>();

  /** Keys with a shared lock. */
  final Set<String> shared = new HashSet<>();

  final List<Change> changes = new ArrayList<>();
  String primary = "";
  long forUpdateTs;

  TxnRun(TxnSim sim, Session session) {
    this.sim = sim;
    this.session = session;
    this.resolver = new LockResolver(sim, session);
    this.startTs = sim.oracle.next();
    this.lockTtlMillis = (long) sim.options.lockTtlMillis() + sim.random.nextInt(20);
    session.open(startTs);
    sim.history.recordBegin(startTs, lockTtlMillis);
    sim.tracer.onBegin(startTs);
  }

  CompletableFuture<Void> run() {
    CompletableFuture<Void> reads =
        sim.random.nextInt(3) == 0
            ? CompletableFuture.completedFuture(null)
            : new TxnReader(sim, session, startTs).read();
    int kind = sim.random.nextInt(10);
    return switch (kind) {
      case 0, 1 -> reads;
      case 2 -> reads.thenCompose(done -> new PipelinedWrites(this).run());
      case 3, 4, 5, 6 -> reads.thenCompose(done -> optimistic());
      default -> reads.thenCompose(done -> pessimistic());
    };
  }

  private CompletableFuture<Void> optimistic() {
    plan(false);
    return new Committer(this).run();
  }

  private CompletableFuture<Void> pessimistic() {
    plan(true);
    sim.pessimistic++;
    return new PessimisticLocks(this).run().thenCompose(done -> new Committer(this).run());
  }

  private void plan(boolean pessimistic) {
    Set<String> keys = new HashSet<>();
    for (int i = 1 + sim.random.nextInt(4); i > 0; i--) {
      String key = sim.key(sim.random.nextInt(sim.options.keys()));
      if (keys.add(key)) {
        changes.add(change(key, pessimistic || changes.isEmpty()));
      }
    }
    primary = changes.getFirst().key();
  }

  private Change change(String key, boolean mustLock) {
    int roll = sim.random.nextInt(20);
    Op op =
        roll < 12
            ? Op.Put
            : roll < 15
                ? Op.Del
                : roll < 17 ? Op.Insert : roll < 19 || mustLock ? Op.Lock : Op.CheckNotExists;
    boolean hasValue = op == Op.Put || op == Op.Insert;
    return new Change(key, op, hasValue ? Optional.of(newValue(key)) : Optional.empty());
  }

  String newValue(String key) {
    String value = startTs + key + sim.random.nextInt(10);
    return sim.random.nextInt(4) == 0 ? value + "-".repeat(LONG_VALUE_BYTES) : value;
  }

  /** The start_ts of the transaction that wrote a value. */
  static long writer(String value) {
    return Long.parseLong(value.substring(0, value.indexOf('k')));
  }

  /**
   * Whether the transaction's locks must still exist: their TTL has not expired, and none can have
   * been lost.
   */
  boolean mustStillHoldLocks() {
    return !sim.options.pipelinedLocks()
        && TimeStamp.physicalMillis(sim.oracle.next())
            <= TimeStamp.physicalMillis(startTs) + lockTtlMillis;
  }

  /** Records in the history what the transaction will write if it commits. */
  void recordIntent() {
    Map<String, Optional<String>> writes = new LinkedHashMap<>();
    Map<String, Long> guards = new HashMap<>();
    Set<String> absent = new HashSet<>();
    Set<String> written = new HashSet<>();
    for (Change change : changes) {
      if (change.op() != Op.CheckNotExists) {
        written.add(change.key());
        guards.put(change.key(), lockedAt.getOrDefault(change.key(), startTs));
      }
      if (change.op() != Op.CheckNotExists && change.op() != Op.Lock) {
        writes.put(change.key(), change.value());
      }
      boolean checked = change.op() == Op.Insert || change.op() == Op.CheckNotExists;
      if (checked && !lockedAt.containsKey(change.key())) {
        absent.add(change.key());
      }
    }
    TxnHistory.Intent intent = new TxnHistory.Intent(startTs, writes, guards, absent, written);
    sim.history.recordIntent(intent);
    sim.tracer.onIntent(intent);
  }

  /**
   * Resolves the locks that the errors report.
   *
   * @return null if any error is not a lock error, in which case the transaction has failed
   */
  @Nullable CompletableFuture<Void> resolve(List<KeyError> errors) {
    List<LockInfo> locks = new ArrayList<>();
    for (KeyError error : errors) {
      if (!error.hasLocked()) {
        return null;
      }
      locks.add(error.getLocked());
    }
    long caller = sim.random.nextBoolean() ? startTs : 0;
    return session
        .forAll(
            locks,
            lock -> resolver.resolve(lock, caller, sim.oracle.next()).thenApply(outcome -> null))
        .thenCompose(done -> session.pause());
  }

  /** Sometimes sleeps beyond the lock TTL, so that other clients consider this one dead. */
  CompletableFuture<Void> maybeStall() {
    return sim.random.nextInt(100) < sim.options.slowPercent()
        ? session.sleep((lockTtlMillis + sim.random.nextInt(200)) * SimOptions.MILLI)
        : CompletableFuture.completedFuture(null);
  }

  static <T> CompletableFuture<T> giveUp(String reason) {
    return CompletableFuture.failedFuture(new TxnAbandoned(reason));
  }
}
