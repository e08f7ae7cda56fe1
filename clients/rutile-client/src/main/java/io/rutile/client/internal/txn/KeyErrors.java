package io.rutile.client.internal.txn;

import com.google.protobuf.ByteString;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.proto.kvrpcpb.Deadlock;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.WriteConflict;
import java.util.ArrayList;
import java.util.List;

/** What a store's key error means to the caller. */
final class KeyErrors {
  private KeyErrors() {}

  static boolean isSet(KeyError error) {
    return !error.equals(KeyError.getDefaultInstance());
  }

  /** Throws if a response's error field is set. */
  static void check(KeyError error, Keyspace keyspace) {
    if (isSet(error)) {
      throw toException(error, keyspace);
    }
  }

  /** The errors in the response to a batch get or a scan. */
  static List<KeyError> ofRead(KeyError ofResponse, List<KvPair> pairs) {
    List<KeyError> errors = new ArrayList<>();
    if (isSet(ofResponse)) {
      errors.add(ofResponse);
    }
    for (KvPair pair : pairs) {
      if (pair.hasError()) {
        errors.add(pair.getError());
      }
    }
    return errors;
  }

  /** The locks that the errors report; throws if any error is about something else. */
  static List<LockInfo> locksOf(List<KeyError> errors, Keyspace keyspace) {
    List<LockInfo> locks = new ArrayList<>();
    for (KeyError error : errors) {
      if (!error.hasLocked()) {
        throw toException(error, keyspace);
      }
      LockInfo lock = error.getLocked();
      locks.addAll(
          lock.getSharedLockInfosCount() > 0 ? lock.getSharedLockInfosList() : List.of(lock));
    }
    return locks;
  }

  static String describe(LockInfo lock, Keyspace keyspace) {
    return "key "
        + keyspace.describe(lock.getKey())
        + " is locked by transaction "
        + lock.getLockVersion();
  }

  static RequestException alreadyExists(ByteString key, Keyspace keyspace) {
    return new RequestException(
        Kind.ALREADY_EXISTS, "key already exists: " + keyspace.describe(key));
  }

  /** Whether other transactions have taken this one for dead and removed its locks. */
  static boolean isRolledBack(KeyError error) {
    return error.hasTxnLockNotFound()
        || error.getConflict().getReason() == WriteConflict.Reason.SelfRolledBack
        || error.getAbort().contains("PessimisticLockRolledBack");
  }

  static RequestException toException(KeyError error, Keyspace keyspace) {
    if (isRolledBack(error)) {
      return conflict("the transaction's locks expired, and another transaction rolled it back");
    }
    if (error.hasConflict()) {
      WriteConflict conflict = error.getConflict();
      return conflict(
          "write conflict on key "
              + keyspace.describe(conflict.getKey())
              + " with transaction "
              + Long.toUnsignedString(conflict.getConflictTs()));
    }
    if (error.hasDeadlock()) {
      Deadlock deadlock = error.getDeadlock();
      return new RequestException(
          Kind.DEADLOCK,
          "deadlock: key "
              + keyspace.describe(deadlock.getLockKey())
              + " is locked by transaction "
              + deadlock.getLockTs()
              + ", which waits for this one");
    }
    if (error.hasAlreadyExist()) {
      return alreadyExists(error.getAlreadyExist().getKey(), keyspace);
    }
    if (error.getAbort().contains("is below the GC safe point")) {
      return new RequestException(Kind.SNAPSHOT_TOO_OLD, error.getAbort());
    }
    if (error.getAbort().contains("PessimisticLockNotFound")) {
      return conflict("a pessimistic lock expired or was lost in a failover");
    }
    if (!error.getRetryable().isEmpty()) {
      return conflict(error.getRetryable());
    }
    return RequestException.refusal(
        error.getAbort().isEmpty() ? error.toString() : error.getAbort());
  }

  /** Whether a prewrite found another pessimistic lock in place of the transaction's own. */
  static boolean isLockTaken(KeyError error) {
    return error.getAbort().contains("TsMismatch");
  }

  private static RequestException conflict(String message) {
    return new RequestException(Kind.CONFLICT, message);
  }
}
