package io.rutile.importer;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A failed import request. The message starts with TiKV's error name, which clients match on. */
public final class ImportException extends RutileException {
  private static final long serialVersionUID = 1;

  private ImportException(String name, ErrorCategory category, String text) {
    super("KV:SstImporter:" + name, category, name + "(\"" + text + "\")");
  }

  private ImportException(String name, String text, Throwable cause) {
    super("KV:SstImporter:" + name, ErrorCategory.RETRY_LATER, name + "(\"" + text + "\")", cause);
  }

  /** The request's region epoch is newer than this store's; the client retries later. */
  static ImportException tooNew(String text) {
    return new ImportException("RequestTooNew", ErrorCategory.RETRY_LATER, text);
  }

  /** The region has changed or is not on this store; the client looks it up again. */
  static ImportException tooOld(String text) {
    return new ImportException("RequestTooOld", ErrorCategory.RETRY_ELSEWHERE, text);
  }

  static ImportException diskFull() {
    return new ImportException(
        "DiskSpaceNotEnough", ErrorCategory.RETRY_LATER, "TiKV disk space is not enough.");
  }

  static ImportException badFormat(String text) {
    return new ImportException("BadFormat", ErrorCategory.CALLER, text);
  }

  /** A stream's chunks are out of order. */
  public static ImportException invalidChunk() {
    return new ImportException(
        "InvalidChunk", ErrorCategory.CALLER, "the first chunk must contain the SST meta");
  }

  /** The file already exists. A caller that only needs it to exist treats this as success. */
  static ImportException fileExists(String file) {
    return new ImportException("FileExists", ErrorCategory.CALLER, file);
  }

  static ImportException fileCorrupted(String text) {
    return new ImportException("FileCorrupted", ErrorCategory.CALLER, text);
  }

  static ImportException wrongKeyPrefix(String text) {
    return new ImportException("WrongKeyPrefix", ErrorCategory.CALLER, text);
  }

  static ImportException ttlNotEnabled() {
    return new ImportException(
        "TtlNotEnabled", ErrorCategory.CALLER, "TTL is not enabled on this store");
  }

  static ImportException invalidKeyMode(String text) {
    return new ImportException("InvalidKeyMode", ErrorCategory.CALLER, text);
  }

  static ImportException engine(String text) {
    return new ImportException("Engine", ErrorCategory.CALLER, text);
  }

  /** The SST is corrupt. BR matches on this text, and then retries without a decryption key. */
  static ImportException corrupt(Throwable cause) {
    return new ImportException("Engine", "Engine Engine: Corruption: " + cause.getMessage(), cause);
  }

  static ImportException io(String text, Throwable cause) {
    return new ImportException("Io", text, cause);
  }
}
