package io.rutile.rpc.tls;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.rutile.base.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a {@link TlsIdentity}'s files into its key and trust managers, and reloads the files when
 * they change. gRPC's managers can watch files themselves, but check at most once a minute. Owned
 * by the reloading thread.
 */
final class TlsReload {
  private static final Logger LOG = LoggerFactory.getLogger(TlsReload.class);

  interface Listener {
    void onLoaded() throws IOException;
  }

  private final TlsFiles files;
  private final AdvancedTlsX509KeyManager keyManager;
  private final AdvancedTlsX509TrustManager trustManager;
  private List<Object> loadedVersions = List.of();
  private String lastError = "";

  TlsReload(
      TlsFiles files,
      AdvancedTlsX509KeyManager keyManager,
      AdvancedTlsX509TrustManager trustManager) {
    this.files = files;
    this.keyManager = keyManager;
    this.trustManager = trustManager;
  }

  /**
   * Reads and validates all three files before it installs any of them.
   *
   * @throws TlsException when a file is unusable or the key does not match the certificate
   */
  void load() throws IOException, GeneralSecurityException {
    List<Object> versions = versions();
    X509Certificate[] chain = CertificateFile.read("certificate", files.cert());
    PrivateKey privateKey = PrivateKeyFile.read(files.key(), chain, files.cert());
    trustManager.updateTrustCredentials(CertificateFile.read("CA certificate", files.ca()));
    keyManager.updateIdentityCredentials(chain, privateKey);
    loadedVersions = versions;
  }

  /** Reloads changed files. The old certificates stay in use until the new ones have loaded. */
  void reloadIfChanged(Listener listener) {
    try {
      if (!versions().equals(loadedVersions)) {
        load();
        listener.onLoaded();
        lastError = "";
        LOG.atInfo().addKeyValue("path", files.cert()).log("reloaded TLS certificates");
      }
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      if (!String.valueOf(e.getMessage()).equals(lastError)) {
        lastError = String.valueOf(e.getMessage());
        LOG.atWarn()
            .addKeyValue("path", files.cert())
            .log("failed to reload TLS certificates, keeping the previous ones: {}", lastError);
      }
    }
  }

  /** A fingerprint that changes when any of the files is written or replaced. */
  private List<Object> versions() {
    return List.of(version(files.cert()), version(files.key()), version(files.ca()));
  }

  /** One file's fingerprint. Empty if it is inaccessible, which the next read then reports. */
  private static List<Object> version(Path file) {
    try {
      BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
      Object inode = attributes.fileKey();
      return List.of(
          attributes.lastModifiedTime(), attributes.size(), inode == null ? file : inode);
    } catch (IOException e) {
      return List.of();
    }
  }
}
