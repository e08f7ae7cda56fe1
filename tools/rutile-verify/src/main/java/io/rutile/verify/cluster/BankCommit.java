package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Commits one transaction as a client does: with 2PC, async commit, or 1PC while all keys are in
 * one region. The client sometimes pauses between requests, so that reads and leader changes
 * interleave, and sometimes crashes. Used once, by one client.
 */
final class BankCommit {
  enum Kind {
    TWO_PHASES,
    ASYNC,
    ONE_PHASE
  }

  /**
   * The transaction to commit.
   *
   * @param writes the values by key, empty for a deletion; the first key is the primary
   * @param untilNanos the client's deadline
   * @param injectFaults whether the client may pause and crash
   */
  record Plan(
      Kind kind,
      long startTs,
      Map<String, Optional<String>> writes,
      long untilNanos,
      boolean injectFaults) {}

  /** A simulated client crash. Other clients must resolve its transaction. */
  static final class ClientCrash extends RuntimeException {
    ClientCrash() {
      super("the client died", null, false, false);
    }
  }

  private static final long LOCK_TTL_MILLIS = 3_000;
  private static final long FINISH_NANOS = 40 * World.SECOND;
  private static final int CRASH_ONE_IN = 24;
  private static final int PAUSE_ONE_IN = 4;
  private static final long MAX_PAUSE_NANOS = 2 * World.SECOND;

  /** One in this many failed attempts makes the client assume that its keys were split. */
  private static final int ASSUME_SPLIT_ONE_IN = 3;

  /**
   * One in this many commits sets a max_commit_ts, at most {@link #MAX_COMMIT_TS_SLACK} above
   * {@link #commitTsLowerBound}.
   */
  private static final int MAX_COMMIT_TS_ONE_IN = 5;

  private static final int MAX_COMMIT_TS_SLACK = 2_000 << 18;

  private final World world;
  private final Fiber self;
  private final SplittableRandom random;
  private final TxnCalls calls;
  private final long startTs;
  private final Map<String, Optional<String>> writes;
  private final String primary;
  private final long untilNanos;
  private final boolean injectFaults;

  /** A lower bound for the commit ts, above every timestamp allocated before the commit began. */
  private final long commitTsLowerBound;

  private final long maxCommitTs;
  private final Consumer<PrewriteRequest.Builder> prewriteModifier;
  private final Kind plannedKind;
  private Kind kind;
  private long minCommitTs;
  private boolean maybeCommitted;
  private boolean triedOnePhase;

  BankCommit(World world, Fiber self, SplittableRandom random, Plan plan) {
    this(world, self, random, plan, _ -> {});
  }

  /**
   * @param prewriteModifier modifies each prewrite request before it is sent
   */
  BankCommit(
      World world,
      Fiber self,
      SplittableRandom random,
      Plan plan,
      Consumer<PrewriteRequest.Builder> prewriteModifier) {
    this.prewriteModifier = prewriteModifier;
    this.plannedKind = plan.kind();
    this.world = world;
    this.self = self;
    this.random = random;
    this.calls = new TxnCalls(world, self);
    this.kind = plan.kind();
    this.startTs = plan.startTs();
    this.writes = plan.writes();
    this.primary = writes.keySet().iterator().next();
    this.untilNanos = plan.untilNanos();
    this.injectFaults = plan.injectFaults();
    this.commitTsLowerBound = world.timestamp();
    this.minCommitTs = commitTsLowerBound;
    this.maxCommitTs =
        random.nextInt(MAX_COMMIT_TS_ONE_IN) == 0
            ? commitTsLowerBound + 1 + random.nextInt(MAX_COMMIT_TS_SLACK)
            : 0;
  }

  /** Whether the transaction may be committed, now or later, although the commit failed. */
  boolean maybeCommitted() {
    return maybeCommitted;
  }

  /** Whether the transaction has fallen back to another commit protocol. */
  boolean hasFallenBack() {
    return kind != plannedKind;
  }

  String primary() {
    return primary;
  }

  /**
   * Runs the protocol up to its commit point, and returns the commit ts.
   *
   * @throws TxnCalls.TimedOut on a timeout
   * @throws TxnCalls.TxnAborted if the transaction can no longer commit
   */
  long runToCommitPoint() {
    if (kind == Kind.ONE_PHASE) {
      long commitTs = tryOnePhaseCommit();
      if (commitTs != 0) {
        world.probes.hit("one-phase commit");
        return commitTs;
      }
    }
    boolean async = kind == Kind.ASYNC;
    prewriteAll();
    if (kind == Kind.ASYNC) {
      world.probes.hit("async commit");
      return minCommitTs;
    }
    if (async) {
      world.probes.hit("commit fell back to two phases");
    }
    return commitPrimary();
  }

  /** Runs only the prewrite phase. Fails as {@link #runToCommitPoint} does. */
  void prewriteAll() {
    for (String key : prewriteOrder()) {
      maybePauseOrCrash();
      prewrite(key);
    }
  }

