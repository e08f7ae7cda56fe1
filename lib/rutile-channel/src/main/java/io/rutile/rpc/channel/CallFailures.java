package io.rutile.rpc.channel;

import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Objects;

/** Describes a failed gRPC call in one line. */
public final class CallFailures {
  /**
   * The status with which a server that is still starting rejects a call, before it reads any
   * request. Clients match on its text.
   */
  public static final Status NOT_READY =
      Status.UNAVAILABLE.withDescription("the server is not ready yet");

  private CallFailures() {}

  /** Whether the server rejected the whole call, which therefore had no effect. */
  public static boolean wasRefused(Status status) {
    return status.getCause() instanceof WrongServerException
        || (status.getCode() == NOT_READY.getCode()
            && Objects.equals(status.getDescription(), NOT_READY.getDescription()));
  }

  /**
   * Whether the failure suggests a stale or unreachable address, as opposed to an error from the
   * server or a TLS failure.
   */
  public static boolean isUnreachable(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    Throwable cause = status.getCause();
    return cause instanceof UnknownHostException
        || cause instanceof SocketException
        || cause instanceof WrongServerException
        || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
  }

  /**
   * Returns the underlying network error if there is one, which gRPC reports only as "io
   * exception". Otherwise returns the status.
   */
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
