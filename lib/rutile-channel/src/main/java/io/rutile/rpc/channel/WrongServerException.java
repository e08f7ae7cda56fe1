package io.rutile.rpc.channel;

import io.grpc.Status;

/** The cause of an {@code UNAVAILABLE} call that reached the wrong server and so had no effect. */
public final class WrongServerException extends Exception {
  WrongServerException(String message) {
    super(message, null, false, false);
  }

  public static boolean isCauseOf(Throwable failure) {
    return Status.fromThrowable(failure).getCause() instanceof WrongServerException;
  }
}
