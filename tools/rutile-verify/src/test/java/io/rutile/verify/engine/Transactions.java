package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.wire;
import static io.rutile.verify.engine.ReadChecks.same;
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
import io.rutile.verify.engine.StoreModel.Intent;
import io.rutile.verify.engine.StoreModel.Intent.Mode;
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

  private record Txn(long startTs, String primary, Op op, boolean careless) {}

  private final Fixture f;
  private final Resolutions resolutions;

  /** Timestamps of transactions that have begun, but have not written yet. */
  private final List<Long> idle = new ArrayList<>();

  Transactions(Fixture f, Resolutions resolutions) {
    this.f = f;
    this.resolutions = resolutions;
  }

  private Profile drawProfile() {
    return new Profile(
        f.oneIn(3) ? f.pick(List.of(Style.values())) : Style.values()[f.random.nextInt(2)],
        f.pick(List.of(Op.Put, Op.Put, Op.Del, Op.Lock)),
        f.pick(List.of(0, 0, 30, 100, 100)),
        f.oneIn(2));
  }

  /** Runs one transaction, which may stay open. */
  void one() {
    idle.add(f.model.nextTs());
    List<String> keys = f.someOf(f.txnKeys.run(f.random, f.pick(List.of(1, 3, 40, 80))).keys());
    run(keys, drawProfile(), true);
  }

  /** Runs up to hundreds of similar transactions on a few keys, or dozens on many. */
  void age() {
    List<String> keys = f.someOf(f.txnKeys.run(f.random, f.pick(List.of(1, 2, 4, 30))).keys());
    Profile profile = drawProfile();
    for (int left = f.random.nextInt(Math.min(300, 600 / keys.size())); left > 0; left--) {
      run(keys, f.oneIn(60) ? drawProfile() : profile, false);
    }
  }

  /** Lets an open transaction take its next step. */
  void resume() {
    List<Long> open = f.model.openTransactions();
    if (open.isEmpty()) {
      return;
    }
    long startTs = f.oneIn(2) ? open.getFirst() : f.pick(open);
    List<String> keys = f.model.keysOf(startTs);
    resolutions.inspect(startTs, keys);
    if (f.oneIn(2) && resolutions.isBeforePrewrite(startTs, keys)) {
      String primary = f.model.locks(keys.getFirst()).get(startTs).primary();
      new Locking(f, startTs, primary).lock(f.someOf(keys), f.model.nextTs(), f.oneIn(2), true);
      prewrite(new Txn(startTs, primary, Op.Put, false), keys, true);
    }
    resolutions.finish(startTs, f.oneIn(3));
  }

  private void run(List<String> wanted, Profile profile, boolean unusual) {
    boolean careless = unusual && f.oneIn(5);
    boolean shared = profile.style() == Style.SHARED;
    List<String> keys = wanted.stream().filter(key -> careless || isFree(key, shared)).toList();
    if (keys.isEmpty()) {
      return;
    }
    idle.removeIf(timestamp -> timestamp <= f.model.safePoint());
    long startTs =
        unusual && !idle.isEmpty() && f.oneIn(careless ? 2 : 8)
            ? idle.remove(f.random.nextInt(idle.size()))
            : f.model.nextTs();
    String primary = profile.primaryElsewhere() ? f.txnKeys.all().end() : keys.getFirst();
    Txn txn = new Txn(startTs, primary, profile.op(), careless);
    switch (profile.style()) {
      case OPTIMISTIC -> prewrite(txn, keys, false);
      case PIPELINED -> flush(txn, keys);
      case PESSIMISTIC, SHARED -> {
        long forUpdateTs = f.oneIn(2) ? startTs : f.model.nextTs();
        new Locking(f, startTs, txn.primary())
            .lock(f.inAnyOrder(f.someOf(keys)), forUpdateTs, shared, careless);
        if (unusual && f.oneIn(shared ? 2 : 6)) {
          return;
        }
        List<String> held = f.model.keysOf(startTs);
        prewrite(
            txn, keys.stream().filter(k -> held.contains(k) || isFree(k, false)).toList(), true);
      }
    }
    if (!unusual || !f.oneIn(shared ? 2 : 5)) {
      resolutions.finish(startTs, f.random.nextInt(100) < profile.rollbackPercent());
    }
  }

  private boolean isFree(String key, boolean toShare) {
    return f.model.locks(key).values().stream().allMatch(lock -> toShare && lock.isShared());
  }

  private void prewrite(Txn txn, List<String> keys, boolean pessimistic) {
    if (keys.isEmpty()) {
      return;
    }
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .setContext(
                CONTEXT.toBuilder().setIsRetryRequest(f.oneIn(8)).setTxnSource(f.oneIn(8) ? 1 : 0))
            .setStartVersion(txn.startTs())
            .setPrimaryLock(wire(txn.primary()))
            .setLockTtl(LOCK_TTL_MILLIS)
            .setForUpdateTs(pessimistic ? f.model.nextTs() : 0)
            .setAssertionLevel(assertionLevel(txn));
    // Optimistic keys stay in order, because the store sorts a large optimistic request, which
    // would change its first error.
    for (String key : pessimistic ? f.inAnyOrder(keys) : keys) {
      request.addMutations(mutation(txn, key, pessimistic));
      if (pessimistic) {
        request.addPessimisticActions(action(txn, key));
      }
    }
    if (request.getMutationsList().stream().noneMatch(one -> one.getOp() == Op.SharedLock)
        && f.oneIn(2)) {
      boolean onePhase = f.oneIn(2) && keys.containsAll(f.model.keysOf(txn.startTs()));
      request.setUseAsyncCommit(!onePhase || f.oneIn(2)).setTryOnePc(onePhase);
      request.addAllSecondaries(wire(keys.subList(1, keys.size())));
      request.setMinCommitTs(f.model.nextTs()).setMaxCommitTs(f.oneIn(8) ? txn.startTs() : 0);
    } else if (f.oneIn(2)) {
      request.setMinCommitTs(txn.startTs() + 1);
    }
    if (!pessimistic && refusals(txn, request.getMutationsList(), List.of()).isEmpty()) {
      request.setSkipConstraintCheck(f.oneIn(10));
    }
    send(txn, request.build());
  }

  private void send(Txn txn, PrewriteRequest request) {
    List<String> errors =
        refusals(txn, request.getMutationsList(), request.getPessimisticActionsList());
    PrewriteResponse response = f.stack.await(f.stack.txn().prewrite(request));
    same(Fixture.describe(response.getErrorsList()), errors, () -> "errors of " + request);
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
      f.model.finish(txn.startTs(), response.getOnePcCommitTs(), f.model.keysOf(txn.startTs()));
    }
  }

  /** Flushes the keys, and then some of them again with other values. */
  private void flush(Txn txn, List<String> keys) {
    for (int generation = 1; generation == 1 || f.oneIn(2); generation++) {
      FlushRequest.Builder request =
          FlushRequest.newBuilder()
              .setContext(CONTEXT)
              .setStartTs(txn.startTs())
              .setPrimaryKey(wire(txn.primary()))
              .setLockTtl(LOCK_TTL_MILLIS)
              .setGeneration(generation)
              .setMinCommitTs(f.oneIn(2) ? f.model.nextTs() : 0)
              .setAssertionLevel(assertionLevel(txn));
      f.someOf(keys).forEach(key -> request.addMutations(mutation(txn, key, false)));
      List<String> errors = refusals(txn, request.getMutationsList(), List.of());
      FlushResponse response = f.stack.await(f.stack.txn().flush(request.build()));
      same(Fixture.describe(response.getErrorsList()), errors, () -> "errors of " + request);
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
    return txn.careless() ? AssertionLevel.Strict : AssertionLevel.forNumber(f.random.nextInt(3));
  }

  private Mutation mutation(Txn txn, String key, boolean pessimistic) {
    Intent own = f.model.locks(key).get(txn.startTs());
    boolean exists = f.model.value(key) != null;
    boolean lies = txn.careless() && f.oneIn(10);
    Op op = f.oneIn(30) ? Op.Put : txn.op();
    if (own != null && own.isShared()) {
      op = Op.SharedLock;
    } else if (op == Op.Put && (!exists || (lies && !pessimistic)) && f.oneIn(2)) {
      op = pessimistic || !f.oneIn(4) ? Op.Insert : Op.CheckNotExists;
    }
    Mutation.Builder mutation = Mutation.newBuilder().setOp(op).setKey(wire(key));
    if (op == Op.Put || op == Op.Insert) {
      mutation.setValue(wire(f.newValue()));
    }
    if (!f.oneIn(4)) {
      mutation.setAssertion(exists != lies ? Assertion.Exist : Assertion.NotExist);
    }
    return mutation.build();
  }

  private PessimisticAction action(Txn txn, String key) {
    if (f.model.locks(key).containsKey(txn.startTs())) {
      return PessimisticAction.DO_PESSIMISTIC_CHECK;
    }
    return f.oneIn(3)
        ? PessimisticAction.DO_CONSTRAINT_CHECK
        : PessimisticAction.SKIP_PESSIMISTIC_CHECK;
  }

  /**
   * The expected errors: the first conflict or duplicate, else the first failed assertion, else all
   * locked keys.
   *
   * @param actions empty for an optimistic transaction
   */
  private List<String> refusals(
      Txn txn, List<Mutation> mutations, List<PessimisticAction> actions) {
    List<String> locked = new ArrayList<>();
    List<String> wrong = new ArrayList<>();
    for (int i = 0; i < mutations.size(); i++) {
      Mutation mutation = mutations.get(i);
      String key = text(mutation.getKey());
      Intent own = f.model.locks(key).get(txn.startTs());
      boolean exists = f.model.value(key) != null;
      boolean checked =
          actions.isEmpty() || actions.get(i) == PessimisticAction.DO_CONSTRAINT_CHECK;
      boolean mustBeAbsent = mutation.getOp() == Op.Insert || mutation.getOp() == Op.CheckNotExists;
      if (own == null && !f.model.locks(key).isEmpty()) {
        locked.add(key + " locked");
      } else if (checked && f.model.newestRecordTs(key) > txn.startTs()) {
        return List.of(key + " conflict");
      } else if (mustBeAbsent && (exists || (own != null && own.op() == Op.Put))) {
        return List.of(key + " exists");
      } else if (mutation.getAssertion() == (exists ? Assertion.NotExist : Assertion.Exist)
          && (own == null || own.isPessimistic())) {
        wrong.add(key + " assertion");
      }
    }
    return wrong.isEmpty() ? locked : wrong.subList(0, 1);
  }

  private void addLocks(Txn txn, List<Mutation> mutations, long minCommitTs, Mode mode) {
    for (Mutation mutation : mutations) {
      String key = text(mutation.getKey());
      Op op = mutation.getOp() == Op.Insert ? Op.Put : mutation.getOp();
      Intent own = f.model.locks(key).get(txn.startTs());
      if (op != Op.CheckNotExists) {
        String value = op == Op.Put ? text(mutation.getValue()) : null;
        long least = Math.max(minCommitTs, own == null ? 0 : own.minCommitTs());
        f.model.lock(key, new Intent(txn.startTs(), op, value, txn.primary(), least, mode));
      }
    }
  }
}
