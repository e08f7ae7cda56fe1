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
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Translates a store's key errors into client exceptions. */
final class KeyErrors {
  private static final Pattern KEY_TOO_LARGE =
      Pattern.compile("KeyTooLarge \\{ size: \\d+, limit: (\\d{1,9}) }");

  /** Matches the key in a Rutile store's error message for a lost lock. */
  private static final Pattern HEX_KEY = Pattern.compile("key: ((?:\\p{XDigit}{2})*+),");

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

  /** Returns the errors in the response to a batch get or a scan. */
  static List<KeyError> collectErrors(KeyError responseError, List<KvPair> pairs) {
    List<KeyError> errors = new ArrayList<>();
    if (isSet(responseError)) {
      errors.add(responseError);
    }
    for (KvPair pair : pairs) {
      if (pair.hasError()) {
        errors.add(pair.getError());
      }
    }
    return errors;
  }

  /** Returns the locks that the errors report; throws if any error is about something else. */
  static List<LockInfo> extractLocks(List<KeyError> errors, Keyspace keyspace) {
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

  /** Returns the key that another transaction holds or has just written, if that is the error. */
  static Optional<ByteString> contendedKey(KeyError error) {
    if (error.hasLocked()) {
      return Optional.of(error.getLocked().getKey());
    }
    if (error.hasDeadlock()) {
      return Optional.of(error.getDeadlock().getLockKey());
    }
    return error.hasConflict() ? Optional.of(error.getConflict().getKey()) : Optional.empty();
  }

  static RequestException alreadyExists(ByteString key, Keyspace keyspace) {
    return new RequestException(
            Kind.ALREADY_EXISTS, "key already exists: " + keyspace.describe(key))
        .withKey(keyspace.userKey(key));
  }

  /** Returns whether another transaction has considered this one expired and rolled it back. */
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
                  + Long.toUnsignedString(conflict.getConflictTs()))
          .withKey(keyspace.userKey(conflict.getKey()));
    }
    if (error.hasDeadlock()) {
      Deadlock deadlock = error.getDeadlock();
      return new RequestException(
              Kind.DEADLOCK,
              "deadlock: key "
                  + keyspace.describe(deadlock.getLockKey())
                  + " is locked by transaction "
                  + deadlock.getLockTs()
                  + ", which waits for this one")
          .withKey(keyspace.userKey(deadlock.getLockKey()));
    }
    if (error.hasAlreadyExist()) {
      return alreadyExists(error.getAlreadyExist().getKey(), keyspace);
    }
    if (error.getAbort().contains("is below the GC safe point")) {
      return new RequestException(Kind.SNAPSHOT_TOO_OLD, error.getAbort());
    }
    if (isLockLost(error)) {
      return conflict("a pessimistic lock expired or was lost in a failover")
          .withKey(parseKeyFromAbort(error.getAbort(), keyspace));
    }
    Matcher tooLarge = KEY_TOO_LARGE.matcher(error.getAbort());
    if (tooLarge.find()) {
      return keyTooLarge(Integer.parseInt(tooLarge.group(1)), keyspace);
    }
    if (!error.getRetryable().isEmpty()) {
      return conflict(error.getRetryable());
    }
    return RequestException.fromStoreError(
        error.getAbort().isEmpty() ? error.toString() : error.getAbort());
  }

  private static byte @Nullable [] parseKeyFromAbort(String abort, Keyspace keyspace) {
    Matcher key = HEX_KEY.matcher(abort);
    return key.find() ? keyspace.userKey(ByteString.fromHex(key.group(1))) : null;
  }

  /**
   * Creates an error that gives the size limit in terms of user keys. The store limits the size of
   * the encoded key; encoding turns every 8 bytes into 9 and adds a final group.
   */
  private static RequestException keyTooLarge(int limit, Keyspace keyspace) {
    int maxKeyBytes = limit / 9 * 8 - 1 - keyspace.prefix().length;
    return new RequestException(
        Kind.REJECTED,
        "key is too large: storage.max-key-size = "
            + limit
            + " allows transactional keys of up to "
            + Math.max(0, maxKeyBytes)
            + " bytes");
  }

  /**
   * Returns whether a prewrite did not find the pessimistic lock that the transaction had taken.
   */
  static boolean isLockLost(KeyError error) {
    return error.getAbort().contains("PessimisticLockNotFound");
  }

  /**
   * Returns whether a prewrite found another pessimistic lock in place of the transaction's own.
   */
  static boolean isLockReplaced(KeyError error) {
    return error.getAbort().contains("TsMismatch");
  }

  private static RequestException conflict(String message) {
    return new RequestException(Kind.CONFLICT, message);
  }
}
