package io.rutile.txn.storage;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.MemComparable;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.keymode.ApiVersionGate;
import io.rutile.txn.keymode.ModeViolation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates transactional requests before they are scheduled. Immutable. */
final class TxnGate {
  private final ApiVersionGate apiVersion;
  private final int maxKeySize;

  TxnGate(ApiVersionGate apiVersion, int maxKeySize) {
    this.apiVersion = apiVersion;
    this.maxKeySize = maxKeySize;
  }

  /** Returns the error to reject the request with, or null if it is valid. */
  @Nullable TxnError checkVersion(String command, Context context) {
    return error(apiVersion.checkTxnVersion(command, context.getApiVersion()));
  }

  @Nullable TxnError checkKeys(String command, Context context, List<ByteString> keys) {
    return error(
        apiVersion.checkTxnKeys(command, context.getApiVersion(), keys, ByteString::toByteArray));
  }

  @Nullable TxnError checkRange(String command, Context context, ByteString start, ByteString end) {
    return error(
        apiVersion.checkTxnRange(
            command, context.getApiVersion(), start.toByteArray(), end.toByteArray()));
  }

  /** Checks the key mode and the encoded key size of each mutation. */
  @Nullable TxnError checkMutations(String command, Context context, List<Mutation> mutations) {
    for (Mutation mutation : mutations) {
      int size = MemComparable.encodedLength(mutation.getKey().size());
      if (size > maxKeySize) {
        return new TxnError.KeyTooLarge(size, maxKeySize);
      }
    }
    return error(
        apiVersion.checkTxnKeys(
            command,
            context.getApiVersion(),
            mutations,
            mutation -> mutation.getKey().toByteArray()));
  }

  private static @Nullable TxnError error(@Nullable ModeViolation violation) {
    return switch (violation) {
      case null -> null;
      case ModeViolation.VersionMismatch mismatch ->
          new TxnError.ApiVersionNotMatched(
              mismatch.command(), mismatch.storage(), mismatch.request());
      case ModeViolation.WrongKeyMode wrong ->
          new TxnError.InvalidKeyMode(wrong.command(), wrong.storage(), wrong.key());
      case ModeViolation.WrongRangeMode wrong ->
          new TxnError.InvalidKeyRangeMode(wrong.command(), wrong.storage(), wrong.range());
    };
  }
}
