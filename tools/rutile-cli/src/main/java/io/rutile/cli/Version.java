package io.rutile.cli;

import io.rutile.base.release.Build;
import picocli.CommandLine.IVersionProvider;

/** What {@code --version} prints: the version of this build and of the JVM under it. */
final class Version implements IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {
      Build.DESCRIPTION,
      "Java   " + Runtime.version() + " (" + System.getProperty("java.vm.name") + ")"
    };
  }
}
