package io.rutile.base.text;

import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;

/**
 * Describes an I/O failure in one line, for an error message. Java's own messages are unsuitable:
 * the message of an {@link AccessDeniedException} is only the path, the HTTP client's messages are
 * often null, and {@code toString} adds class names that mean nothing to an operator.
 */
public final class Causes {
  private Causes() {}

  /** Describes the cause, after its file if there is one: {@code /data/db: permission denied}. */
  public static String describe(Throwable failure) {
    return describe(failure, "");
  }

  /** Describes the cause, omitting {@code subject}, which the caller's message already names. */
  public static String describe(Throwable failure, Path subject) {
    return describe(failure, subject.toString());
  }

  private static String describe(Throwable failure, String subject) {
    return switch (innermostIo(failure)) {
      case FileSystemException e when e.getFile() == null || e.getFile().equals(subject) ->
          reason(e);
      case FileSystemException e -> e.getFile() + ": " + reason(e);
      case UnknownHostException _, UnresolvedAddressException _ -> "unknown host";
      case ConnectException e when isConnectionRefused(e) -> "connection refused";
      case Throwable other when other.getMessage() == null -> other.getClass().getSimpleName();
      case Throwable other -> String.valueOf(other.getMessage());
    };
  }

  /** The innermost cause that describes a file or connection error, or else the failure itself. */
  private static Throwable innermostIo(Throwable failure) {
    Throwable found = failure;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnresolvedAddressException
          || cause instanceof ConnectException
          || (cause instanceof IOException && cause.getMessage() != null)) {
        found = cause;
      }
    }
    return found;
  }

  private static boolean isConnectionRefused(ConnectException e) {
    String message = e.getMessage();
    return message == null || message.contains("refused");
  }

  private static String reason(FileSystemException e) {
    String reason = e.getReason();
    if (reason != null && !reason.isEmpty()) {
      return Character.toLowerCase(reason.charAt(0)) + reason.substring(1);
    }
    return switch (e) {
      case AccessDeniedException _ -> "permission denied";
      case NoSuchFileException _ -> "no such file or directory";
      case FileAlreadyExistsException _ -> "a file of that name already exists";
      case NotDirectoryException _ -> "not a directory";
      case DirectoryNotEmptyException _ -> "directory not empty";
      default -> e.getClass().getSimpleName();
    };
  }
}
