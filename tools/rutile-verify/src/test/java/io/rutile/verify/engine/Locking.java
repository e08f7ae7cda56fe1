package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.wire;
import static io.rutile.verify.engine.ReadChecks.assertSameResults;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.Assertion;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockKeyResult;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockWakeUpMode;
import io.rutile.verify.engine.StoreModel.ModelLock;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Takes pessimistic locks. The model predicts each error, and each value that a lock returns. */
record Locking(Fixture fixture, long startTs, String primary) {
  private static final long NO_WAIT = -1;

  /**
   * Locks all keys or none.
   *
   * @param forUpdateTs must be new if the transaction already holds one of the keys
   * @param ignoresModel whether the request may claim that an existing key is absent
   */
  void lock(List<String> keys, long forUpdateTs, boolean shared, boolean ignoresModel) {
    boolean returnValues = fixture.oneIn(2);
    PessimisticLockRequest.Builder request =
        PessimisticLockRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .setPrimaryLock(wire(primary))
            .setForUpdateTs(forUpdateTs)
            .setLockTtl(Transactions.LOCK_TTL_MILLIS)
            .setWaitTimeout(NO_WAIT)
            .setReturnValues(returnValues)
            .setCheckExistence(fixture.oneIn(2))
            .setLockOnlyIfExists(returnValues && fixture.oneIn(6));
    if (keys.size() == 1 && fixture.oneIn(2)) {
      request.setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock);
    }
    for (String key : keys) {
      boolean inserts = (fixture.model.value(key) == null || ignoresModel) && fixture.oneIn(8);
      request
          .addMutationsBuilder()
          .setKey(wire(key))
          .setOp(shared ? Op.SharedPessimisticLock : Op.PessimisticLock)
          .setAssertion(inserts ? Assertion.NotExist : Assertion.None);
    }
    send(request.build(), keys);
  }

  private void send(PessimisticLockRequest request, List<String> keys) {
    List<String> errors =
        request.getMutationsList().stream()
            .map(mutation -> expectedError(request, mutation))
            .filter(Objects::nonNull)
            .findFirst()
            .stream()
            .toList();
    PessimisticLockResponse response =
        fixture.stack.await(fixture.stack.txn().pessimisticLock(request));
    assertSameResults(
        Fixture.describe(response.getErrorsList()), errors, () -> "errors of " + request);
    if (errors.isEmpty()) {
      checkValues(request, response, keys);
      request.getMutationsList().forEach(mutation -> addLock(request, mutation));
    }
  }

  /**
   * The expected error, if any. An exclusive request that is blocked by shared locks also closes
   * the key to new shared locks.
   */
  private @Nullable String expectedError(PessimisticLockRequest request, Mutation mutation) {
    String key = text(mutation.getKey());
    boolean shared = mutation.getOp() == Op.SharedPessimisticLock;
    TreeMap<Long, ModelLock> holders = fixture.model.locks(key);
    boolean isHolder = holders.containsKey(startTs);
    boolean isSharedLock = !holders.isEmpty() && holders.firstEntry().getValue().isShared();
    if (isSharedLock && !shared && holders.size() > (isHolder ? 1 : 0)) {
      fixture.model.closedSharedLocks.add(key);
      return key + " locked";
    }
    if (!isHolder
        && !holders.isEmpty()
        && (!isSharedLock || fixture.model.closedSharedLocks.contains(key))) {
      return key + " locked";
    }
    boolean exists = fixture.model.value(key) != null;
    boolean isDuplicate = exists && mutation.getAssertion() == Assertion.NotExist;
    if (fixture.model.newestRecordTs(key) > request.getForUpdateTs()
        && (!isForced(request) || isDuplicate || isSkipped(request, mutation))) {
      return key + " conflict";
    }
    return isDuplicate ? key + " exists" : null;
  }

  private static boolean isForced(PessimisticLockRequest request) {
    return request.getWakeUpMode() == PessimisticLockWakeUpMode.WakeUpModeForceLock;
  }

  private boolean isSkipped(PessimisticLockRequest request, Mutation mutation) {
    return request.getLockOnlyIfExists()
        && mutation.getOp() == Op.PessimisticLock
        && fixture.model.value(text(mutation.getKey())) == null;
  }

  private void checkValues(
      PessimisticLockRequest request, PessimisticLockResponse response, List<String> keys) {
    List<Boolean> absent = keys.stream().map(key -> fixture.model.value(key) == null).toList();
    List<ByteString> values =
        keys.stream()
            .map(key -> wire(Objects.requireNonNullElse(fixture.model.value(key), "")))
            .toList();
    List<Boolean> foundAbsent = response.getNotFoundsList();
    List<ByteString> foundValues = response.getValuesList();
    boolean returnsValues = request.getReturnValues();
    if (isForced(request)) {
      PessimisticLockKeyResult result = response.getResults(0);
      long newest = fixture.model.newestRecordTs(keys.getFirst());
      assertThat(result.getLockedWithConflictTs())
          .isEqualTo(newest > request.getForUpdateTs() ? newest : 0);
      returnsValues |= result.getLockedWithConflictTs() != 0;
      foundAbsent = List.of(!result.getExistence());
      foundValues = List.of(result.getValue());
    }
    if (returnsValues || request.getCheckExistence()) {
      assertSameResults(foundAbsent, absent, () -> "absence of the locked keys " + keys);
    }
    if (returnsValues) {
      assertSameResults(foundValues, values, () -> "values of the locked keys " + keys);
    }
  }

  /** An exclusive lock stays exclusive, even if its holder requests a shared one. */
  private void addLock(PessimisticLockRequest request, Mutation mutation) {
    String key = text(mutation.getKey());
    ModelLock held = fixture.model.locks(key).get(startTs);
    if (isSkipped(request, mutation) || (held != null && !held.isShared())) {
      return;
    }
    if (mutation.getOp() == Op.PessimisticLock) {
      fixture.model.closedSharedLocks.remove(key);
    }
    fixture.model.lock(
        key, new ModelLock(startTs, mutation.getOp(), null, primary, 0, ModelLock.Mode.PLAIN));
  }
}
