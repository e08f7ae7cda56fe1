package io.rutile.cli.pdctl;

import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The TLS flags of pd-ctl, shared by other commands that connect to PD. */
public final class TlsFlags {
  @Option(names = "--cacert", paramLabel = "FILE", description = "CA certificate for TLS")
  private @Nullable Path cacert;

  @Option(names = "--cert", paramLabel = "FILE", description = "Client certificate for TLS")
  private @Nullable Path cert;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "Private key of the client certificate")
  private @Nullable Path key;

  @Spec(Spec.Target.MIXEE)
  CommandSpec command;

  /**
   * Returns the TLS files, or null if no TLS flag is given.
   *
   * @throws ParameterException if only some of the flags are given
   */
  public @Nullable TlsFiles files() {
    if (cacert == null && cert == null && key == null) {
      return null;
    }
    if (cacert == null || cert == null || key == null) {
      throw new ParameterException(
          command.commandLine(), "--cacert, --cert and --key must be given together");
    }
    return new TlsFiles(cacert, cert, key, AllowedNames.ANY);
  }
}
