package io.rutile.verify.raft;

/** A violated Raft invariant. The message names it and the seed that reproduces it. */
public final class SimViolation extends AssertionError {
  private static final long serialVersionUID = 1L;

  SimViolation(String message) {
    super(message);
  }

  SimViolation(String message, Throwable cause) {
    super(message, cause);
  }
}
