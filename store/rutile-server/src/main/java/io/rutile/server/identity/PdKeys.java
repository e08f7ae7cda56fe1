package io.rutile.server.identity;

import org.jspecify.annotations.Nullable;

/**
 * Text values in PD's key-value store. Methods block, and throw a {@link
 * io.rutile.base.error.RutileException} when PD returns an error or does not respond.
 */
public interface PdKeys {
  @Nullable String get(String key);

  /** Returns whether the value was replaced. A null {@code expected} requires an absent key. */
  boolean compareAndSet(String key, @Nullable String expected, String value);
}
