package io.rutile.verify.pairs;

/**
 * When and how a client looked at data.
 *
 * @param readTs of the snapshot; for raw keys, a timestamp from before the request
 * @param doneTs a timestamp from after the response
 * @param fromMillis the wall time before the request, by which raw keys expire
 * @param doneMillis the wall time after the response
 */
public record Sight(View view, long readTs, long doneTs, long fromMillis, long doneMillis) {
  /** Of transactional keys, which do not expire. */
  public Sight(View view, long readTs, long doneTs) {
    this(view, readTs, doneTs, 0, 0);
  }
}
