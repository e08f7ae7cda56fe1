package io.rutile.engine.rocks.scan;

/**
 * The scan must continue with RocksDB's iterator. An ordinary outcome, so it has no stack trace.
 */
final class FallbackException extends RuntimeException {
  FallbackException(String reason) {
    super(reason, null, false, false);
  }
}
