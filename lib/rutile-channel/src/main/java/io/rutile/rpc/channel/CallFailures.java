package io.rutile.rpc.channel;

import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.UnknownHostException;

/** Describes a failed gRPC call in one line. */
public final class CallFailures {
  private CallFailures() {}

  /** Whether the address may not lead to the server, as opposed to a refusal or a TLS failure. */
  public static boolean isUnreachable(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    Throwable cause = status.getCause();
    return cause instanceof UnknownHostException
        || cause instanceof SocketException
        || cause instanceof WrongServerException
        || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
  }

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
