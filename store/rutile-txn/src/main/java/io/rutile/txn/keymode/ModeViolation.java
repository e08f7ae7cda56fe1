package io.rutile.txn.keymode;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.ErrorCodes;
import io.rutile.proto.kvrpcpb.APIVersion;

/** Why {@link ApiVersionGate} rejects a request. */
public sealed interface ModeViolation {
  String code();

  /** The error text for raw requests. */
  String text();

  /** The store does not support the request's API version for this command. */
  record VersionMismatch(String command, APIVersion storage, APIVersion request)
      implements ModeViolation {
    @Override
    public String code() {
      return ErrorCodes.STORAGE_API_VERSION_NOT_MATCHED;
    }

    @Override
    public String text() {
      return "Api version in request does not match with TiKV storage, cmd: "
          + command
          + ", storage: "
          + storage
          + ", request: "
          + request;
    }
  }

  /** The key is not in the request's mode. */
  record WrongKeyMode(String command, APIVersion storage, byte[] key) implements ModeViolation {
    @Override
    public String code() {
      return ErrorCodes.STORAGE_INVALID_KEY_MODE;
    }

    @Override
    public String text() {
      return "Key mode mismatched with the request mode, cmd: "
          + command
          + ", storage: "
          + storage
          + ", key: "
          + Bytes.hex(key);
    }
  }

  /** The range may contain keys outside the request's mode. */
  record WrongRangeMode(String command, APIVersion storage, byte[] start, byte[] end)
      implements ModeViolation {
    @Override
    public String code() {
      return ErrorCodes.STORAGE_INVALID_KEY_MODE;
    }

    @Override
    public String text() {
      return "Key mode mismatched with the request mode, cmd: "
          + command
          + ", storage: "
          + storage
          + ", range: "
          + range();
    }

    /** Formats the range as TiKV prints it. An empty end means unbounded. */
    public String range() {
      String last = end.length == 0 ? "None" : "Some(\"" + Bytes.hex(end) + "\")";
      return "(Some(\"" + Bytes.hex(start) + "\"), " + last + ")";
    }
  }
}
