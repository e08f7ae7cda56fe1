package io.rutile.base.thread;

import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/**
 * Handles an unrecoverable failure, such as the death of an essential thread, or a failed log write
 * that leaves the disk's contents unknown. Continuing could acknowledge writes that may be lost.
 */
@FunctionalInterface
public interface Fatal {
  /** Exit status of {@link #haltProcess()}. */
  int EXIT_STATUS = 70;

  /** Marks an event that terminates the process. It is logged at level FATAL. */
  Marker FATAL = MarkerFactory.getMarker("FATAL");

  /**
   * Stops the process or component that cannot continue.
   *
   * @param reason one sentence for the operator
   */
  void stop(String reason, Throwable cause);

  /** Logs the failure and exits immediately, without shutdown hooks, like a crash. */
  static Fatal haltProcess() {
    return (reason, cause) -> {
      try {
        LoggerFactory.getLogger(Fatal.class).error(FATAL, reason, cause);
      } finally {
        ProcessExit.halt(EXIT_STATUS);
      }
    };
  }
}
