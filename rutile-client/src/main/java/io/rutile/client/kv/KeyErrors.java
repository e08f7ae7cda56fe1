package io.rutile.client.kv;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.proto.kvrpcpb.KeyError;

/**
 * What a key error of a store means to the caller of the client. Locks are dealt with before it
 * comes to this.
 */
final class KeyErrors {
  private KeyErrors() {}

  /** Throws if a response's error field is set. */
  static void check(KeyError error) {
    if (!error.equals(KeyError.getDefaultInstance())) {
      throw toException(error);
    }
  }

  static KvException alreadyExists(ByteString key) {
    return new KvException(
        KvException.Kind.ALREADY_EXISTS, "key already exists: " + Bytes.hex(key.toByteArray()));
  }

  static KvException toException(KeyError error) {
    if (error.hasConflict()) {
      return new KvException(
          KvException.Kind.CONFLICT,
          "write conflict on "
              + Bytes.hex(error.getConflict().getKey().toByteArray())
              + ": "
              + error.getConflict().getReason()
              + " with "
              + Long.toUnsignedString(error.getConflict().getConflictTs()));
    }
    if (error.hasDeadlock()) {
      return new KvException(
          KvException.Kind.DEADLOCK,
          "deadlock of " + error.getDeadlock().getWaitChainCount() + " transactions");
    }
    if (error.hasAlreadyExist()) {
      return alreadyExists(error.getAlreadyExist().getKey());
    }
    if (error.hasTxnLockNotFound() || error.hasCommitTsExpired() || error.hasCommitTsTooLarge()) {
      return new KvException(KvException.Kind.CONFLICT, error.toString());
    }
    if (!error.getRetryable().isEmpty()) {
      return new KvException(KvException.Kind.CONFLICT, error.getRetryable());
    }
    return new KvException(
        KvException.Kind.ABORTED, error.getAbort().isEmpty() ? error.toString() : error.getAbort());
  }
}
