package io.rutile.verify.server;

import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.Set;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A certificate authority for tests. Certificates are valid for 127.0.0.1 and localhost. */
public final class Certificates {
  private static final X500Name CA = new X500Name("CN=rutile-test-ca");
  private static final GeneralName[] LOCAL_NAMES = {
    new GeneralName(GeneralName.iPAddress, "127.0.0.1"),
    new GeneralName(GeneralName.dNSName, "localhost")
  };

  private final Path directory;
  private final KeyPair caKeys;
  private long serial;

  private Certificates(Path directory) throws Exception {
    this.directory = directory;
    this.caKeys = newKeys();
  }

  public static Certificates create(Path directory) throws Exception {
    Certificates created = new Certificates(Files.createDirectories(directory));
    created.sign(
        "ca.pem",
        created
            .certificate(CA, created.caKeys)
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(true)));
    return created;
  }

  /** Issues a certificate with this common name, and returns its files. */
  public TlsFiles issue(String commonName, String... allowedNames) throws Exception {
    issueInto(commonName, commonName);
    return new TlsFiles(
        directory.resolve("ca.pem"),
        directory.resolve(commonName + ".pem"),
        directory.resolve(commonName + ".key"),
        new AllowedNames(Set.of(allowedNames), Set.of(), AllowedNames.Match.WHOLE));
  }

  /**
   * Replaces an identity's files with a new certificate and key. If {@code commonName} is null, the
   * certificate has no common name.
   */
  void issueInto(String file, String commonName) throws Exception {
    KeyPair keys = newKeys();
    write(file + ".key", "PRIVATE KEY", keys.getPrivate().getEncoded());
    sign(
        file + ".pem",
        certificate(new X500Name(commonName == null ? "O=tests" : "CN=" + commonName), keys)
            .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(LOCAL_NAMES)));
  }

  private static KeyPair newKeys() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    return generator.generateKeyPair();
  }

  private X509v3CertificateBuilder certificate(X500Name subject, KeyPair keys) {
    Instant now = Instant.now();
    return new JcaX509v3CertificateBuilder(
        CA,
        BigInteger.valueOf(++serial),
        Date.from(now.minus(Duration.ofDays(1))),
        Date.from(now.plus(Duration.ofDays(1))),
        subject,
        keys.getPublic());
  }

  private void sign(String file, X509v3CertificateBuilder certificate) throws Exception {
    var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(caKeys.getPrivate());
    write(file, "CERTIFICATE", certificate.build(signer).getEncoded());
  }

  /** Writes a PEM file atomically, as certificate tools do. */
  private void write(String name, String type, byte[] der) throws IOException {
    String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    String pem = "-----BEGIN " + type + "-----\n" + text + "\n-----END " + type + "-----\n";
    Path temporary = Files.writeString(directory.resolve(name + ".new"), pem);
    Files.move(temporary, directory.resolve(name), StandardCopyOption.REPLACE_EXISTING);
  }
}
