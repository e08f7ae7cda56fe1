package io.rutile.bench.oltp;

import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import io.rutile.rpc.tls.TlsIdentity;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The TLS flags for running clusters, named as in pd-ctl. */
final class Certificates {
  @Option(
      names = "--cacert",
      required = true,
      paramLabel = "FILE",
      description = "CA certificate for TLS.")
  Path ca;

  @Option(
      names = "--cert",
      required = true,
      paramLabel = "FILE",
      description = "Client certificate for TLS.")
  Path cert;

  @Option(
      names = "--key",
      required = true,
      paramLabel = "FILE",
      description = "Private key of the client certificate.")
  Path key;

  TlsIdentity load() {
    return TlsIdentity.load(new TlsFiles(ca, cert, key, AllowedNames.ANY));
  }
}
