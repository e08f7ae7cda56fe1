package io.rutile.verify.fuzz;

import com.code_intelligence.jazzer.api.BugDetectors;
import java.nio.file.Path;

/**
 * The entry point for Jazzer, which calls these methods by name. System properties select the
 * target and its directory.
 */
public final class JazzerEntry {
  static final String TARGET = "rutile.fuzz.target";
  static final String DIRECTORY = "rutile.fuzz.directory";

  private static FuzzTarget target;

  private JazzerEntry() {}

  /** Called once, before the first input. */
  public static void fuzzerInitialize() {
    // Some targets connect to their own server, which Jazzer would report as request forgery.
    BugDetectors.allowNetworkConnections();
    target = FuzzTargets.named(System.getProperty(TARGET), Path.of(System.getProperty(DIRECTORY)));
  }

  /** Called for each input. Jazzer reports any exception as a finding. */
  public static void fuzzerTestOneInput(byte[] input) {
    target.check(input);
  }
}
