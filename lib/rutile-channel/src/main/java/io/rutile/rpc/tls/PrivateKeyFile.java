package io.rutile.rpc.tls;

import io.rutile.base.bytes.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reads the private key of a certificate from a PEM file, in PKCS#8, PKCS#1 (RSA, as TiUP writes
 * it) or SEC1 (EC, as cfssl does).
 *
 * <p>The JDK parses only PKCS#8, which is a PKCS#1 or SEC1 key plus an algorithm identifier (RFC
 * 5208). So the other two forms are wrapped, not parsed here. Errors carry no cause, because a
 * parser's message might quote the key. Used once, by one thread.
 */
final class PrivateKeyFile {
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS");

  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;
  private static final int LONG_FORM = 0x80;
  private static final byte[] VERSION_0 = HexFormat.of().parseHex("020100");

  /** OID 1.2.840.113549.1.1.1 and its NULL parameters. */
  private static final byte[] RSA_ENCRYPTION =
      HexFormat.of().parseHex("06092a864886f70d0101010500");

  /** OID 1.2.840.10045.2.1, whose parameter is the curve. */
  private static final byte[] EC_PUBLIC_KEY = HexFormat.of().parseHex("06072a8648ce3d0201");

  private final PemFile file;
  private final Path certificatePath;

  private PrivateKeyFile(PemFile file, Path certificatePath) {
    this.file = file;
    this.certificatePath = certificatePath;
  }

  /**
   * @param chain the certificates read from {@code certificatePath}; the key must be that of the
   *     first certificate
   * @throws TlsException when there is no usable key, or it does not match
   */
  static PrivateKey read(Path path, X509Certificate[] chain, Path certificatePath) {
    return new PrivateKeyFile(PemFile.read("private key", path), certificatePath).keyOf(chain);
  }

  private PrivateKey keyOf(X509Certificate[] chain) {
    PemFile.Block block = keyBlock();
    for (int i = 0; i < chain.length; i++) {
      PublicKey publicKey = chain[i].getPublicKey();
      PrivateKey key = parse(block, publicKey);
      if (key != null && matches(key, publicKey)) {
        if (i == 0) {
          return key;
        }
        throw file.error(
            String.format(
                Locale.ROOT,
                "matches certificate %d in %s; it must be the first one, followed by its issuers",
                i + 1,
                certificatePath));
      }
    }
    throw file.error(
        String.format(
            Locale.ROOT,
            "does not match the certificate in %s (%s)",
            certificatePath,
            chain[0].getSubjectX500Principal()));
  }

  private PemFile.Block keyBlock() {
    if (file.isDer()) {
      throw file.error("is binary (DER or PKCS#12); convert it to PEM with openssl");
    }
    PemFile.Block block =
        file.blocks().stream()
            .filter(candidate -> candidate.label().endsWith("PRIVATE KEY"))
            .findFirst()
            .orElseThrow(() -> file.missingBlockError("private key"));
    if (block.label().startsWith("ENCRYPTED") || block.body().contains("Proc-Type:")) {
      throw file.error(
          "is encrypted with a passphrase, which is not supported; decrypt it with `openssl pkey`");
    }
    return block;
  }

  /** Parses the key block, or returns null if it cannot be of {@code publicKey}'s type. */
  private @Nullable PrivateKey parse(PemFile.Block block, PublicKey publicKey) {
    byte[] der = file.decode(block);
    return switch (block.label()) {
      case "PRIVATE KEY" -> parsePkcs8(der);
      case "RSA PRIVATE KEY" -> parsePkcs8(wrap(RSA_ENCRYPTION, der));
      case "EC PRIVATE KEY" ->
          publicKey instanceof ECPublicKey ec
              ? parsePkcs8(wrap(Bytes.concat(EC_PUBLIC_KEY, curveOf(ec)), der))
              : null;
      default ->
          throw file.error(
              "contains an unsupported " + block.label() + "; use PKCS#8, PKCS#1 or SEC1");
    };
  }

  private PrivateKey parsePkcs8(byte[] der) {
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(der));
      } catch (GeneralSecurityException e) {
        // Wrong algorithm; try the next one.
      }
    }
    throw file.error("is corrupt, or not an RSA, EC or Ed25519 key");
  }

  private byte[] curveOf(ECPublicKey key) {
    try {
      AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
      curve.init(key.getParams());
      return curve.getEncoded();
    } catch (GeneralSecurityException | IOException e) {
      throw unusableCurve();
    }
  }

  private boolean matches(PrivateKey key, PublicKey publicKey) {
    if (key instanceof RSAKey rsa) {
      return publicKey instanceof RSAKey other && rsa.getModulus().equals(other.getModulus());
    }
    if (!key.getAlgorithm().equals(publicKey.getAlgorithm())) {
      return false;
    }
    try {
      Signature signature =
          Signature.getInstance(publicKey instanceof ECPublicKey ? "SHA256withECDSA" : "EdDSA");
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(publicKey);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      throw unusableCurve();
    }
  }

  private TlsException unusableCurve() {
    return file.error(
        String.format(
            Locale.ROOT,
            "does not match the curve of the certificate in %s, or it is not P-256, P-384, P-521 or EdDSA",
            certificatePath));
  }

  private static byte[] wrap(byte[] algorithm, byte[] key) {
    byte[] header = Bytes.concat(VERSION_0, element(SEQUENCE, algorithm));
    return element(SEQUENCE, Bytes.concat(header, element(OCTET_STRING, key)));
  }

  /** A DER element: tag, length in its shortest form, content. */
  private static byte[] element(int tag, byte[] content) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    int length = content.length;
    int lengthBytes = Math.max(1, Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE);
    if (length >= LONG_FORM) {
      out.write(LONG_FORM | lengthBytes);
    }
    for (int i = lengthBytes - 1; i >= 0; i--) {
      out.write(length >>> (i * Byte.SIZE));
    }
    out.writeBytes(content);
    return out.toByteArray();
  }
}
