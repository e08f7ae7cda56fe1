package io.rutile.txn.command.action;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.RequestOrigin;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import java.util.ArrayList;
import java.util.List;

/** Validation and key encoding shared by all transactional requests. */
public final class Requests {
  private Requests() {}

  public static void checkStartTs(long startTs) {
    if (startTs == 0) {
      throw badRequest("start_ts must not be 0");
    }
  }

  /** Rejects a request without keys. */
  public static void checkNotEmpty(List<?> keys, String fieldName) {
    if (keys.isEmpty()) {
      throw badRequest("request has no " + fieldName);
    }
  }

  public static void checkCommitTs(long startTs, long commitTs) {
    if (Long.compareUnsigned(commitTs, startTs) <= 0) {
      throw new TxnError.InvalidTxnTso(startTs, commitTs).exception();
    }
  }

  public static TxnException badRequest(String message) {
    return new TxnError.BadRequest(message).exception();
  }

  /**
   * Whether a request's timestamps are checked against the TSO without allowing for drift. Clients
   * other than TiDB have been seen to send invalid timestamps.
   */
  public static boolean needsExactTsCheck(Context context) {
    return context.getRequestOrigin() != RequestOrigin.RequestOriginTiDB;
  }

  /** Encodes raw keys. */
  public static List<byte[]> encode(List<ByteString> rawKeys) {
    List<byte[]> encoded = new ArrayList<>(rawKeys.size());
    for (ByteString key : rawKeys) {
      encoded.add(KeyCodec.encode(key.toByteArray()));
    }
    return encoded;
  }

  /** The encoded keys of mutations, in their order. */
  public static List<byte[]> encodeKeys(List<Mutation> mutations) {
    return encode(Lists.transform(mutations, Mutation::getKey));
  }

  public static long valueBytes(List<Mutation> mutations) {
    long bytes = 0;
    for (Mutation mutation : mutations) {
      bytes += mutation.getValue().size();
    }
    return bytes;
  }
}
