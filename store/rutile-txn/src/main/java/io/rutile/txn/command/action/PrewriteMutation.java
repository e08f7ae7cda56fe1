package io.rutile.txn.command.action;

import io.rutile.proto.kvrpcpb.Assertion;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.txn.record.LockType;
import org.jspecify.annotations.Nullable;

/**
 * One key of a prewrite.
 *
 * @param lockType the type of lock to write; null for CheckNotExists, which writes nothing
 * @param mustNotExist whether to fail if the key has a value
 * @param shared whether the lock is shared
 * @param expectedForUpdateTs the for_update_ts that the pessimistic lock must have; null for any
 */
public record PrewriteMutation(
    @Nullable LockType lockType,
    byte[] rawKey,
    byte[] encodedKey,
    byte[] value,
    boolean mustNotExist,
    boolean shared,
    Assertion assertion,
    PessimisticAction action,
    @Nullable Long expectedForUpdateTs) {

  /** Whether the client took a pessimistic lock on the key before. */
  boolean expectsPessimisticLock() {
    return action == PessimisticAction.DO_PESSIMISTIC_CHECK;
  }
}
