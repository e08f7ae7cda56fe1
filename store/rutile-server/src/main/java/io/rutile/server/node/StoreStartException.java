package io.rutile.server.node;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import io.rutile.base.text.Causes;
import java.io.IOException;
import java.nio.file.Path;

/** Thrown when a store cannot start from its data directory. The message is for administrators. */
public final class StoreStartException extends RutileException {
  static final String REPLACE_STORE_HINT =
      "If the data is lost and every region has a majority without this store, run `rutile pd-ctl store"
          + " delete ID --force` and start with empty directories";

  private StoreStartException(
      String code, ErrorCategory category, String message, Exception cause) {
    super(code, category, message, cause);
  }

  static StoreStartException unusable(String directory, IOException cause) {
    return new StoreStartException(
        ErrorCodes.SERVER_IO,
        ErrorCategory.CALLER,
        "storage.data-dir = \""
            + directory
            + "\" cannot be used: "
            + Causes.describe(cause, Path.of(directory)),
        cause);
  }

  static StoreStartException notRebuilt(RutileException corruption, String reason) {
    return new StoreStartException(
        corruption.code(),
        ErrorCategory.CORRUPTION,
        corruption.getMessage()
            + "; the store was not rebuilt from other stores because "
            + reason
            + ". "
            + REPLACE_STORE_HINT,
        corruption);
  }

  static StoreStartException corrupt(String directory, CorruptionException cause) {
    return new StoreStartException(
        cause.code(),
        ErrorCategory.CORRUPTION,
        "the data in " + directory + " is corrupt: " + cause.getMessage(),
        cause);
  }
}
