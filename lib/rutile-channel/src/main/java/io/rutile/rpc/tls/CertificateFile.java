package io.rutile.rpc.tls;

import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/** Reads the X.509 certificates of a PEM or DER file, skipping keys and other blocks. Stateless. */
final class CertificateFile {
  private CertificateFile() {}

  /**
   * Reads all certificates in the file.
   *
   * @param role the purpose of the file, for error messages
   * @return at least one certificate, in file order
   * @throws TlsException if the file has no certificate, or a corrupt one
   */
  static X509Certificate[] read(String role, Path path) {
    PemFile file = PemFile.read(role, path);
    List<Certificate> found = new ArrayList<>();
    try {
      CertificateFactory x509 = CertificateFactory.getInstance("X.509");
      if (file.isDer()) {
        found.addAll(x509.generateCertificates(new ByteArrayInputStream(file.bytes())));
      }
      for (PemFile.Block block : file.blocks()) {
        if (block.label().endsWith("CERTIFICATE")) {
          found.add(x509.generateCertificate(new ByteArrayInputStream(file.decode(block))));
        } else if (block.label().equals("PKCS7")) {
          found.addAll(x509.generateCertificates(new ByteArrayInputStream(file.decode(block))));
        }
      }
    } catch (CertificateException e) {
      throw file.error(
          file.isDer()
              ? "is binary (DER or PKCS#12) and not an X.509 certificate; convert it to PEM"
              : "is corrupt: certificate " + (found.size() + 1) + " is not valid X.509");
    }
    if (found.isEmpty()) {
      throw file.missingBlockError("certificate");
    }
    return found.toArray(X509Certificate[]::new);
  }
}
