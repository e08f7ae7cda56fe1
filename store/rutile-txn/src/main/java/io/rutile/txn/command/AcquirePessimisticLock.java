package io.rutile.txn.command;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Assertion;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockKeyResult;
import io.rutile.proto.kvrpcpb.PessimisticLockKeyResultType;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockWakeUpMode;
import io.rutile.txn.command.WriteResult.LockWait;
import io.rutile.txn.command.action.PessimisticLockAction;
import io.rutile.txn.command.action.PessimisticLockAction.Acquired;
import io.rutile.txn.command.action.PessimisticLockAction.Key;
import io.rutile.txn.command.action.PessimisticLockAction.LockedByOther;
import io.rutile.txn.command.action.PessimisticLockAction.MarkShrinkOnly;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.LockRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * Acquires pessimistic locks on all keys or none. If another transaction has locked one of the
 * keys, nothing is locked, and the request waits for that key. If it conflicts with a shared lock
 * that still accepts holders, it marks that lock shrink-only and fails instead.
 *
 * <p>In ForceLock mode, the single key is locked even if it has a version newer than for_update_ts.
 * The response then reports the conflict and includes the value.
 */
public final class AcquirePessimisticLock extends Command<PessimisticLockResponse> {
  private final PessimisticLockRequest request;

  public AcquirePessimisticLock(PessimisticLockRequest request) {
    super(
        "acquire_pessimistic_lock",
        request.getContext(),
        Requests.encodeKeys(request.getMutationsList()));
    this.request = request;
  }

  /** The original request, for the lock wait queue. */
  public PessimisticLockRequest request() {
    return request;
  }

  /** Whether a woken waiter is processed again, rather than failed with a write conflict. */
  public boolean isForceLock() {
    return request.getWakeUpMode() == PessimisticLockWakeUpMode.WakeUpModeForceLock;
  }

  @Override
  public long batchStartTs() {
    return request.getStartVersion();
  }

  @Override
  public boolean mayRunInline() {
    return true;
  }

  @Override
  public WriteResult<PessimisticLockResponse> process(CommandEnv env) {
    List<Key> keys = keys();
    TxnChanges changes = new TxnChanges(false, env.memory());
    List<Acquired> acquired = new ArrayList<>(keys.size());
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics(), latchKeys().size())) {
      PessimisticLockAction action = new PessimisticLockAction(spec(), reader, env.concurrency());
      for (Key key : keys) {
        switch (action.acquire(key)) {
          case Acquired lock -> acquired.add(lock);
          case LockedByOther lockedByOther -> {
            LockWait wait =
                new LockWait(
                    key.encodedKey(), LockInfos.of(key.rawKey(), lockedByOther.record()), true);
            return WriteResult.<PessimisticLockResponse>builder()
                .lockWait(wait)
                .build(PessimisticLockResponse.getDefaultInstance());
          }
          case MarkShrinkOnly shrinkOnly -> {
            return markShrinkOnly(key, shrinkOnly);
          }
        }
      }
    }
    boolean amendable = true;
    for (int i = 0; i < acquired.size(); i++) {
      amendable &= acquired.get(i).amendable();
      LockRecord changed = acquired.get(i).changedRecord();
      if (changed != null) {
        changes.acquire(latchKeys().get(i), changed);
      }
    }
    return WriteResult.<PessimisticLockResponse>builder()
        .changes(changes)
        .amendable(amendable)
        .build(response(acquired));
  }

  /**
   * Marks the shared lock shrink-only, so that it accepts no new holders. This request fails now,
   * and waits for the lock when it is retried.
   */
  private WriteResult<PessimisticLockResponse> markShrinkOnly(Key key, MarkShrinkOnly shrinkOnly) {
    TxnChanges changes = new TxnChanges();
    changes.putLock(key.encodedKey(), shrinkOnly.shrinkOnlyLock());
    return WriteResult.<PessimisticLockResponse>builder()
        .changes(changes)
        .build(failure(PessimisticLockAction.lockedError(key, shrinkOnly.shrinkOnlyLock())));
  }

  private PessimisticLockAction.Spec spec() {
    return new PessimisticLockAction.Spec(
        request.getStartVersion(),
        request.getPrimaryLock().toByteArray(),
        request.getForUpdateTs(),
        request.getLockTtl(),
        request.getMinCommitTs(),
        request.getReturnValues(),
        request.getCheckExistence(),
        request.getLockOnlyIfExists(),
        isForceLock());
  }

  private List<Key> keys() {
    Requests.checkStartTs(request.getStartVersion());
    Requests.checkNotEmpty(request.getMutationsList(), "mutations");
    if (request.getForUpdateTs() == 0) {
      throw Requests.badRequest("for_update_ts must not be 0");
    }
    if (isForceLock() && latchKeys().size() > 1) {
      throw Requests.badRequest("lock with conflict is only allowed for a single key");
    }
    List<Key> keys = new ArrayList<>(latchKeys().size());
    for (int i = 0; i < latchKeys().size(); i++) {
      Mutation mutation = request.getMutations(i);
      Op op = mutation.getOp();
      if (op != Op.PessimisticLock && op != Op.SharedPessimisticLock) {
        throw Requests.badRequest("mutation op " + op + " is not a pessimistic lock");
      }
      keys.add(
          new Key(
              mutation.getKey().toByteArray(),
              latchKeys().get(i),
              mutation.getAssertion() == Assertion.NotExist,
              op == Op.SharedPessimisticLock));
    }
    return keys;
  }

  private PessimisticLockResponse response(List<Acquired> acquired) {
    PessimisticLockResponse.Builder response = PessimisticLockResponse.newBuilder();
    for (Acquired lock : acquired) {
      boolean exists = lock.value() != null;
      ByteString value = lock.value() == null ? ByteString.EMPTY : unsafeWrap(lock.value());
      if (isForceLock()) {
        response.addResults(forceLockResult(lock, value, exists));
      } else if (request.getReturnValues()) {
        response.addValues(value).addNotFounds(!exists);
      } else if (request.getCheckExistence()) {
        response.addNotFounds(!exists);
      }
    }
    return response.build();
  }

  private PessimisticLockKeyResult forceLockResult(
      Acquired lock, ByteString value, boolean exists) {
    PessimisticLockKeyResult.Builder result = PessimisticLockKeyResult.newBuilder();
    if (lock.conflictTs() != 0) {
      return result
          .setType(PessimisticLockKeyResultType.LockResultLockedWithConflict)
          .setValue(value)
          .setExistence(exists)
          .setLockedWithConflictTs(lock.conflictTs())
          .build();
    }
    return result
        .setType(PessimisticLockKeyResultType.LockResultNormal)
        .setValue(value)
        .setExistence(exists)
        .build();
  }

  @Override
  public PessimisticLockResponse failure(TxnException exception) {
    return PessimisticLockResponse.newBuilder().addErrors(KeyErrors.of(exception)).build();
  }

  @Override
  public PessimisticLockResponse lockFailure(TxnException exception) {
    return withFailedResult(failure(exception));
  }

  /** In ForceLock mode, adds a failed result for the key alongside the error. */
  public PessimisticLockResponse withFailedResult(PessimisticLockResponse failed) {
    if (!isForceLock() || failed.getResultsCount() > 0) {
      return failed;
    }
    return failed.toBuilder()
        .addResults(
            PessimisticLockKeyResult.newBuilder()
                .setType(PessimisticLockKeyResultType.LockResultFailed))
        .build();
  }

  @Override
  public PessimisticLockResponse regionError(Error error) {
    return PessimisticLockResponse.newBuilder().setRegionError(error).build();
  }
}
