package io.rutile.base.error;

/** Classifies errors by what the caller should do about them. */
public enum ErrorCategory {
  /** Another replica or region can serve the request: refresh routing and retry there. */
  RETRY_ELSEWHERE,
  /** A temporary condition: back off and retry at the same server. */
  RETRY_LATER,
  /** The request is wrong; retrying it unchanged cannot succeed. */
  CALLER,
  /** Stored or received data is corrupt. */
  CORRUPTION,
  /** An internal invariant was violated. */
  BUG;

  /** Whether a retry may succeed. */
  public boolean isTransient() {
    return this == RETRY_ELSEWHERE || this == RETRY_LATER;
  }
}
