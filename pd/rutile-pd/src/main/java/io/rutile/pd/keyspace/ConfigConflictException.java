package io.rutile.pd.keyspace;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import org.jspecify.annotations.Nullable;

/** A precondition on a keyspace's config failed, so nothing was changed. */
public final class ConfigConflictException extends RutileException {
  private static final long serialVersionUID = 1;

  ConfigConflictException(String key, @Nullable String expected, @Nullable String actual) {
    super(
        "PD:keyspace:ErrKeyspaceConfigPreconditionFailed",
        ErrorCategory.CALLER,
        "keyspace config precondition failed: " + reason(key, expected, actual));
  }

  private static String reason(String key, @Nullable String expected, @Nullable String actual) {
    if (expected == null) {
      return key + " must be absent";
    }
    return actual == null
        ? key + " does not exist"
        : "key=" + key + " expected=" + expected + " actual=" + actual;
  }
}
