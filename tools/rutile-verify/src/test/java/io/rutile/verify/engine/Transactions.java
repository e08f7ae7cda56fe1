package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.wire;
import static io.rutile.verify.engine.ReadChecks.assertSameResults;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.kvrpcpb.Assertion;
import io.rutile.proto.kvrpcpb.AssertionLevel;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.FlushResponse;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.verify.engine.StoreModel.ModelLock;
import io.rutile.verify.engine.StoreModel.ModelLock.Mode;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs transactions up to their prewrite. Mutations are inserts and carry assertions wherever the
 * model allows, so every write also checks whether its keys exist. Some transactions ignore the
 * model, and must get exactly the errors that the model predicts.
 */
final class Transactions {
  static final long LOCK_TTL_MILLIS = 1000;

  private enum Style {
    OPTIMISTIC,
    PESSIMISTIC,
    SHARED,
    PIPELINED
  }

  /** The behavior shared by a series of similar transactions. */
  private record Profile(Style style, Op op, int rollbackPercent, boolean primaryElsewhere) {}

  private record Txn(long startTs, String primary, Op op, boolean ignoresModel) {}

  private final Fixture fixture;
  private final Resolutions resolutions;

  /** Timestamps of transactions that have begun, but have not written yet. */
  private final List<Long> idleStartTs = new ArrayList<>();

  Transactions(Fixture fixture, Resolutions resolutions) {
    this.fixture = fixture;
    this.resolutions = resolutions;
  }

  private Profile drawProfile() {
    return new Profile(
        fixture.oneIn(3)
            ? fixture.pick(List.of(Style.values()))
            : Style.values()[fixture.random.nextInt(2)],
        fixture.pick(List.of(Op.Put, Op.Put, Op.Del, Op.Lock)),
        fixture.pick(List.of(0, 0, 30, 100, 100)),
        fixture.oneIn(2));
  }

  /** Runs one transaction, which may stay open. */
  void runOne() {
    idleStartTs.add(fixture.model.nextTs());
    List<String> keys =
        fixture.randomSubset(
            fixture.txnKeys.run(fixture.random, fixture.pick(List.of(1, 3, 40, 80))).keys());
    run(keys, drawProfile(), true);
  }

  /** Runs up to hundreds of similar transactions on a few keys, or dozens on many. */
  void runMany() {
    List<String> keys =
        fixture.randomSubset(
            fixture.txnKeys.run(fixture.random, fixture.pick(List.of(1, 2, 4, 30))).keys());
    Profile profile = drawProfile();
    for (int remaining = fixture.random.nextInt(Math.min(300, 600 / keys.size()));
        remaining > 0;
        remaining--) {
      run(keys, fixture.oneIn(60) ? drawProfile() : profile, false);
    }
  }

  /** Lets an open transaction take its next step. */
  void resume() {
    List<Long> open = fixture.model.openTransactions();
    if (open.isEmpty()) {
      return;
    }
    long startTs = fixture.oneIn(2) ? open.getFirst() : fixture.pick(open);
    List<String> keys = fixture.model.keysOf(startTs);
    resolutions.inspect(startTs, keys);
    if (fixture.oneIn(2) && resolutions.isBeforePrewrite(startTs, keys)) {
      String primary = fixture.model.locks(keys.getFirst()).get(startTs).primary();
      new Locking(fixture, startTs, primary)
          .lock(fixture.randomSubset(keys), fixture.model.nextTs(), fixture.oneIn(2), true);
      prewrite(new Txn(startTs, primary, Op.Put, false), keys, true);
    }
    resolutions.finish(startTs, fixture.oneIn(3));
  }

  private void run(List<String> candidateKeys, Profile profile, boolean allowEdgeCases) {
    boolean ignoresModel = allowEdgeCases && fixture.oneIn(5);
    boolean shared = profile.style() == Style.SHARED;
    List<String> keys =
        candidateKeys.stream().filter(key -> ignoresModel || isFree(key, shared)).toList();
    if (keys.isEmpty()) {
      return;
    }
    idleStartTs.removeIf(timestamp -> timestamp <= fixture.model.safePoint());
    long startTs =
        allowEdgeCases && !idleStartTs.isEmpty() && fixture.oneIn(ignoresModel ? 2 : 8)
            ? idleStartTs.remove(fixture.random.nextInt(idleStartTs.size()))
            : fixture.model.nextTs();
    String primary = profile.primaryElsewhere() ? fixture.txnKeys.all().end() : keys.getFirst();
    Txn txn = new Txn(startTs, primary, profile.op(), ignoresModel);
    switch (profile.style()) {
      case OPTIMISTIC -> prewrite(txn, keys, false);
      case PIPELINED -> flush(txn, keys);
      case PESSIMISTIC, SHARED -> {
        long forUpdateTs = fixture.oneIn(2) ? startTs : fixture.model.nextTs();
        new Locking(fixture, startTs, txn.primary())
            .lock(
                fixture.maybeShuffle(fixture.randomSubset(keys)),
                forUpdateTs,
                shared,
                ignoresModel);
        if (allowEdgeCases && fixture.oneIn(shared ? 2 : 6)) {
          return;
        }
        List<String> held = fixture.model.keysOf(startTs);
        prewrite(
            txn, keys.stream().filter(k -> held.contains(k) || isFree(k, false)).toList(), true);
      }
    }
    if (!allowEdgeCases || !fixture.oneIn(shared ? 2 : 5)) {
      resolutions.finish(startTs, fixture.random.nextInt(100) < profile.rollbackPercent());
    }
  }

