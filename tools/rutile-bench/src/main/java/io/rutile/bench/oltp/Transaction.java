package io.rutile.bench.oltp;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.proto.coprocessor.KeyRange;
import io.rutile.proto.kvrpcpb.Assertion;
import io.rutile.proto.kvrpcpb.AssertionLevel;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockKeyResult;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockWakeUpMode;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A transaction with TiDB's defaults: fair locking, fast assertions, 1PC within one region and
 * async commit otherwise. It is pessimistic once it has locked a key. It waits for a lock instead
 * of resolving it, since every lock belongs to a live session. Owned by: its session's thread.
 */
final class Transaction {
  /** The transaction lost a conflict or a deadlock, holds no locks, and must start over. */
  static final class Aborted extends Exception {
    Aborted() {
      super(null, null, false, false);
    }
  }

  /** A resource group's priority, as TiDB sends it with each request. */
  enum Priority {
    DEFAULT(0),
    LOW(1),
    HIGH(16);

    private final int rank;

    Priority(int rank) {
      this.rank = rank;
    }
  }

  private static final int REQ_TYPE_DAG = 103;
  private static final int FIRST_PAGE_ROWS = 128;
  private static final long LOCK_TTL_MILLIS = 20_000;
  private static final long LOCK_WAIT_MILLIS = 1000;
  private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final Database database;
  private final long startTs;
  private final long deadlineNanos = Clock.system().monotonicNanos() + Database.TIMEOUT.toNanos();
  private final NavigableMap<ByteString, Mutation> writes = newKeyMap();
  private final NavigableMap<ByteString, ByteString> lockedValues = newKeyMap();
  private @Nullable ByteString primary;
  private long forUpdateTs;

  Transaction(Database database, long startTs) {
    this.database = database;
    this.startTs = startTs;
  }

  private static <V> NavigableMap<ByteString, V> newKeyMap() {
    return new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  }

  /** Reads a key that exists. */
  ByteString get(ByteString key) {
    GetRequest.Builder get = GetRequest.newBuilder().setKey(key).setVersion(startTs);
    while (true) {
      GetResponse response =
          database
              .send(List.of(key), (ctx, _) -> Request.newBuilder().setGet(get.setContext(ctx)))
              .getFirst()
              .getGet();
      if (!response.getValue().isEmpty()) {
        return response.getValue();
      }
      backOff(response.getError().hasLocked(), response);
    }
  }

  /** Runs a plan over the given row keys, which are consecutive. */
  void query(ByteString plan, List<ByteString> keys, Priority priority) {
    for (boolean locked = true; locked; ) {
      locked = false;
      for (Response regionResponse :
          database.send(keys, (ctx, rows) -> query(plan, withPriority(ctx, priority), rows))) {
        if (regionResponse.getCoprocessor().getData().isEmpty()) {
          backOff(regionResponse.getCoprocessor().hasLocked(), regionResponse);
          locked = true;
        }
      }
    }
  }

  private static Context withPriority(Context context, Priority priority) {
    Context.Builder builder = context.toBuilder();
    builder.getResourceControlContextBuilder().setOverridePriority(priority.rank);
    return builder.build();
  }

  private Request.Builder query(ByteString plan, Context context, List<ByteString> keys) {
    ByteString end = keys.getLast().concat(ByteString.copyFrom(new byte[1]));
    Request.Builder request = Request.newBuilder();
    request
        .getCoprocessorBuilder()
        .setContext(context)
        .setTp(REQ_TYPE_DAG)
        .setStartTs(startTs)
        .setData(plan)
        .setIsCacheEnabled(true)
        .setPagingSize(FIRST_PAGE_ROWS)
        .addRanges(KeyRange.newBuilder().setStart(keys.getFirst()).setEnd(end));
    return request;
  }

  /** Locks a key that exists, and returns its value as this transaction sees it. */
  ByteString getForUpdate(ByteString key) throws Aborted {
    Mutation written = writes.get(key);
    if (written != null) {
      return written.getValue();
    }
    while (true) {
      forUpdateTs = database.timestamp();
      PessimisticLockResponse response =
          database.send(List.of(key), (ctx, _) -> lock(ctx, key)).getFirst().getPessimisticLock();
      if (response.getErrorsCount() == 0) {
        PessimisticLockKeyResult result = response.getResults(0);
        if (result.getLockedWithConflictTs() != 0) {
          forUpdateTs = Math.max(database.timestamp(), result.getLockedWithConflictTs());
        }
        primary = Objects.requireNonNullElse(primary, key);
        lockedValues.put(key, result.getValue());
        return result.getValue();
      }
      KeyError error = response.getErrors(0);
      if (error.hasDeadlock()) {
        throw releaseLocks();
      }
      backOff(error.hasLocked() || error.hasConflict(), error);
    }
  }

