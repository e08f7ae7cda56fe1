package io.rutile.engine.rocks.scan;

/**
 * Thrown when a {@link BlockReader} scan meets data that it does not support, and must continue
 * with RocksDB's iterator. This is an ordinary outcome, so it has no stack trace.
 */
final class FallbackException extends RuntimeException {
  FallbackException(String reason) {
    super(reason, null, false, false);
  }
}
