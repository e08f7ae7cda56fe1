package io.rutile.testing;

/** A test cluster or one of its servers could not be started or controlled. */
public final class TestClusterException extends RuntimeException {
  TestClusterException(String message) {
    super(message);
  }

  TestClusterException(String message, Throwable cause) {
    super(message, cause);
  }
}
