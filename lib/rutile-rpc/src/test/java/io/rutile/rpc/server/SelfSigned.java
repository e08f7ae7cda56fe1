package io.rutile.rpc.server;

import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import io.rutile.rpc.tls.TlsIdentity;
import java.nio.file.Path;
import java.security.cert.CertificateException;

/** A TLS identity that trusts only itself. */
final class SelfSigned {
  static final String NAME = "localhost";

  private SelfSigned() {}

  @SuppressWarnings(
      "deprecation") // The replacement for SelfSignedCertificate is in a separate library.
  static TlsIdentity identity() throws CertificateException {
    var files = new io.netty.handler.ssl.util.SelfSignedCertificate(NAME, "EC", 256);
    Path certificate = files.certificate().toPath();
    return TlsIdentity.load(
        new TlsFiles(certificate, certificate, files.privateKey().toPath(), AllowedNames.ANY));
  }
}
