package io.rutile.verify.check;

/**
 * One client call in a history.
 *
 * @param client the caller, which waits for one call at a time
 * @param call the time of the call, on one clock for the whole history
 * @param output the response; meaningless if the outcome is unknown
 * @param returned the time of the response, or {@link #OPEN} if there was none: the call may then
 *     take effect at any later time, or never
 */
public record Operation<I, O>(int client, I input, long call, O output, long returned) {
  /** The return time of a call that got no response. */
  public static final long OPEN = Long.MAX_VALUE;

  public Operation {
    if (returned < call) {
      throw new IllegalArgumentException(
          "returned at " + returned + ", before the call at " + call);
    }
  }

  public boolean isOpen() {
    return returned == OPEN;
  }
}
