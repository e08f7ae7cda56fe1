package io.rutile.verify.spec;

import tlc2.TLC;
import tlc2.TLCGlobals;

/**
 * Starts TLC so that it never suspends its workers: {@code StateQueue.suspendAll} can miss their
 * wakeup and hang. TLC then takes no checkpoints, and checks liveness once, at the end. Its option
 * {@code -lncheck final} would still suspend them.
 */
final class TlcMain {
  private TlcMain() {}

  public static void main(String[] arguments) throws Exception {
    TLCGlobals.livenessRatio = -1;
    TLCGlobals.chkptDuration = 0;
    TLC.main(arguments);
  }
}
