package io.rutile.verify.pairs;

/**
 * The view and timing of one read.
 *
 * @param readTs the snapshot's timestamp; for raw keys, a timestamp from before the request
 * @param doneTs a timestamp from after the response
 * @param fromMillis the wall time before the request, for checking the expiry of raw keys
 * @param doneMillis the wall time after the response
 */
public record Observation(View view, long readTs, long doneTs, long fromMillis, long doneMillis) {
  /** A read of transactional keys, which do not expire. */
  public Observation(View view, long readTs, long doneTs) {
    this(view, readTs, doneTs, 0, 0);
  }
}
