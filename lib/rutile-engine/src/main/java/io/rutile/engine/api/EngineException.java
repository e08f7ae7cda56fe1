package io.rutile.engine.api;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An engine operation failed, for example from an I/O error, a full disk or corruption. */
public final class EngineException extends RutileException {
  /** The causes that callers distinguish. */
  public enum Kind {
    IO,
    NO_SPACE,
    CORRUPTION,
    /** Another process has locked the directory. */
    LOCKED,
    CLOSED,
    INVALID_ARGUMENT
  }

  private final Kind kind;
  private final @Nullable String dataFile;

  public EngineException(Kind kind, String message, Throwable cause) {
    this(kind, message, cause, null);
  }

  public EngineException(Kind kind, String message, Throwable cause, @Nullable String dataFile) {
    super(ErrorCodes.ENGINE_ENGINE, categoryOf(kind), message, cause);
    this.kind = kind;
    this.dataFile = dataFile;
  }

  public EngineException(Kind kind, String message) {
    super(ErrorCodes.ENGINE_ENGINE, categoryOf(kind), message);
    this.kind = kind;
    this.dataFile = null;
  }

  public Kind kind() {
    return kind;
  }

  /** The data file that failed, named as in {@link CorruptFile#name}, if the engine reports one. */
  public Optional<String> dataFile() {
    return Optional.ofNullable(dataFile);
  }

  public static boolean isCorruption(Throwable failure) {
    return failure instanceof EngineException engine && engine.kind == Kind.CORRUPTION;
  }

  private static ErrorCategory categoryOf(Kind kind) {
    return switch (kind) {
      case IO, NO_SPACE, LOCKED, CLOSED -> ErrorCategory.RETRY_LATER;
      case CORRUPTION -> ErrorCategory.CORRUPTION;
      case INVALID_ARGUMENT -> ErrorCategory.BUG;
    };
  }
}