  /** Returns the keys in prewrite order. The primary comes first unless the commit is async. */
  private List<String> prewriteOrder() {
    List<String> keys = new ArrayList<>(writes.keySet());
    if (kind == Kind.ASYNC && random.nextBoolean()) {
      Collections.reverse(keys);
    }
    return keys;
  }

  private void maybePauseOrCrash() {
    if (!injectFaults) {
      return;
    }
    if (random.nextInt(CRASH_ONE_IN) == 0) {
      world.probes.hit("client died");
      throw new ClientCrash();
    }
    if (random.nextInt(PAUSE_ONE_IN) == 0) {
      self.sleep(random.nextLong(MAX_PAUSE_NANOS));
    }
  }

  /**
   * Tries 1PC. Returns 0 if the keys turn out to span regions, or if the store falls back to locks.
   * An attempt without a response may have committed.
   */
  private long tryOnePhaseCommit() {
    maybePauseOrCrash();
    while (calls.inOneRegion(writes.keySet())) {
      maybeCommitted = true;
      triedOnePhase = true;
      PrewriteResponse response =
          calls.tryPrewrite(request(writes.keySet()).setTryOnePc(true).build(), untilNanos);
      if (response == null && random.nextInt(ASSUME_SPLIT_ONE_IN) == 0) {
        break;
      }
      if (response == null) {
        continue;
      }
      if (response.getErrorsCount() > 0) {
        calls.resolveConflict(response.getErrors(0), untilNanos);
        continue;
      }
      if (response.getOnePcCommitTs() == 0) {
        world.probes.hit("commit fell back to two phases");
        kind = Kind.TWO_PHASES;
      }
      return response.getOnePcCommitTs();
    }
    kind = random.nextBoolean() ? Kind.ASYNC : Kind.TWO_PHASES;
    return 0;
  }

  private void prewrite(String key) {
    maybeCommitted |= kind == Kind.ASYNC;
    while (true) {
      PrewriteRequest.Builder request = request(List.of(key));
      if (kind == Kind.ASYNC && key.equals(primary)) {
        writes.keySet().stream()
            .filter(other -> !other.equals(primary))
            .forEach(other -> request.addSecondaries(Latin1.toByteString(other)));
      }
      PrewriteResponse response = calls.prewrite(request.build(), untilNanos);
      if (response.getErrorsCount() > 0) {
        calls.resolveConflict(response.getErrors(0), untilNanos);
        continue;
      }
      if (kind == Kind.ASYNC && response.getMinCommitTs() == 0) {
        kind = Kind.TWO_PHASES;
      }
      minCommitTs = Math.max(minCommitTs, response.getMinCommitTs());
      return;
    }
  }

  private PrewriteRequest.Builder request(Iterable<String> keys) {
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .setPrimaryLock(Latin1.toByteString(primary))
            .setStartVersion(startTs)
            .setLockTtl(LOCK_TTL_MILLIS)
            .setTxnSize(writes.size());
    for (String key : keys) {
      Optional<String> value = writes.getOrDefault(key, Optional.empty());
      request.addMutations(
          Mutation.newBuilder()
              .setOp(value.isEmpty() ? Op.Del : Op.Put)
              .setKey(Latin1.toByteString(key))
              .setValue(value.map(Latin1::toByteString).orElse(ByteString.EMPTY)));
    }
    if (kind != Kind.TWO_PHASES) {
      request
          .setUseAsyncCommit(kind == Kind.ASYNC)
          .setMinCommitTs(commitTsLowerBound)
          .setMaxCommitTs(maxCommitTs);
    }
    prewriteModifier.accept(request);
    return request;
  }

  /**
   * Commits the primary in 2PC. An earlier 1PC attempt may have succeeded, which repeated prewrites
   * do not reveal, so it checks the primary's status first.
   */
  long commitPrimary() {
    maybePauseOrCrash();
    if (triedOnePhase) {
      long committed = calls.queryCommitTs(primary, startTs, untilNanos);
      if (committed != 0) {
        world.probes.hit("one-phase commit found committed");
        return committed;
      }
    }
    maybeCommitted = true;
    while (true) {
      long commitTs = world.timestamp();
      KeyError error = calls.commit(primary, startTs, commitTs, untilNanos);
      if (error == null) {
        return commitTs;
      }
      if (!error.hasCommitTsExpired()) {
        maybeCommitted = false;
        throw new TxnCalls.TxnAborted(error.toString());
      }
    }
  }

  /**
   * Commits the remaining keys of a committed transaction, unless the client crashes or times out.
   *
   * @throws IllegalStateException if a key fails to commit
   */
  void commitRemainingKeys(long commitTs) {
    if (kind == Kind.ONE_PHASE) {
      return;
    }
    long until = world.now() + FINISH_NANOS;
    try {
      for (String key : writes.keySet()) {
        maybePauseOrCrash();
        KeyError error = calls.commit(key, startTs, commitTs, until);
        if (error != null) {
          throw new IllegalStateException(
              startTs + " is committed at " + commitTs + ", but " + key + " says: " + error);
        }
      }
    } catch (ClientCrash | TxnCalls.TimedOut e) {
      return; // Other clients resolve the remaining locks.
    }
  }
}
