package io.rutile.base.error;

/**
 * The base class of Rutile's typed exceptions. Each has a code, as in TiKV (for example {@code
 * KV:Raftstore:NotLeader}), a category and a human-readable message.
 */
public abstract class RutileException extends RuntimeException {
  private final String code;
  private final ErrorCategory category;

  protected RutileException(String code, ErrorCategory category, String message) {
    super(message);
    this.code = code;
    this.category = category;
  }

  protected RutileException(String code, ErrorCategory category, String message, Throwable cause) {
    super(message, cause);
    this.code = code;
    this.category = category;
  }

  public final String code() {
    return code;
  }

  public final ErrorCategory category() {
    return category;
  }
}