  private boolean isFree(String key, boolean shared) {
    return fixture.model.locks(key).values().stream().allMatch(lock -> shared && lock.isShared());
  }

  private void prewrite(Txn txn, List<String> keys, boolean pessimistic) {
    if (keys.isEmpty()) {
      return;
    }
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .setContext(
                CONTEXT.toBuilder()
                    .setIsRetryRequest(fixture.oneIn(8))
                    .setTxnSource(fixture.oneIn(8) ? 1 : 0))
            .setStartVersion(txn.startTs())
            .setPrimaryLock(wire(txn.primary()))
            .setLockTtl(LOCK_TTL_MILLIS)
            .setForUpdateTs(pessimistic ? fixture.model.nextTs() : 0)
            .setAssertionLevel(assertionLevel(txn));
    // Optimistic keys stay in order, because the store sorts a large optimistic request, which
    // would change its first error.
    for (String key : pessimistic ? fixture.maybeShuffle(keys) : keys) {
      request.addMutations(mutation(txn, key, pessimistic));
      if (pessimistic) {
        request.addPessimisticActions(action(txn, key));
      }
    }
    if (request.getMutationsList().stream().noneMatch(mutation -> mutation.getOp() == Op.SharedLock)
        && fixture.oneIn(2)) {
      boolean onePhase = fixture.oneIn(2) && keys.containsAll(fixture.model.keysOf(txn.startTs()));
      request.setUseAsyncCommit(!onePhase || fixture.oneIn(2)).setTryOnePc(onePhase);
      request.addAllSecondaries(wire(keys.subList(1, keys.size())));
      request
          .setMinCommitTs(fixture.model.nextTs())
          .setMaxCommitTs(fixture.oneIn(8) ? txn.startTs() : 0);
    } else if (fixture.oneIn(2)) {
      request.setMinCommitTs(txn.startTs() + 1);
    }
    if (!pessimistic && expectedErrors(txn, request.getMutationsList(), List.of()).isEmpty()) {
      request.setSkipConstraintCheck(fixture.oneIn(10));
    }
    send(txn, request.build());
  }

  private void send(Txn txn, PrewriteRequest request) {
    List<String> errors =
        expectedErrors(txn, request.getMutationsList(), request.getPessimisticActionsList());
    PrewriteResponse response = fixture.stack.await(fixture.stack.txn().prewrite(request));
    assertSameResults(
        Fixture.describe(response.getErrorsList()), errors, () -> "errors of " + request);
    if (!errors.isEmpty()) {
      return;
    }
    boolean async = response.getMinCommitTs() != 0;
    addLocks(
        txn,
        request.getMutationsList(),
        request.getMinCommitTs(),
        async ? Mode.ASYNC_COMMIT : Mode.PLAIN);
    if (response.getOnePcCommitTs() != 0) {
      assertThat(response.getOnePcCommitTs()).isEqualTo(request.getMinCommitTs());
      fixture.model.finish(
          txn.startTs(), response.getOnePcCommitTs(), fixture.model.keysOf(txn.startTs()));
    }
  }

  /** Flushes the keys, and then some of them again with other values. */
  private void flush(Txn txn, List<String> keys) {
    for (int generation = 1; generation == 1 || fixture.oneIn(2); generation++) {
      FlushRequest.Builder request =
          FlushRequest.newBuilder()
              .setContext(CONTEXT)
              .setStartTs(txn.startTs())
              .setPrimaryKey(wire(txn.primary()))
              .setLockTtl(LOCK_TTL_MILLIS)
              .setGeneration(generation)
              .setMinCommitTs(fixture.oneIn(2) ? fixture.model.nextTs() : 0)
              .setAssertionLevel(assertionLevel(txn));
      fixture.randomSubset(keys).forEach(key -> request.addMutations(mutation(txn, key, false)));
      List<String> errors = expectedErrors(txn, request.getMutationsList(), List.of());
      FlushResponse response = fixture.stack.await(fixture.stack.txn().flush(request.build()));
      assertSameResults(
          Fixture.describe(response.getErrorsList()), errors, () -> "errors of " + request);
      if (errors.stream().allMatch(error -> error.endsWith(" locked"))) {
        List<Mutation> written =
            request.getMutationsList().stream()
                .filter(mutation -> !errors.contains(text(mutation.getKey()) + " locked"))
                .toList();
        addLocks(
            txn, written, Math.max(request.getMinCommitTs(), txn.startTs() + 1), Mode.PIPELINED);
      }
    }
  }