  private Request.Builder lock(Context context, ByteString key) {
    return Request.newBuilder()
        .setPessimisticLock(
            PessimisticLockRequest.newBuilder()
                .setContext(context)
                .addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(key))
                .setPrimaryLock(Objects.requireNonNullElse(primary, key))
                .setStartVersion(startTs)
                .setForUpdateTs(forUpdateTs)
                .setMinCommitTs(forUpdateTs + 1)
                .setLockTtl(LOCK_TTL_MILLIS)
                .setWaitTimeout(LOCK_WAIT_MILLIS)
                .setIsFirstLock(primary == null)
                .setReturnValues(true)
                .setLockOnlyIfExists(primary != null)
                .setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock));
  }

  private Aborted releaseLocks() {
    database.send(
        List.copyOf(lockedValues.keySet()),
        (context, keys) ->
            Request.newBuilder()
                .setPessimisticRollback(
                    PessimisticRollbackRequest.newBuilder()
                        .setContext(context)
                        .setStartVersion(startTs)
                        .setForUpdateTs(forUpdateTs)
                        .addAllKeys(keys)));
    return new Aborted();
  }

  void put(ByteString key, ByteString value, Assertion assertion) {
    write(Mutation.newBuilder().setOp(Op.Put).setKey(key).setValue(value), assertion);
  }

  void delete(ByteString key) {
    write(Mutation.newBuilder().setOp(Op.Del).setKey(key), Assertion.Exist);
  }

  /**
   * Buffers a mutation. An assertion describes the state before the transaction, so a key keeps its
   * first assertion.
   */
  private void write(Mutation.Builder mutation, Assertion assertion) {
    Mutation previous = writes.get(mutation.getKey());
    mutation.setAssertion(previous == null ? assertion : previous.getAssertion());
    writes.put(mutation.getKey(), mutation.build());
  }

  /**
   * Commits. An optimistic transaction that may conflict must write only one key, because a
   * conflicting prewrite is not rolled back.
   *
   * @param background sends the commit requests of async commit, which no session waits for
   */
  void commit(Executor background) throws Aborted {
    List<ByteString> keys = List.copyOf(writes.keySet());
    long minCommitTs = database.timestamp() + 1;
    long commitTs = 0;
    boolean fellBack = false;
    for (boolean locked = true; locked; ) {
      locked = false;
      List<Response> responses =
          database.send(keys, (ctx, group) -> prewrite(ctx, group, minCommitTs));
      if (responses.stream().anyMatch(Transaction::isLockLost)) {
        throw rollBack(keys);
      }
      for (Response regionResponse : responses) {
        PrewriteResponse response = regionResponse.getPrewrite();
        if (response.getOnePcCommitTs() != 0) {
          return;
        }
        commitTs = Math.max(commitTs, response.getMinCommitTs());
        if (response.getErrorsCount() > 0 && primary == null && keys.size() == 1) {
          KeyError error = response.getErrors(0);
          if (error.hasLocked() || error.hasConflict()) {
            throw new Aborted();
          }
        }
        if (response.getErrorsCount() > 0) {
          backOff(response.getErrorsList().stream().anyMatch(KeyError::hasLocked), response);
          locked = true;
        } else {
          fellBack |= response.getMinCommitTs() == 0;
        }
      }
    }
    long finalCommitTs = fellBack ? database.timestamp() : commitTs;
    if (fellBack) {
      // In 2PC, committing the primary key commits the transaction.
      commit(List.of(primaryKey()), finalCommitTs);
    }
    background.execute(() -> commit(keys, finalCommitTs));
  }

  /**
   * Returns whether a prewrite failed because its pessimistic lock was lost. These locks are kept
   * in memory, so a failover loses them.
   */
  private static boolean isLockLost(Response regionResponse) {
    return regionResponse.getPrewrite().getErrorsList().stream()
        .anyMatch(error -> error.getAbort().contains("PessimisticLockNotFound"));
  }

  private Aborted rollBack(List<ByteString> keys) {
    database.send(
        keys,
        (context, group) ->
            Request.newBuilder()
                .setBatchRollback(
                    BatchRollbackRequest.newBuilder()
                        .setContext(context)
                        .setStartVersion(startTs)
                        .addAllKeys(group)));
    return new Aborted();
  }

  private ByteString primaryKey() {
    return Objects.requireNonNullElse(primary, writes.firstKey());
  }

  private Request.Builder prewrite(Context context, List<ByteString> keys, long minCommitTs) {
    ByteString primaryKey = primaryKey();
    PrewriteRequest.Builder prewrite =
        PrewriteRequest.newBuilder()
            .setContext(context)
            .setPrimaryLock(primaryKey)
            .setStartVersion(startTs)
            .setForUpdateTs(forUpdateTs)
            .setMinCommitTs(minCommitTs)
            .setLockTtl(LOCK_TTL_MILLIS)
            .setTxnSize(keys.size())
            .setAssertionLevel(AssertionLevel.Fast)
            .setUseAsyncCommit(true)
            .setTryOnePc(keys.size() == writes.size());
    for (Map.Entry<ByteString, Mutation> write :
        writes.subMap(keys.getFirst(), true, keys.getLast(), true).entrySet()) {
      prewrite.addMutations(write.getValue());
      if (primary != null) {
        prewrite.addPessimisticActions(
            lockedValues.containsKey(write.getKey())
                ? PessimisticAction.DO_PESSIMISTIC_CHECK
                : PessimisticAction.SKIP_PESSIMISTIC_CHECK);
      }
    }
    if (keys.contains(primaryKey)) {
      List<ByteString> secondaries = new ArrayList<>(writes.keySet());
      secondaries.remove(primaryKey);
      prewrite.addAllSecondaries(secondaries);
    }
    return Request.newBuilder().setPrewrite(prewrite);
  }

  private void commit(List<ByteString> keys, long commitTs) {
    CommitRequest commit =
        CommitRequest.newBuilder()
            .setStartVersion(startTs)
            .setCommitVersion(commitTs)
            .setUseAsyncCommit(true)
            .build();
    for (Response regionResponse :
        database.send(
            keys,
            (ctx, group) ->
                Request.newBuilder()
                    .setCommit(commit.toBuilder().setContext(ctx).addAllKeys(group)))) {
      if (regionResponse.getCommit().hasError()) {
        throw Database.unexpected(regionResponse);
      }
    }
  }

  /** Pauses before a retry, or fails with the response if no retry can help. */
  private void backOff(boolean retryable, Object response) {
    long now = Clock.system().monotonicNanos();
    if (!retryable || now > deadlineNanos || !Clock.system().awaitMonotonic(now + BACKOFF_NANOS)) {
      throw Database.unexpected(response);
    }
  }
}
