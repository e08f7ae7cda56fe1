package io.rutile.cli;

import io.rutile.base.release.Build;
import picocli.CommandLine.IVersionProvider;

/** Provides the text of {@code --version}: the build and JVM versions. */
final class Version implements IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {
      Build.DESCRIPTION,
      "Java   " + Runtime.version() + " (" + System.getProperty("java.vm.name") + ")"
    };
  }
}