  /** Only the strict level is certain to detect a wrong assertion. */
  private AssertionLevel assertionLevel(Txn txn) {
    return txn.ignoresModel()
        ? AssertionLevel.Strict
        : AssertionLevel.forNumber(fixture.random.nextInt(3));
  }

  private Mutation mutation(Txn txn, String key, boolean pessimistic) {
    ModelLock ownLock = fixture.model.locks(key).get(txn.startTs());
    boolean exists = fixture.model.value(key) != null;
    boolean wrongAssertion = txn.ignoresModel() && fixture.oneIn(10);
    Op op = fixture.oneIn(30) ? Op.Put : txn.op();
    if (ownLock != null && ownLock.isShared()) {
      op = Op.SharedLock;
    } else if (op == Op.Put && (!exists || (wrongAssertion && !pessimistic)) && fixture.oneIn(2)) {
      op = pessimistic || !fixture.oneIn(4) ? Op.Insert : Op.CheckNotExists;
    }
    Mutation.Builder mutation = Mutation.newBuilder().setOp(op).setKey(wire(key));
    if (op == Op.Put || op == Op.Insert) {
      mutation.setValue(wire(fixture.newValue()));
    }
    if (!fixture.oneIn(4)) {
      mutation.setAssertion(exists != wrongAssertion ? Assertion.Exist : Assertion.NotExist);
    }
    return mutation.build();
  }

  private PessimisticAction action(Txn txn, String key) {
    if (fixture.model.locks(key).containsKey(txn.startTs())) {
      return PessimisticAction.DO_PESSIMISTIC_CHECK;
    }
    return fixture.oneIn(3)
        ? PessimisticAction.DO_CONSTRAINT_CHECK
        : PessimisticAction.SKIP_PESSIMISTIC_CHECK;
  }

  /**
   * The expected errors: the first conflict or duplicate, else the first failed assertion, else all
   * locked keys.
   *
   * @param actions empty for an optimistic transaction
   */
  private List<String> expectedErrors(
      Txn txn, List<Mutation> mutations, List<PessimisticAction> actions) {
    List<String> locked = new ArrayList<>();
    List<String> failedAssertions = new ArrayList<>();
    for (int i = 0; i < mutations.size(); i++) {
      Mutation mutation = mutations.get(i);
      String key = text(mutation.getKey());
      ModelLock ownLock = fixture.model.locks(key).get(txn.startTs());
      boolean exists = fixture.model.value(key) != null;
      boolean checked =
          actions.isEmpty() || actions.get(i) == PessimisticAction.DO_CONSTRAINT_CHECK;
      boolean mustBeAbsent = mutation.getOp() == Op.Insert || mutation.getOp() == Op.CheckNotExists;
      if (ownLock == null && !fixture.model.locks(key).isEmpty()) {
        locked.add(key + " locked");
      } else if (checked && fixture.model.newestRecordTs(key) > txn.startTs()) {
        return List.of(key + " conflict");
      } else if (mustBeAbsent && (exists || (ownLock != null && ownLock.op() == Op.Put))) {
        return List.of(key + " exists");
      } else if (mutation.getAssertion() == (exists ? Assertion.NotExist : Assertion.Exist)
          && (ownLock == null || ownLock.isPessimistic())) {
        failedAssertions.add(key + " assertion");
      }
    }
    return failedAssertions.isEmpty() ? locked : failedAssertions.subList(0, 1);
  }

  private void addLocks(Txn txn, List<Mutation> mutations, long minCommitTs, Mode mode) {
    for (Mutation mutation : mutations) {
      String key = text(mutation.getKey());
      Op op = mutation.getOp() == Op.Insert ? Op.Put : mutation.getOp();
      ModelLock ownLock = fixture.model.locks(key).get(txn.startTs());
      if (op != Op.CheckNotExists) {
        String value = op == Op.Put ? text(mutation.getValue()) : null;
        long newMinCommitTs = Math.max(minCommitTs, ownLock == null ? 0 : ownLock.minCommitTs());
        fixture.model.lock(
            key, new ModelLock(txn.startTs(), op, value, txn.primary(), newMinCommitTs, mode));
      }
    }
  }
}
