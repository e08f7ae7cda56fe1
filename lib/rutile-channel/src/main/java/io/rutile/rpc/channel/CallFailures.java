package io.rutile.rpc.channel;

import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;

/** Describes a failed gRPC call in one line. */
public final class CallFailures {
  private CallFailures() {}

  /** The network's error if there is one, which gRPC only calls "io exception"; else the status. */
  public static String describe(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    Throwable cause = status.getCause();
    if (cause instanceof UnknownHostException) {
      return "unknown host";
    }
    if (cause instanceof IOException && cause.getMessage() != null) {
      boolean refused = cause instanceof ConnectException && cause.getMessage().contains("refused");
      return refused ? "connection refused" : cause.getMessage();
    }
    String description = status.getDescription();
    return description == null
        ? String.valueOf(failure.getMessage())
        : status.getCode() + ": " + description;
  }
}
