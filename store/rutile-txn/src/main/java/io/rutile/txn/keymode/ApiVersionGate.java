package io.rutile.txn.keymode;

import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.KeyRange;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks a request's API version and keys against the store's API version.
 *
 * <p>A V1 store serves raw and transactional V1 requests, and a V1TTL store only raw ones. A V2
 * store serves V2 requests whose keys have the prefix of their mode, and V1 transactions on TiDB's
 * keys. Each check returns null if the request is allowed. Immutable.
 */
public final class ApiVersionGate {
  private final APIVersion storage;

  public ApiVersionGate(APIVersion storage) {
    if (storage != APIVersion.V1 && storage != APIVersion.V1TTL && storage != APIVersion.V2) {
      throw new IllegalArgumentException("unsupported storage API version " + storage);
    }
    this.storage = storage;
  }

  public APIVersion storageVersion() {
    return storage;
  }

  public @Nullable ModeViolation checkRawVersion(String command, APIVersion request) {
    boolean supported =
        switch (storage) {
          case V1, V1TTL -> request == APIVersion.V1;
          default -> request == APIVersion.V2;
        };
    return supported ? null : new ModeViolation.VersionMismatch(command, storage, request);
  }

  public @Nullable ModeViolation checkRawKey(String command, APIVersion request, byte[] key) {
    ModeViolation violation = checkRawVersion(command, request);
    if (violation != null || storage != APIVersion.V2 || KeyMode.of(key) == KeyMode.RAW) {
      return violation;
    }
    return new ModeViolation.WrongKeyMode(command, storage, key);
  }

  public @Nullable ModeViolation checkRawRange(
      String command, APIVersion request, byte[] start, byte[] end) {
    ModeViolation violation = checkRawVersion(command, request);
    if (violation != null
        || storage != APIVersion.V2
        || KeyMode.ofRange(start, end) == KeyMode.RAW) {
      return violation;
    }
    return new ModeViolation.WrongRangeMode(command, storage, start, end);
  }

  public @Nullable ModeViolation checkRawRanges(
      String command, APIVersion request, List<KeyRange> ranges, boolean reverse) {
    ModeViolation violation = checkRawVersion(command, request);
    for (int i = 0; violation == null && i < ranges.size(); i++) {
      byte[] start = ranges.get(i).getStartKey().toByteArray();
      byte[] end = ranges.get(i).getEndKey().toByteArray();
      violation =
          reverse
              ? checkRawRange(command, request, end, start)
              : checkRawRange(command, request, start, end);
    }
    return violation;
  }

  public @Nullable ModeViolation checkTxnVersion(String command, APIVersion request) {
    boolean supported =
        switch (storage) {
          case V1 -> request == APIVersion.V1;
          case V1TTL -> false;
          default -> request == APIVersion.V1 || request == APIVersion.V2;
        };
    return supported ? null : new ModeViolation.VersionMismatch(command, storage, request);
  }

  /** Checks each item's key; {@code key} extracts the user key from an item. */
  public <T> @Nullable ModeViolation checkTxnKeys(
      String command, APIVersion request, List<T> items, Function<T, byte[]> key) {
    ModeViolation violation = checkTxnVersion(command, request);
    if (violation != null || storage != APIVersion.V2) {
      return violation;
    }
    KeyMode expectedMode = txnMode(request);
    for (T item : items) {
      byte[] userKey = key.apply(item);
      if (KeyMode.of(userKey) != expectedMode) {
        return new ModeViolation.WrongKeyMode(command, storage, userKey);
      }
    }
    return null;
  }

  public @Nullable ModeViolation checkTxnRange(
      String command, APIVersion request, byte[] start, byte[] end) {
    ModeViolation violation = checkTxnVersion(command, request);
    if (violation != null
        || storage != APIVersion.V2
        || KeyMode.ofRange(start, end) == txnMode(request)) {
      return violation;
    }
    return new ModeViolation.WrongRangeMode(command, storage, start, end);
  }

  private static KeyMode txnMode(APIVersion request) {
    return request == APIVersion.V2 ? KeyMode.TXN : KeyMode.TIDB;
  }
}
