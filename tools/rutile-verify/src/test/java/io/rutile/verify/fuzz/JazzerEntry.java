package io.rutile.verify.fuzz;

import com.code_intelligence.jazzer.api.BugDetectors;
import java.nio.file.Path;

/**
 * Where Jazzer enters: its driver calls these methods by name. The target and its directory are
 * named by system properties.
 */
public final class JazzerEntry {
  static final String TARGET = "rutile.fuzz.target";
  static final String DIRECTORY = "rutile.fuzz.directory";

  private static FuzzTarget target;

  private JazzerEntry() {}

  /** Called once. */
  public static void fuzzerInitialize() {
    // Targets that are servers are connected to, which Jazzer would take for forged requests.
    BugDetectors.allowNetworkConnections();
    target = FuzzTargets.named(System.getProperty(TARGET), Path.of(System.getProperty(DIRECTORY)));
  }

  /** Called for each input; whatever it throws is a finding. */
  public static void fuzzerTestOneInput(byte[] input) {
    target.check(input);
  }
}
